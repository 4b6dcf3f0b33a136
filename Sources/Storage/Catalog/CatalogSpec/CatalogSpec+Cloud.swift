public import Base
internal import Columnar

extension CatalogSpec {
    /// Whether its tables are files in a folder or an object store.
    public var isLake: Bool { [.iceberg, .delta, .parquet, .files, .ducklake, .unity, .glue].contains(type) }
    public var isREST: Bool { type == .iceberg && self["uri"]?.hasPrefix("http") == true }
    /// Of a lake whose tables are listed in PostgreSQL: that database's URI.
    package var metadataDatabase: String? { isLake ? secrets["uri"] : nil }
    /// Whether it signs with the server's own AWS identity.
    public var usesCredentialChain: Bool { options["credential_chain"] == "true" }

    /// Where a catalog of type glue sends its requests.
    package var glueAddress: String { self["uri"] ?? Self.awsAddress(of: "glue", region: self["region"] ?? "") }

    package static func awsAddress(of service: String, region: String) -> String {
        "https://\(service).\(region).amazonaws.com" + (region.hasPrefix("cn-") ? ".cn" : "")
    }

    /// This catalog with what ALTER CATALOG … SET (…) asks for. A NULL removes an option.
    public func altered(by changes: [SpecOption]) throws(LeibrixError) -> CatalogSpec {
        var kept = options.merging(secrets) { $1 }
        kept["type"] = type.rawValue
        for change in changes { kept[change.name.lowercased()] = nil }
        let known = (Self.known(type) + Self.commonOptions).map(\.name)
        let given = changes.filter { !$0.value.isNull || !known.contains($0.name.lowercased()) }
        return try Self.make(tenant: tenant, name: name, options: kept.map { SpecOption($0, .string($1)) } + given)
    }

    /// A URI of PostgreSQL may have a password. It is also taken as JDBC and SQLAlchemy spell it.
    mutating func hideDatabaseURI() {
        guard [.iceberg, .ducklake].contains(type), let uri = options["uri"], let end = uri.firstRange(of: "://"),
            ["postgres", "postgresql", "jdbc:postgresql"].contains(uri[..<end.lowerBound].prefix { $0 != "+" })
        else { return }
        (options["uri"], secrets["uri"]) = (nil, "postgresql://" + uri[end.upperBound...])
    }

    package func checkCloudOptions() throws(LeibrixError) {
        let choices = [
            "credential_chain": ["true", "false"], "nested_namespaces": ["true", "false"],
            "sigv4_service": ["glue", "s3tables"], "access_delegation": ["vended_credentials", "none"],
        ]
        for (name, text) in options {
            let option = SpecOption(name, .string(text))
            if let words = choices[name], !words.contains(text) {
                throw OptionReader.invalid(option, takes: words.map(sqlString).joined(separator: " or "))
            }
            // These become part of a host's name.
            if ["region", "account"].contains(name), !Self.isHostLabel(text) {
                throw OptionReader.invalid(option, takes: "letters, digits and hyphens")
            }
        }
        let hasAzureSecret = (self["account_key"] == nil) != (self["sas_token"] == nil)
        let canSign = self["region"] != nil && (self["key"] != nil || usesCredentialChain)
        let needs = [
            ("credential_chain", !usesCredentialChain || self["key"] == nil, "a catalog without \"key\""),
            ("profile", usesCredentialChain, "credential_chain = true"),
            ("oauth2_scope", self["client_id"] != nil || self["client_secret"] != nil, "\"client_secret\""),
            ("sigv4_service", isREST && canSign, "a REST catalog, \"region\", and keys or credential_chain = true"),
            ("access_delegation", isREST || type == .unity, "a REST catalog"),
            ("nested_namespaces", isREST, "a REST catalog"),
            ("account", hasAzureSecret, "either \"account_key\" or \"sas_token\""),
            ("account_key", self["account"] != nil, "\"account\""),
            ("sas_token", self["account"] != nil, "\"account\""),
        ]
        for (name, isMet, what) in needs where self[name] != nil && !isMet {
            throw LeibrixError(.invalidOption, "option \"\(name)\" needs \(what)", hint: "Add that, or leave it out.")
        }
    }

    public static func isHostLabel(_ text: String) -> Bool {
        text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    }
}
