// Connections that this process makes itself, to servers that may not answer.
public import Base
internal import Glibc
internal import Platform

extension Socket {
    /// Names are looked up where waiting keeps no loop from its work.
    private static let resolver = BlockingPool(name: "resolve", threads: 2)

    /// A connection that lives on `loop`, where it must be called. Throws `io` (08001) when nobody accepts it before the deadline (monotonic
    /// nanoseconds).
    public static func connect(host: String, port: UInt16, on loop: EventLoop, deadline: UInt64) async throws(LeibrixError) -> Socket {
        let address = try await resolver.run { () throws(LeibrixError) in try ResolvedAddress(host, port) }
        let descriptor = Glibc.socket(address.family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw refused(host, port, errno) }
        var one: Int32 = 1
        unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, 4)
        guard address.connect(descriptor) || errno == EINPROGRESS else {
            let reason = errno
            _ = Glibc.close(descriptor)
            throw refused(host, port, reason)
        }
        loop.connectionOpened()
        let socket = try Socket(descriptor: descriptor, peer: Peer(host: host, port: port, isLoopback: address.isLoopback), loop: loop)
        socket.writable = false
        loop.schedule(at: deadline) { [weak socket] in if socket?.isConnecting == true { socket?.close() } }
        await socket.waitWritable()
        socket.isConnecting = false
        guard socket.isOpen else { throw refused(host, port, ETIMEDOUT) }
        var failure: Int32 = 0
        var size = socklen_t(4)
        unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size)
        guard failure == 0 else {
            socket.close()
            throw refused(host, port, failure)
        }
        return socket
    }

    private static func refused(_ host: String, _ port: UInt16, _ reason: Int32) -> LeibrixError {
        LeibrixError(.io, "cannot connect to \(host):\(port): \(unsafe String(cString: strerror(reason)))", sqlState: "08001")
    }
}

/// A socket address by value.
private struct ResolvedAddress: Sendable {
    let family: Int32
    private let bytes: [UInt8]

    init(_ host: String, _ port: UInt16) throws(LeibrixError) {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(host, String(port), &hints, &list)
        guard code == 0, let first = unsafe list else {
            throw LeibrixError(.io, "cannot find \(host): \(unsafe String(cString: gai_strerror(code)))", sqlState: "08001")
        }
        defer { unsafe freeaddrinfo(list) }
        family = unsafe first.pointee.ai_family
        bytes = unsafe Array(UnsafeRawBufferPointer(start: first.pointee.ai_addr, count: Int(first.pointee.ai_addrlen)))
    }

    var isLoopback: Bool { family == AF_INET ? bytes[4] == 127 : bytes.count >= 24 && bytes[8..<23].allSatisfy { $0 == 0 } && bytes[23] == 1 }

    func connect(_ descriptor: Int32) -> Bool {
        unsafe bytes.withUnsafeBytes { unsafe Glibc.connect(descriptor, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count)) == 0 }
    }
}
