internal import Glibc

/// Accepts blocking connections on 127.0.0.1, for protocols that start as HTTP and then keep a thread.
package final class LoopbackListener: Sendable {
    private let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)

    package init(port: Int) throws(HTTPFailure) {
        var address = sockaddr_in()
        (address.sin_family, address.sin_port, address.sin_addr.s_addr) = (
            sa_family_t(AF_INET), UInt16(port).bigEndian, INADDR_LOOPBACK.bigEndian
        )
        var (generic, one) = (unsafe unsafeBitCast(address, to: sockaddr.self), Int32(1))
        unsafe setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &one, 4)
        unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, 4)
        guard unsafe bind(descriptor, &generic, socklen_t(MemoryLayout<sockaddr>.size)) == 0,
            listen(descriptor, 64) == 0
        else {
            throw .unreachable("port \(port): \(unsafe String(cString: strerror(errno)))")
        }
    }

    deinit { close(descriptor) }

    /// Waits for a connection; nil after an error or `interrupt`. The timeout is that of its reads and writes.
    package func next(timeoutMS: Int) -> HTTPSocket? {
        let accepted = accept(descriptor, nil, nil)
        guard accepted >= 0 else { return nil }
        _ = fcntl(accepted, F_SETFD, FD_CLOEXEC)
        return HTTPSocket(accepted: accepted, timeoutMS: timeoutMS)
    }

    /// Stops listening, from any thread.
    package func interrupt() { shutdown(descriptor, Int32(SHUT_RDWR)) }
}
