internal import Base

/// Reads Glue's descriptions of tables and partitions. It sends nothing.
enum GlueTable {
    static let engineHint: String = "Read it through Trino, or through Athena with a catalog of type 'jdbc'."
    private static let nullValue: String = "__HIVE_DEFAULT_PARTITION__"
    /// Hudi and manifests of symbolic links have Parquet's SerDe too, but input formats that choose among the files.
    private static let parquetInputs: Set<String> = ["MapredParquetInputFormat", "DeprecatedParquetInputFormat"]

    static func isView(_ table: JSON) -> Bool { table["TableType"]?.string == "VIRTUAL_VIEW" }

    static func read(_ table: JSON, _ path: [String]) throws(LeibrixError) -> MetastoreTable {
        guard !isView(table) else { throw MetastoreTable.refusal(ofView: path) }
        if let target = table["TargetTable"], let name = target["Name"]?.string {
            throw MetastoreTable.refusal(
                path, "it is a resource link to \(target["DatabaseName"]?.string ?? "").\(name)",
                hint: "Name that table, in a catalog with its region and catalog_id.")
        }
        if let reason = restriction(table) { throw MetastoreTable.refusal(path, reason, hint: engineHint) }
        let storage: JSON = table["StorageDescriptor"] ?? .null
        let location: String? = storage["Location"]?.string
        let formats: [String] = ["table_type", "spark.sql.sources.provider"].compactMap {
            parameter($0, table)?.lowercased()
        }
        if formats.contains("iceberg") {
            let metadata: String = try folder(parameter("metadata_location", table), path)
            return MetastoreTable(
                format: .iceberg(metadata: metadata), location: try folder(location ?? metadata, path))
        }
        if formats.contains("delta")
            || parameter("classification", table)?.lowercased() == "delta" && !input(storage).hasPrefix("Symlink")
        {
            // Spark writes a placeholder as the location, and the real one as a parameter.
            return MetastoreTable(
                format: .delta, location: try folder(parameter("path", storage["SerdeInfo"]) ?? location, path))
        }
        let schema: HiveSchema = HiveSchema(
            columns: columns(storage["Columns"]), partitionKeys: columns(table["PartitionKeys"]))
        let other: String? = formats.first { !["parquet", "hive"].contains($0) }.map { "its format is \($0)" }
        if let reason = other ?? obstacle(inStorage: storage) ?? obstacle(inTable: table, schema) {
            throw MetastoreTable.refusal(path, reason, hint: engineHint)
        }
        guard isOn("projection.enabled", table), !schema.partitionKeys.isEmpty else {
            return MetastoreTable(format: .hive(schema), location: try folder(location, path))
        }
        let usual: [String] =
            [MetastoreTable.folder(location ?? "")] + schema.partitionKeys.map { "\($0.name)=${\($0.name)}" }
        let template: String = try folder(
            parameter("storage.location.template", table) ?? usual.joined(separator: "/"), path)
        let projection: PartitionProjection = try PartitionProjection(schema.partitionKeys, template: template, path) {
            parameter($0, table)
        }
        return MetastoreTable(format: .hive(schema), location: projection.root, projection: projection)
    }

    static func partition(_ entry: JSON, of schema: HiveSchema, _ path: [String]) throws(LeibrixError) -> HivePartition
    {
        let values: [String] = (entry["Values"]?.array ?? []).compactMap(\.string)
        let storage: JSON = entry["StorageDescriptor"] ?? .null
        // A partition that states no format has its table's.
        let isStated: Bool = !input(storage).isEmpty || storage["SerdeInfo"]?["SerializationLibrary"]?.string != nil
        func refusal(_ reason: String) -> LeibrixError {
            MetastoreTable.refusal(
                path, "in partition (\(values.joined(separator: ", "))), \(reason)", hint: engineHint)
        }
        guard values.count == schema.partitionKeys.count else {
            throw refusal("its values do not match the partition keys")
        }
        for (key, value) in zip(schema.partitionKeys, values) where value != nullValue && key.wouldAlter(value) {
            throw refusal("the value of \"\(key.name)\" does not fit its type \(key.typeName)")
        }
        let cells: [String?] = values.map { $0 == nullValue ? nil : $0 }
        do throws(LeibrixError) {
            if isStated, let reason = obstacle(inStorage: storage) { throw refusal(reason) }
            return HivePartition(values: cells, location: try folder(storage["Location"]?.string, path))
        } catch { return HivePartition(values: cells, location: "", refusal: error) }
    }

    private static func restriction(_ table: JSON) -> String? {
        if table["IsRegisteredWithLakeFormation"]?.bool == true || table["TableType"]?.string == "GOVERNED" {
            return "Lake Formation controls it, and may hide rows or columns that its files have"
        }
        if table["RLSProperties"]?["DefaultRLSPolicy"]?.string != nil { return "it has a row filter" }
        return table["FederatedTable"]?.members?.isEmpty == false ? "it is federated from another system" : nil
    }

    private static func obstacle(inStorage storage: JSON) -> String? {
        let library: String = storage["SerdeInfo"]?["SerializationLibrary"]?.string?.parts(between: ".").last ?? ""
        let stated: [String] = [input(storage), library].filter { !$0.isEmpty }
        guard !stated.isEmpty else { return "its format is not stated" }
        if let other = stated.first(where: { !parquetInputs.contains($0) && $0 != "ParquetHiveSerDe" }) {
            return "its format is \(other), not Parquet"
        }
        return isOn("parquet.column.index.access", storage["SerdeInfo"]) ? "its columns are matched by position" : nil
    }

    private static func obstacle(inTable table: JSON, _ schema: HiveSchema) -> String? {
        if isOn("transactional", table) { return "it is a transactional Hive table" }
        if isOn("parquet.column.index.access", table) { return "its columns are matched by position" }
        if !schema.partitionKeys.isEmpty, parameter("spark.sql.partitionProvider", table) == "filesystem" {
            return "Spark does not list its partitions in Glue"
        }
        let names: [String] = (schema.columns + schema.partitionKeys).map { $0.name.lowercased() }
        if Set(names).count < names.count { return "two of its columns have the same name" }
        return schema.columns.isEmpty ? "Glue does not list its columns" : nil
    }

    private static func input(_ storage: JSON) -> String {
        storage["InputFormat"]?.string?.parts(between: ".").last ?? ""
    }

    private static func parameter(_ name: String, _ object: JSON?) -> String? {
        object?["Parameters"]?.members?.first { $0.name.lowercased() == name.lowercased() }?.value.string
    }

    private static func isOn(_ name: String, _ object: JSON?) -> Bool {
        parameter(name, object)?.lowercased() == "true"
    }

    private static func columns(_ list: JSON?) -> [HiveSchema.Column] {
        (list?.array ?? []).map {
            HiveSchema.Column(name: $0["Name"]?.string ?? "", typeName: $0["Type"]?.string ?? "")
        }
    }

    /// The catalog's keys are for AWS, so no other store is asked with them, and no local file is read.
    private static func folder(_ location: String?, _ path: [String]) throws(LeibrixError) -> String {
        let folder: String = MetastoreTable.folder(location ?? "")
        guard folder.hasPrefix("s3://") else {
            throw MetastoreTable.refusal(path, "the location \(sqlString(folder)) is not in S3", hint: engineHint)
        }
        return folder
    }
}
