// One HTTP request over a socket of its own, read to its end or left before.
import Foundation

final class HTTPCall {
    private let descriptor: Int32

    init(_ method: String, _ path: String, port: Int, body: String = "") throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(port).bigEndian
        address.sin_addr.s_addr = unsafe inet_addr("127.0.0.1")
        let connected = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
        }
        guard connected == 0 else { throw HarnessError("connecting to \(port): \(errno)") }
        let text = "\(method) \(path) HTTP/1.1\r\nHost: 127.0.0.1:\(port)\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
        let bytes = Array(text.utf8)
        let sent = unsafe bytes.withUnsafeBytes { unsafe send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
        guard sent == bytes.count else { throw HarnessError("sending to \(port): \(errno)") }
    }

    deinit { close(descriptor) }

    /// The first bytes that come.
    func some() throws -> [UInt8] {
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: 65_536) { buffer, count in
            count = max(0, unsafe recv(descriptor, buffer.baseAddress, buffer.count, 0))
        }
        return bytes
    }

    /// All that comes until the server closes.
    func whole() throws -> String {
        var all: [UInt8] = []
        while true {
            let bytes = try some()
            if bytes.isEmpty { break }
            all += bytes
        }
        guard !all.isEmpty else { throw HarnessError("no answer over HTTP") }
        return String(decoding: all, as: UTF8.self)
    }
}
