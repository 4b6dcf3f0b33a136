// A client of Confluent's schema registry API, and its framing of messages:
//
//   0x00 | u32 schema id, big-endian | Avro
internal import Avro
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import HTTPClient

final class SchemaRegistry {
    static let options = ["schema.registry.url", "schema.registry.username", "schema.registry.password"]

    private let service: HTTPService
    private var fields = ["Content-Type: application/vnd.schemaregistry.v1+json"]
    private var cache: [UInt32: AvroSchema] = [:]

    init(_ options: inout OptionReader) throws(LeibrixError) {
        service = try HTTPService(
            try options.required("schema.registry.url", of: "FORMAT AVRO", example: "https://host:8081"))
        if let user = try options.text("schema.registry.username") {
            let password = try options.text("schema.registry.password") ?? ""
            fields.append("Authorization: Basic " + Base64.encode(Array("\(user):\(password)".utf8)))
        }
    }

    /// Throws `invalidValue` where the message is at fault, and `sourceUnavailable` where the registry is.
    func decode(_ message: [UInt8]) throws(LeibrixError) -> Value {
        guard (5...ConnectorLimits.recordBytesMax).contains(message.count), message[0] == 0 else {
            throw LeibrixError(.invalidValue, "the record has no schema id, or is too long")
        }
        var decoder = AvroDecoder(message[5...])
        let value = try decoder.value(try schema(id: message[1..<5].reduce(0) { $0 << 8 | UInt32($1) }))
        guard decoder.isAtEnd else { throw LeibrixError(.invalidValue, "the record is longer than its schema") }
        return value
    }

    private func schema(id: UInt32) throws(LeibrixError) -> AvroSchema {
        if let known = cache[id] { return known }
        guard let found = try schema(at: "/schemas/ids/\(id)") else {
            throw LeibrixError(.invalidValue, "the registry has no schema \(id)")
        }
        if cache.count == KafkaLimits.cachedSchemasMax { cache = [:] }
        cache[id] = found
        return found
    }

    func latest(subject: String) throws(LeibrixError) -> AvroSchema? {
        try schema(at: "/subjects/\(HTTPService.escaped(subject))/versions/latest")
    }

    /// Returns the bytes that messages of this schema start with.
    func register(_ schema: JSON, subject: String) throws(LeibrixError) -> [UInt8] {
        let answer = try request(
            "POST", "/subjects/\(HTTPService.escaped(subject))/versions", body: ["schema": .string(schema.text())])
        guard let id = answer?["id"]?.integer else {
            throw LeibrixError(.sourceUnavailable, "the schema registry returned no id")
        }
        return [0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: id >> $0) }
    }

    private func schema(at path: String) throws(LeibrixError) -> AvroSchema? {
        guard let text = try request("GET", path)?["schema"]?.string else { return nil }
        return try AvroSchema((try? JSON.parse(text)) ?? .null)
    }

    /// nil for an unknown subject, version or schema. Any other 404 means a wrong address, not a bad record.
    private func request(_ method: String, _ path: String, body: JSON? = .none) throws(LeibrixError) -> JSON? {
        let response = try service.request(method, path, fields: fields, body: Array((body?.text() ?? "").utf8))
        let json = try? JSON.parse(utf8: response.body)
        if response.status == 200, let json { return json }
        if (40401...40403).contains(json?["error_code"]?.integer ?? 0) { return .none }
        throw LeibrixError(
            .sourceUnavailable, "the schema registry answered \(response.status) \(json?["message"]?.string ?? "")",
            hint: "Check its address, the credentials, and the subject's compatibility rules.")
    }
}
