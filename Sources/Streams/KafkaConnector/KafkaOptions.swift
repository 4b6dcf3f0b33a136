internal import Base
internal import Catalog
internal import Columnar
internal import Connectors

/// The options that sources and sinks share.
struct KafkaOptions {
    enum Envelope: String, CaseIterable { case append, upsert, debezium }
    enum Format {
        case text(RecordFormat)
        case avro(SchemaRegistry)
    }

    /// The only properties that reach librdkafka. Others load plugins, run commands, or would break the guarantees.
    private static let forwarded = [
        "client.id", "client.rack", "security.protocol", "sasl.username", "sasl.password", "ssl.ca.location",
        "ssl.certificate.location", "ssl.key.location", "ssl.key.password", "ssl.endpoint.identification.algorithm",
    ]
    private enum Mechanism: String, CaseIterable {
        case plain
        case scram256 = "scram-sha-256"
        case scram512 = "scram-sha-512"
    }
    static let names =
        forwarded + SchemaRegistry.options + [
            "brokers", "bootstrap.servers", "topic", "envelope", "sasl.mechanism", "delimiter", "quote", "null",
        ]

    let topic: String
    let envelope: Envelope
    let format: Format
    let checkPlace: PlaceCheck?
    var properties = [
        "client.id": "leibrix", "socket.keepalive.enable": "true", "socket.nagle.disable": "true",
        "enable.metrics.push": "false",
    ]

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader) throws(LeibrixError) {
        let brokers = options.has("bootstrap.servers") ? "bootstrap.servers" : "brokers"
        properties["bootstrap.servers"] = try options.required(brokers, of: "KAFKA", example: "host:9092")
        topic = try options.required("topic", of: "KAFKA", example: "orders")
        envelope = try options.choice("envelope", default: .append)
        checkPlace = context.checkPlace
        for name in Self.forwarded { if let text = try options.text(name) { properties[name] = text } }
        properties["sasl.mechanism"] = try options.choice("sasl.mechanism", default: Mechanism.plain).rawValue
            .uppercased()
        switch spec.format?.lowercased() {
        case nil, "json": format = .text(.json)
        case "avro": format = .avro(try SchemaRegistry(&options))
        case "csv":
            guard envelope == .append, !options.has("header"),
                case .csv(var style) = try RecordFormat.take("csv", from: &options)
            else {
                throw LeibrixError(
                    .streamConnector, "CSV messages have no header and no envelope", hint: "Use FORMAT JSON or AVRO.")
            }
            style.hasHeader = false
            format = .text(.csv(style))
        case let other?:
            throw LeibrixError(
                .streamConnector, "KAFKA has no format \"\(other)\"", hint: "Its formats are JSON, CSV and AVRO.")
        }
        try KafkaClient.validate(properties)
    }
}
