internal import Base
internal import RPCDoor
internal import Reactor

/// The listeners that the settings `rpc` and `flight` name.
enum RPCListener {
    static func flight(_ configuration: Configuration, _ group: EventLoopGroup, postgres: ListenAddress) throws(LeibrixError) -> RPCServer? {
        try make(configuration.flight, configuration, group, [FlightService(StatementDoor(postgres, isEncrypted: configuration.tlsCertificate != nil))])
    }

    static func make(_ address: ListenAddress?, _ configuration: Configuration, _ group: EventLoopGroup, _ services: [any RPCService]) throws(LeibrixError) -> RPCServer?
    {
        guard let address else { return nil }
        var tls: TLSContext?
        if let certificate = configuration.tlsCertificate, let key = configuration.tlsKey {
            tls = try TLSContext(certificateFile: certificate, keyFile: key, applicationProtocols: ["h2"])
        }
        // Each call from elsewhere proves its user's password.
        try ListenPolicy.checkEncryption(address, configuration)
        return try RPCServer(host: address.host, port: UInt16(address.port), tls: tls, group: group, services: services)
    }

    /// For a ready file: nothing, or the address with the port that was picked.
    static func member(_ name: String, _ server: RPCServer?, _ address: ListenAddress?) -> [JSON.Member] {
        guard let server, let address else { return [] }
        return [.init(name, .string(ListenAddress(host: address.host, port: Int(server.localPort)).description))]
    }
}
