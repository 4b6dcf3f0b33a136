package import Base
internal import MySQLDoor
package import Reactor
package import ServerConfiguration
package import SessionLink

/// The listener that the setting `mysql` names.
package struct MySQLListener {
    private let server: MySQLServer
    /// For the ready file: the address with the port that was picked.
    package let member: JSON.Member

    package init?(_ configuration: Configuration, _ group: EventLoopGroup, sessions: any SessionProvider)
        throws(LeibrixError)
    {
        guard let address = configuration.integrations.mysql else { return nil }
        try ListenPolicy.checkEncryption(address, configuration)
        let tls = try configuration.listenerTLS()
        server = try MySQLServer(
            host: address.host, port: UInt16(address.port), tls: tls, connectionsMax: configuration.maxConnections,
            sessions: sessions, group: group)
        member = .init("mysql", .string(ListenAddress(host: address.host, port: Int(server.localPort)).description))
    }

    package func shutdown(deadlineMS: Int) async { await server.shutdown(deadlineMS: deadlineMS) }
}
