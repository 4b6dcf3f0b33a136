internal import Base
internal import Catalog
internal import Columnar
package import Connectors
internal import ObjectStore

package enum LakeConnector {
    struct Folders: Sendable {
        let extensions: String
        let scratch: String
    }

    /// Adds ICEBERG and DELTA as sources and as sinks. `extensions` is the folder of DuckDB's. Files wait for their
    /// upload in `scratch`, which is emptied at a start.
    package static func add(to registry: ConnectorRegistry, extensions: String, scratch: String) {
        let folders = Folders(extensions: extensions, scratch: scratch)
        var defaults = RunnerSettings()
        (defaults.batchRows, defaults.pollMS) = (2_048, 1_000)
        for kind in ["iceberg", "delta"] {
            let names =
                ["path", "credential_chain"] + S3Client.options + (kind == "iceberg" ? RESTCatalog.options : [])
            let sourceNames = names + LakeSource.options + (kind == "iceberg" ? ["catalog"] : [])
            let infer: ConnectorRegistry.InferColumns = { (spec, context, options) throws(LeibrixError) in
                let table = try makeTable(spec, context, &options, folders)
                try table.requireExisting()
                return table.columns.map { DataType.Field($0.name, $0.type ?? .json) }
            }
            registry.addSource(kind, options: sourceNames, defaults: defaults, infer: infer) {
                (spec, context, _, options) throws(LeibrixError) in
                try LakeSource(try makeTable(spec, context, &options, folders), spec, &options)
            }
            registry.addTransactionalSink(kind, options: names + LakeSink.options) {
                (spec, context, options) throws(LeibrixError) in
                // Beside `secret`, `key` is the access key of S3.
                let isRowKey = !options.has("secret") && !options.has("primary_key") && options.has("key")
                let key = try options.columns(isRowKey ? "key" : "primary_key", among: spec.columns)
                let table = try makeTable(spec, context, &options, folders, isSink: true)
                return try LakeSink(table, key: key, spec, context, &options)
            }
        }
    }

    private static func makeTable(
        _ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader, _ folders: Folders,
        isSink: Bool = false
    ) throws(LeibrixError) -> any LakeTable {
        let kind = spec.kind.uppercased()
        guard spec.format?.lowercased() ?? "parquet" == "parquet" else {
            throw LeibrixError(.streamConnector, "\(kind) tables hold Parquet", hint: "Leave FORMAT out.")
        }
        let isREST = kind == "ICEBERG" && options.has("uri")
        let role = try RoleCredentials(&options, context)
        // Only a catalog or a role can give the keys that go with the other options.
        let s3 = isREST || role != nil || options.has("key") ? try options.texts(S3Client.options) : [:]
        let storage = try LakeStorage(
            s3: s3, role: role, folders: folders, readsAvro: kind == "ICEBERG", checkPlace: context.checkPlace,
            memory: try context.reserveBuffer(LakeStorage.memoryBytes, for: spec))
        if context.isNew { try storage.renewedSettings() }
        if isREST {
            return IcebergTable(
                try RESTCatalog(&options, s3: s3, hasRole: role != nil, isSink: isSink, storage, context.clock), storage
            )
        }
        let path = try storage.resolve(try options.required("path", of: kind, example: "s3://bucket/sales/orders"))
        if kind == "DELTA" { return DeltaTable(path, storage) }
        let owner = isSink ? ManagingCatalog.ignored : try ManagingCatalog(&options, isNew: context.isNew)
        return IcebergTable(FolderCatalog(path, storage, owner), storage)
    }
}

extension OptionReader {
    /// Those of these options that are given.
    mutating func texts(_ names: [String]) throws(LeibrixError) -> [String: String] {
        var found: [String: String] = [:]
        for name in names { found[name] = try text(name) }
        return found
    }
}
