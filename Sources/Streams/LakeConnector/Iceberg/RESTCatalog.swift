internal import Base
internal import Catalog
internal import Connectors
internal import IcebergWriter
internal import LakeFormats
internal import Platform

/// A table of an Iceberg REST catalog.
final class RESTCatalog: IcebergCatalog {
    static let options = ["table"] + IcebergRESTClient.options

    let writeObstacle: String? = nil
    let readNotice: String? = nil
    private var client: IcebergRESTClient
    /// Those of `client`.
    private var settings: [String: String]
    private let clock: Clock
    private let table: [String]
    private let storage: LakeStorage
    private let usesVendedCredentials: Bool
    private let isSink: Bool

    /// `s3` has the object store's options, whose keys also sign requests to AWS's catalogs.
    init(
        _ options: inout OptionReader, s3: [String: String], hasRole: Bool, isSink: Bool, _ storage: LakeStorage,
        _ clock: Clock
    )
        throws(LeibrixError)
    {
        table = try options.required("table", of: "a REST catalog", example: "sales.orders").parts(between: ".")
        guard table.count > 1 else {
            throw LeibrixError(.streamConnector, "option \"table\" needs a namespace", hint: "Write 'namespace.table'.")
        }
        var settings = try options.texts(IcebergRESTClient.options).merging(s3) { own, _ in own }
        guard (settings["client_id"] == nil) == (settings["client_secret"] == nil),
            settings["oauth2_server_uri"] == nil || settings["client_id"] != nil
        else {
            throw LeibrixError(
                .streamConfiguration, "OAuth needs both client_id and client_secret", hint: "Give both, or a token.")
        }
        if hasRole { settings["credential_chain"] = "true" }
        try CatalogSpec(tenant: "", name: "", type: .iceberg, options: settings).checkCloudOptions()
        // A sink's own keys may be allowed to write where vended ones are not.
        if settings["access_delegation"] == nil, s3["key"] != nil { settings["access_delegation"] = "none" }
        client = try IcebergRESTClient(settings, environment: [], clock: clock)
        (self.isSink, self.settings, self.clock) = (isSink, settings, clock)
        (self.storage, usesVendedCredentials) = (storage, settings["access_delegation"] != "none")
    }

    /// Every load renews the vended credentials.
    func load() throws(LeibrixError) -> IcebergMetadata? {
        if settings["sigv4_service"] != nil, case let keys = try storage.renewedSettings(),
            keys["key"] != settings["key"]
        {
            settings.merge(keys) { _, new in new }
            client = try IcebergRESTClient(settings, environment: [], clock: clock)
        }
        guard let response = try client.load(table), let metadata = response["metadata"] else { return nil }
        if !isSink { try IcebergRESTClient.requireReadable(response, table) }
        if usesVendedCredentials {
            try storage.use(VendedCredentials(response), at: metadata["location"]?.string ?? "")
        }
        return try IcebergMetadata(metadata)
    }

    func create(for writer: LakeWriter, properties: JSON) throws(LeibrixError) {
        let definition: JSON = [
            "schema": writer.schema.json, "partition-spec": writer.spec.json,
            "properties": properties.merging(["format-version": "2"]),
        ]
        try client.create(table, definition)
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

    func commit(_ change: SchemaUpdate, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        var updates: [JSON] = [["action": "set-properties", "updates": change.properties]]
        if let schema = change.schema {
            updates.append(["action": "add-schema", "schema": schema, "last-column-id": .integer(change.lastColumnID)])
            updates.append(["action": "set-current-schema", "schema-id": .integer(-1)])
        }
        let requirements: JSON = [
            ["type": "assert-table-uuid", "uuid": metadata["table-uuid"] ?? .null],
            ["type": "assert-current-schema-id", "current-schema-id": metadata["current-schema-id"] ?? 0],
            ["type": "assert-last-assigned-field-id", "last-assigned-field-id": metadata["last-column-id"] ?? 0],
        ]
        return try client.commit(table, requirements: requirements, updates: .array(updates))
    }

    /// false where the main branch has moved on.
    private func update(_ metadata: JSON, _ updates: JSON) throws(LeibrixError) -> Bool {
        let current = metadata["current-snapshot-id"]?.integer.flatMap { $0 == -1 ? nil : $0 }
        let requirements: JSON = [
            ["type": "assert-table-uuid", "uuid": metadata["table-uuid"] ?? .null],
            ["type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": .optional(current)],
        ]
        return try client.commit(table, requirements: requirements, updates: updates)
    }
}
