internal import Base

/// Reads Unity Catalog's descriptions of tables and credentials. It sends nothing.
enum UnityTable {
    private static let engineHint: String =
        "Read it through an engine, such as Spark or a Databricks SQL warehouse, with a catalog of type 'jdbc'."
    private static let catalogCommitProperties: [String] = [
        "delta.feature.catalogManaged", "delta.feature.catalogOwned-preview",
        "delta.coordinatedCommits.commitCoordinator-preview",
    ]

    static func isView(_ info: JSON) -> Bool { ["VIEW", "METRIC_VIEW"].contains(info["table_type"]?.string) }

    static func read(_ info: JSON, _ path: [String]) throws(LeibrixError) -> MetastoreTable {
        guard !isView(info) else { throw MetastoreTable.refusal(ofView: path) }
        if let reason = obstacle(info) { throw MetastoreTable.refusal(path, reason, hint: engineHint) }
        let format: String = info["data_source_format"]?.string ?? "not stated"
        guard format == "DELTA" else {
            let rest: String = "Read it with a catalog of type 'iceberg', at Unity Catalog's Iceberg REST address."
            throw MetastoreTable.refusal(
                path, "its format is \(format), not DELTA", hint: format.contains("ICEBERG") ? rest : engineHint)
        }
        guard let location = info["storage_location"]?.string, let id = info["table_id"]?.string else {
            throw MetastoreTable.refusal(path, "the catalog does not tell its location and id", hint: engineHint)
        }
        return MetastoreTable(format: .delta, location: MetastoreTable.folder(location), id: id)
    }

    /// Returns why the table's files would give other rows than the catalog's own engine does.
    private static func obstacle(_ info: JSON) -> String? {
        func has(_ object: JSON, _ kind: String) -> Bool {
            (object.members ?? []).contains {
                $0.name.contains(kind) && ![JSON.null, .array([]), .object([JSON.Member]())].contains($0.value)
            }
        }
        if has(info, "row_filter") { return "it has a row filter" }
        if let column = info["columns"]?.array?.first(where: { has($0, "mask") }) {
            return "column \"\(column["name"]?.string ?? "")\" has a column mask"
        }
        if let type = info["table_type"]?.string, !["MANAGED", "EXTERNAL"].contains(type) {
            return "its type is \(type)"
        }
        return catalogCommitProperties.first { info["properties"]?[$0]?.string != nil }.map {
            "it may have commits that only the catalog knows (\($0))"
        }
    }

    /// Spells temporary credentials as an Iceberg REST catalog does.
    static func storage(_ answer: JSON, at location: String) throws(LeibrixError) -> JSON {
        let aws: JSON? = answer["aws_temp_credentials"]
        let host: String = location.parts(between: "/").dropFirst().first?.parts(between: "@").last ?? ""
        var config: [String: String] = [:]
        config["s3.access-key-id"] = aws?["access_key_id"]?.string
        config["s3.secret-access-key"] = aws?["secret_access_key"]?.string
        config["s3.session-token"] = aws?["session_token"]?.string
        config["adls.sas-token." + host] = answer["azure_user_delegation_sas"]?["sas_token"]?.string
        config["gcs.oauth2.token"] = answer["gcp_oauth_token"]?["oauth_token"]?.string
        guard !config.isEmpty else {
            throw LeibrixError(
                .notSupported, "Unity Catalog vends no AWS keys, SAS token or Google token for \(location)",
                hint: "Give the catalog keys of its own, with access_delegation = 'none'.")
        }
        config["expires-at-ms"] = answer["expiration_time"]?.integer.map { String($0) }
        return ["config": .object(config.map { JSON.Member($0.key, .string($0.value)) })]
    }
}
