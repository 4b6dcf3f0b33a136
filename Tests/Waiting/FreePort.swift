// Ports of loopback for servers that cannot choose their own.
import Glibc
import Synchronization

/// Below the ports that the kernel gives out by itself, and above those of Tests/clients/support/ports.py.
private let ports = 20_000..<32_000
private let taken = Mutex<Set<Int>>([])

/// A port that nothing is bound to, and that this process has not given out before.
public func freePort() -> Int {
    while true {
        let port = Int.random(in: ports)
        if taken.withLock({ $0.insert(port).inserted }), canBind(port) { return port }
    }
}

private func canBind(_ port: Int) -> Bool {
    let probe = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    precondition(probe >= 0, "no socket: errno \(errno)")
    defer { close(probe) }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = UInt16(port).bigEndian
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    return unsafe withUnsafeBytes(of: address) { bytes in
        unsafe bind(probe, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count)) == 0
    }
}
