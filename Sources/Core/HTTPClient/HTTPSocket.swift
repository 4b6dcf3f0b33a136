// A blocking connection that speaks as much of HTTP/1.1 as etcd and Trino need (RFC 9112): requests with a body, answers with a
// length or in chunks, one after another on one connection.
internal import Base
internal import Glibc
public import Reactor

/// Why a call failed, as far as it matters for what the caller may do next.
public enum HTTPFailure: Error {
    /// Nothing was sent: another server may be asked.
    case unreachable(String)
    /// It broke after something was sent: the server may have done it.
    case lost(String)

    public var reason: String {
        switch self {
        case .unreachable(let reason), .lost(let reason): reason
        }
    }
}

/// Used by one thread at a time, but for `interrupt`.
public final class HTTPSocket: @unchecked Sendable {
    /// What an answer may be: more than etcd sends with its own limits.
    private static let bodyMax = 512 << 20
    private static let headMax = 64 << 10

    private let descriptor: Int32
    private let host: String
    private var tls: TLSClient?
    private var input: [UInt8] = []
    private var position = 0

    package enum ReadFailure { case closed, timedOut }
    /// Why the last read failed, where a caller may well try again.
    package private(set) var readFailure: ReadFailure?

    /// `timeoutMS` bounds connecting, and each wait for bytes; 0 waits for ever for bytes.
    public init(host name: String, port: Int, tls context: TLSClientContext?, timeoutMS: Int, readTimeoutMS: Int) throws(HTTPFailure) {
        host = name.contains(":") ? "[\(name)]:\(port)" : "\(name):\(port)"
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(name, String(port), &hints, &list)
        guard code == 0, let first = unsafe list else { throw .unreachable("\(name): \(unsafe String(cString: gai_strerror(code)))") }
        defer { unsafe freeaddrinfo(list) }
        // The first address that takes the connection.
        var (connected, reason, next): (Int32, String, UnsafeMutablePointer<addrinfo>?) = unsafe (-1, "", first)
        while connected < 0, let address = unsafe next?.pointee {
            unsafe next = address.ai_next
            let attempt = unsafe Glibc.socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            // On Linux the time for sending bounds connect, too.
            if attempt >= 0 { Self.set(SO_SNDTIMEO, timeoutMS, of: attempt) }
            if attempt >= 0, unsafe Glibc.connect(attempt, address.ai_addr, address.ai_addrlen) == 0 {
                connected = attempt
            } else {
                reason = Self.lastError()
                if attempt >= 0 { _ = Glibc.close(attempt) }
            }
        }
        guard connected >= 0 else { throw .unreachable("\(host): \(reason)") }
        descriptor = connected
        set(SO_RCVTIMEO, context != nil ? timeoutMS : readTimeoutMS)
        var one: Int32 = 1
        unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, 4)
        guard let context else { return }
        try startTLS(host: name, context)
        set(SO_RCVTIMEO, readTimeoutMS)
    }

    private func startTLS(host name: String, _ context: TLSClientContext) throws(HTTPFailure) {
        do throws(LeibrixError) { tls = try TLSClient(descriptor: descriptor, host: name, context: context) } catch {
            throw .unreachable(error.message)
        }
    }

    init(accepted descriptor: Int32, timeoutMS: Int) {
        (self.descriptor, host) = (descriptor, "the client")
        for option in [SO_SNDTIMEO, SO_RCVTIMEO] { set(option, timeoutMS) }
    }

    deinit { _ = Glibc.close(descriptor) }

    private func set(_ option: Int32, _ milliseconds: Int) { Self.set(option, milliseconds, of: descriptor) }

    private static func set(_ option: Int32, _ milliseconds: Int, of descriptor: Int32) {
        var time = timeval(tv_sec: milliseconds / 1_000, tv_usec: milliseconds % 1_000 * 1_000)
        unsafe setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
    }

    /// Ends whatever waits on it, from any thread.
    public func interrupt() { _ = Glibc.shutdown(descriptor, Int32(SHUT_RDWR)) }

    // MARK: - Requests

    /// `fields` are lines such as "Content-Type: text/plain".
    public func send(_ method: String, _ path: String, fields: [String], body: String = "") throws(HTTPFailure) {
        try send(method, path, fields: fields, bytes: Array(body.utf8))
    }

    public func send(_ method: String, _ path: String, fields: [String], bytes: [UInt8]) throws(HTTPFailure) {
        let own = fields.contains { $0.hasPrefix("Host: ") } ? [] : ["Host: \(host)"]
        let lines = ["\(method) \(path) HTTP/1.1", "Content-Length: \(bytes.count)"] + own + fields
        guard !lines.contains(where: { $0.utf8.contains { $0 < 32 } }) else { throw .unreachable("a request's head has a control character") }
        try sendAll(Array((lines + ["", ""]).joined(separator: "\r\n").utf8) + bytes)
    }

    package func sendAll(_ bytes: [UInt8]) throws(HTTPFailure) {
        var sent = 0
        while sent < bytes.count {
            if let tls {
                let result = unsafe bytes.withUnsafeBytes { all -> Result<Int, LeibrixError> in
                    do throws(LeibrixError) { return .success(try unsafe tls.write(UnsafeRawBufferPointer(rebasing: all[sent...]))) } catch { return .failure(error) }
                }
                sent += try Self.secured(result)
                continue
            }
            let count = unsafe bytes.withUnsafeBytes { unsafe Glibc.send(descriptor, $0.baseAddress! + sent, bytes.count - sent, Int32(MSG_NOSIGNAL)) }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw .lost("\(host): \(Self.lastError())") }
            sent += count
        }
    }

    /// A call of TLS: what it fails with says nothing of whether the server has done what it was asked.
    private static func secured(_ result: Result<Int, LeibrixError>) throws(HTTPFailure) -> Int {
        switch result {
        case .success(let count): return count
        case .failure(let error): throw .lost(error.message)
        }
    }

    // MARK: - Answers

    public struct Head {
        public var status = 0
        /// nil: in chunks.
        public var length: Int?
        public var closes = false
        public var retryAfterSeconds: Int?
    }

    public func head() throws(HTTPFailure) -> Head {
        let words = try line().split(separator: " ")
        guard words.count >= 2, words[0].hasPrefix("HTTP/1."), let status = Int(words[1]) else { throw .lost("\(host) does not speak HTTP") }
        var head = Head(status: status, length: 0)
        while true {
            let field = try line()
            if field.isEmpty { return head }
            let parts = field.split(separator: ":", maxSplits: 1)
            guard parts.count == 2 else { continue }
            let value = parts[1].drop { $0 == " " }
            switch parts[0].lowercased() {
            case "content-length": head.length = Int(value) ?? 0
            case "retry-after": head.retryAfterSeconds = Int(value)
            case "transfer-encoding" where value.lowercased() == "chunked": head.length = nil
            case "connection" where value.lowercased() == "close": head.closes = true
            default: break
            }
        }
    }

    public func body(_ head: Head) throws(HTTPFailure) -> [UInt8] {
        if let length = head.length { return try take(length) }
        var all: [UInt8] = []
        while let chunk = try chunk() {
            all += chunk
            guard all.count <= Self.bodyMax else { throw .lost("\(host) sent more than \(Self.bodyMax) bytes") }
        }
        return all
    }

    /// The next chunk; nil after the last.
    public func chunk() throws(HTTPFailure) -> [UInt8]? {
        let size = try line().prefix { $0 != ";" }
        guard let count = Int(size, radix: 16), count >= 0 else { throw .lost("\(host) sent a chunk without a size") }
        let bytes = try take(count)
        // Fields may follow the last one.
        while try !line().isEmpty {}
        return count == 0 ? nil : bytes
    }

    /// After an upgrade to another protocol: the bytes that are there, or come in time.
    package func available(waitMS: Int) throws(HTTPFailure) -> [UInt8] {
        var wanted = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        if position == input.count, unsafe poll(&wanted, 1, Int32(waitMS)) > 0 { try receive() }
        return try take(input.count - position)
    }

    package func line() throws(HTTPFailure) -> String {
        var from = position
        while true {
            if let end = input[from...].firstIndex(of: 10) {
                let text = String(decoding: input[position..<end], as: UTF8.self)
                position = end + 1
                return text.hasSuffix("\r") ? String(text.dropLast()) : text
            }
            from = input.count
            guard from - position < Self.headMax else { throw .lost("\(host) sent a line without an end") }
            let moved = position
            try receive()
            from -= moved - position
        }
    }

    private func take(_ count: Int) throws(HTTPFailure) -> [UInt8] {
        guard (0...Self.bodyMax).contains(count) else { throw .lost("\(host) announced \(count) bytes") }
        while input.count - position < count { try receive() }
        defer { position += count }
        return Array(input[position..<position + count])
    }

    private func receive() throws(HTTPFailure) {
        if position > 0 {
            input.removeFirst(position)
            position = 0
        }
        var space = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count: Int
            errno = 0
            if let tls {
                let result = unsafe space.withUnsafeMutableBytes { all -> Result<Int, LeibrixError> in
                    do throws(LeibrixError) { return .success(try unsafe tls.read(into: all)) } catch { return .failure(error) }
                }
                if case .failure = result, errno == EAGAIN { readFailure = .timedOut }
                count = try Self.secured(result)
            } else {
                count = unsafe space.withUnsafeMutableBytes { unsafe Glibc.recv(descriptor, $0.baseAddress, $0.count, 0) }
            }
            if count < 0 && errno == EINTR { continue }
            readFailure = count == 0 ? .closed : count < 0 && errno == EAGAIN ? .timedOut : nil
            guard count > 0 else { throw .lost(count == 0 ? "\(host) closed the connection" : "\(host): \(Self.lastError())") }
            input += space[..<count]
            return
        }
    }

    private static func lastError() -> String { errno == EAGAIN || errno == EINPROGRESS ? "no answer in time" : unsafe String(cString: strerror(errno)) }
}
