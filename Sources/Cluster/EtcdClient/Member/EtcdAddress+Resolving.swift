internal import Base
internal import Glibc

extension EtcdAddress {
    /// With the IP address that clients resolve the host to: etcd listens on no names. Blocks.
    func resolved() throws(LeibrixError) -> EtcdAddress {
        var list: UnsafeMutablePointer<addrinfo>?
        var code = unsafe getaddrinfo(host, nil, nil, &list)
        var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        if code == 0, let first = unsafe list?.pointee {
            code = unsafe getnameinfo(
                first.ai_addr, first.ai_addrlen, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST)
            unsafe freeaddrinfo(list)
        }
        guard code == 0 else {
            throw LeibrixError(
                .configuration, "\(host) cannot be resolved: \(unsafe String(cString: gai_strerror(code)))",
                hint: "Name this master by its host name or IP address in cluster.store and etcd.peers.")
        }
        let address = String(decoding: text.prefix { $0 != 0 }.map { UInt8($0) }, as: UTF8.self)
        return EtcdAddress(host: address, port: port, isEncrypted: isEncrypted)
    }
}
