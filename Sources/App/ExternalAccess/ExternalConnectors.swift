package import Connectors
internal import KafkaConnector
internal import LakeConnector
internal import PostgresConnector
internal import ServerConfiguration
internal import WebSocketConnector

/// The connectors to other systems that every server has.
package enum ExternalConnectors {
    package static func add(to registry: ConnectorRegistry, extensions: String?, scratch: String) {
        let standard = ConnectorRegistry()
        KafkaConnector.add(to: standard)
        LakeConnector.add(to: standard, extensions: ExtensionFolder.expected(extensions), scratch: scratch)
        PostgresSinks.add(to: standard)
        WebSocketConnector.add(to: standard)
        registry.addMissing(from: standard)
    }
}
