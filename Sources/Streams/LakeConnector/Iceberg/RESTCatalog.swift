internal import Base
internal import Catalog
internal import Connectors
internal import HTTPClient
internal import IcebergWriter

/// A table of an Iceberg REST catalog.
final class RESTCatalog: IcebergCatalog {
    static let options = ["uri", "table", "warehouse", "token"]

    let writeObstacle: String? = nil
    let readNotice: String? = nil
    private let service: HTTPService
    private let namespace: [String]
    private let name: String
    private let warehouse: String?
    private var fields = ["Content-Type: application/json"]
    private var root: String?

    init(_ options: inout OptionReader) throws(LeibrixError) {
        service = try HTTPService(try options.text("uri") ?? "")
        let parts = try options.required("table", of: "a REST catalog", example: "sales.orders").parts(between: ".")
        guard parts.count > 1 else {
            throw LeibrixError(.streamConnector, "option \"table\" needs a namespace", hint: "Write 'namespace.table'.")
        }
        (namespace, name) = (parts.dropLast(), parts[parts.count - 1])
        warehouse = try options.text("warehouse")
        if let token = try options.text("token") { fields.append("Authorization: Bearer " + token) }
    }

    private func tablesPath() throws(LeibrixError) -> String {
        if root == nil {
            let settings = try request("/v1/config" + (warehouse.map { "?warehouse=" + HTTPService.escaped($0) } ?? ""))
            let prefix = (settings?["overrides"]?["prefix"] ?? settings?["defaults"]?["prefix"])?.string ?? ""
            root = prefix.isEmpty ? "/v1" : "/v1/" + HTTPService.escaped(prefix, keeping: "/%")
        }
        return "\(root ?? "")/namespaces/\(HTTPService.escaped(namespace.joined(separator: "\u{1F}")))/tables"
    }

    private func tablePath() throws(LeibrixError) -> String { try tablesPath() + "/" + HTTPService.escaped(name) }

    func load() throws(LeibrixError) -> JSON? { try request(try tablePath(), expected: 404)?["metadata"] }

    func create(for writer: LakeWriter, properties: JSON) throws(LeibrixError) {
        let table: JSON = [
            "name": .string(name), "schema": writer.schema.json, "partition-spec": writer.spec.json,
            "properties": properties.merging(["format-version": "2"]),
        ]
        _ = try request(try tablesPath(), post: table, expected: 409)
    }

    func commit(_ snapshot: JSON, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let main: JSON = [
            "action": "set-snapshot-ref", "ref-name": "main", "type": "branch",
            "snapshot-id": snapshot["snapshot-id"] ?? .null,
        ]
        let updates: JSON = [
            ["action": "add-snapshot", "snapshot": snapshot], (metadata["refs"]?["main"] ?? [:]).merging(main),
        ]
        return try update(metadata, updates)
    }

    func remove(snapshots ids: Set<Int64>, from metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        try update(metadata, [["action": "remove-snapshots", "snapshot-ids": .array(ids.sorted().map(JSON.integer))]])
    }

    /// false where the main branch has moved on.
    private func update(_ metadata: JSON, _ updates: JSON) throws(LeibrixError) -> Bool {
        let current = metadata["current-snapshot-id"]?.integer.flatMap { $0 == -1 ? nil : $0 }
        let requirements: JSON = [
            ["type": "assert-table-uuid", "uuid": metadata["table-uuid"] ?? .null],
            ["type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": .optional(current)],
        ]
        return try request(try tablePath(), post: ["requirements": requirements, "updates": updates], expected: 409)
            != .none
    }

    /// nil for the `expected` status.
    private func request(_ path: String, post body: JSON = .null, expected: Int? = nil) throws(LeibrixError) -> JSON? {
        let response = try service.request(
            body.isNull ? "GET" : "POST", path, fields: fields, body: body.isNull ? [] : Array(body.text().utf8))
        if response.status == expected { return .none }
        if response.status == 200 { return try JSON.parse(utf8: response.body) }
        let reason = (try? JSON.parse(utf8: response.body))?["error"]?["message"]?.string ?? ""
        throw LeibrixError(
            .sourceUnavailable, "the Iceberg catalog answered \(response.status) \(reason)",
            hint: "Check the address, the token, and that the namespace exists.")
    }
}
