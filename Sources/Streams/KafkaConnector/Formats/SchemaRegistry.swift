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
    private var cache: [UInt32: Result<AvroSchema, LeibrixError>] = [:]

    init(_ options: inout OptionReader) throws(LeibrixError) {
        service = try HTTPService(
            try options.required("schema.registry.url", of: "FORMAT AVRO", example: "https://host:8081"))
        if let user = try options.text("schema.registry.username") {
            let password = try options.text("schema.registry.password") ?? ""
            fields.append("Authorization: Basic " + Base64.encode(Array("\(user):\(password)".utf8)))
        }
    }

    /// The value, and the schema that wrote it. Throws `invalidValue` where the message is at fault, `streamSchema`
    /// where its schema is, and `sourceUnavailable` where the registry is.
    func decode(_ message: [UInt8]) throws(LeibrixError) -> (value: Value, schema: AvroSchema) {
        guard (5...ConnectorLimits.recordBytesMax).contains(message.count), message[0] == 0 else {
            throw LeibrixError(.invalidValue, "the record has no schema id, or is too long")
        }
        let schema = try schema(id: message[1..<5].reduce(0) { $0 << 8 | UInt32($1) })
        var decoder = AvroDecoder(message[5...])
        let value = try decoder.value(schema)
        guard decoder.isAtEnd else { throw LeibrixError(.invalidValue, "the record is longer than its schema") }
        return (value, schema)
    }

    private func schema(id: UInt32) throws(LeibrixError) -> AvroSchema {
        if let known = cache[id] { return try known.get() }
        guard let found = try schema(at: "/schemas/ids/\(id)") else {
            throw LeibrixError(.invalidValue, "the registry has no schema \(id)")
        }
        if cache.count == KafkaLimits.cachedSchemasMax { cache = [:] }
        cache[id] = found
        return try found.get()
    }

    /// nil also where it cannot be read: the first record that it wrote will say so.
    func latest(subject: String) throws(LeibrixError) -> AvroSchema? {
        let found = try schema(at: "/subjects/\(PercentEncoding.encoded(subject))/versions/latest")
        return try? found?.get()
    }

    /// Returns the bytes that messages of this schema start with.
    func register(_ schema: JSON, subject: String) throws(LeibrixError) -> [UInt8] {
        let answer = try request(
            "POST", "/subjects/\(PercentEncoding.encoded(subject))/versions", body: ["schema": .string(schema.text())])
        guard let id = answer?["id"]?.integer else {
            throw LeibrixError(.sourceUnavailable, "the schema registry returned no id")
        }
        return [0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: id >> $0) }
    }

    /// A failure is the schema's own, and would be the same at the next request.
    private func schema(at path: String) throws(LeibrixError) -> Result<AvroSchema, LeibrixError>? {
        guard let entry = try request("GET", path), entry["schema"]?.string != nil else { return nil }
        var (visited, references) = (Set<String>(), [JSON]())
        try collectReferences(of: entry, &visited, into: &references)
        do throws(LeibrixError) {
            if let type = entry["schemaType"]?.string, type != "AVRO" {
                throw LeibrixError(.invalidValue, "it is \(type), not Avro")
            }
            return .success(try AvroSchema(Self.definition(entry), references: references))
        } catch {
            return .failure(LeibrixError(.streamSchema, "the registry's \(path) is not supported: \(error.message)"))
        }
    }

    private static func definition(_ entry: JSON) -> JSON { (try? JSON.parse(entry["schema"]?.string ?? "")) ?? .null }

    /// Adds each schema after those that it refers to. Beyond the limit, names stay unknown.
    private func collectReferences(of entry: JSON, _ visited: inout Set<String>, into found: inout [JSON])
        throws(LeibrixError)
    {
        for reference in entry["references"]?.array ?? [] {
            let subject = PercentEncoding.encoded(reference["subject"]?.string ?? "")
            let path = "/subjects/\(subject)/versions/\(reference["version"]?.integer ?? -1)"
            guard visited.count < KafkaLimits.referencesMax, visited.insert(reference["name"]?.string ?? path).inserted
            else { continue }
            guard let referenced = try request("GET", path) else {
                throw LeibrixError(
                    .sourceUnavailable, "the schema registry lacks \(path), which another schema refers to",
                    hint: "Register it again.")
            }
            try collectReferences(of: referenced, &visited, into: &found)
            found.append(Self.definition(referenced))
        }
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
