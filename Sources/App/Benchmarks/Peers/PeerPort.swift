internal import Glibc

/// Ports of loopback for servers that cannot choose their own.
enum PeerPort {
    /// One that nothing is bound to. It lies below those that the kernel gives to connections, which could take it first.
    static func free() -> Int { (20_000..<32_000).shuffled().first(where: isFree) ?? 20_000 }

    private static func isFree(_ port: Int) -> Bool {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), UInt16(port).bigEndian)
        address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
        return unsafe withUnsafeBytes(of: address) { bytes in
            unsafe bind(descriptor, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count))
        } == 0
    }
}
