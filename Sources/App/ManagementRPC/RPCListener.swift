package import Base
internal import FlightDoor
package import RPCDoor
package import Reactor
package import ServerConfiguration
package import SessionLink

/// The listeners that the settings `rpc` and `flight` name.
package enum RPCListener {
    package static func flight(_ configuration: Configuration, _ group: EventLoopGroup, sessions: any SessionProvider)
        throws(LeibrixError) -> RPCServer?
    {
        try make(
            configuration.flight, configuration, group, [],
            async: [
                FlightService(
                    sessions, version: Version.current, temporaryFolder: Environment.variables["TMPDIR"] ?? "/tmp")
            ])
    }

    package static func make(
        _ address: ListenAddress?, _ configuration: Configuration, _ group: EventLoopGroup,
        _ services: [any RPCService], async: [any AsyncRPCService] = []
    ) throws(LeibrixError) -> RPCServer? {
        guard let address else { return nil }
        let tls = try configuration.listenerTLS(applicationProtocols: ["h2"])
        // Each call from elsewhere proves its user's password.
        try ListenPolicy.checkEncryption(address, configuration)
        return try RPCServer(
            host: address.host, port: UInt16(address.port), tls: tls, group: group, services: services,
            asyncServices: async)
    }

    /// For a ready file: nothing, or the address with the port that was picked.
    package static func member(_ name: String, _ server: RPCServer?, _ address: ListenAddress?) -> [JSON.Member] {
        guard let server, let address else { return [] }
        return [.init(name, .string(ListenAddress(host: address.host, port: Int(server.localPort)).description))]
    }
}
