package import Base
internal import Catalog

/// What a REST catalog says of a table's storage, beside its metadata.
package struct VendedCredentials: Sendable {
    /// An object store's address and keys, by the names of a catalog's options.
    package typealias Settings = [String: String]

    private let config: JSON?
    /// The shortest prefix first.
    private let scoped: [(prefix: String, config: JSON?)]

    /// From the response that loads a table.
    package init(_ response: JSON?) {
        config = response?["config"]
        scoped = (response?["storage-credentials"]?.array ?? [])
            .map { (prefix: $0["prefix"]?.string ?? "", config: $0["config"]) }
            .sorted { $0.prefix.count < $1.prefix.count }
    }

    /// The places that have credentials of their own.
    package var prefixes: [String] { scoped.map(\.prefix) }

    /// Whether it has credentials, and not only an address.
    var hasKeys: Bool {
        ([config] + scoped.map(\.config)).flatMap { $0?.members ?? [] }.contains {
            $0.name.contains("access-key") || $0.name.contains("token")
        }
    }

    /// When the first of them expires.
    package var expiryMS: Int64? {
        ([config] + scoped.map(\.config)).flatMap { $0?.members ?? [] }.filter { $0.name.contains("expires-at") }
            .compactMap { $0.value.string.flatMap { Int64($0) } }.filter { $0 > 0 }.min()
    }

    /// The user's settings with what is vended for a place. Vended keys win; a vended address does not replace the
    /// options in `fixed`. Of several prefixes, the longest counts.
    package func settings(at place: String, over own: Settings, fixed: Set<String>) -> Settings {
        var settings = own
        for vended in [config, scoped.last { (place + "/").hasPrefix($0.prefix) }?.config] {
            func value(_ name: String) -> String? { vended?[name]?.string }
            if let key = value("s3.access-key-id") {
                settings["key"] = key
                settings["secret"] = value("s3.secret-access-key")
                settings["session_token"] = value("s3.session-token")
            }
            let address = [
                "region": value("s3.region") ?? value("client.region") ?? value("region"),
                "url_style": value("s3.path-style-access").map { $0 == "true" ? "path" : "vhost" },
                "endpoint": value("s3.endpoint"),
            ]
            for case (let name, let text?) in address where !fixed.contains(name) {
                if name != "region" || CatalogSpec.isHostLabel(text) { settings[name] = text }
            }
            if let token = value("gcs.oauth2.token") { settings["bearer_token"] = token }
            if let token = vended?.members?.first(where: { $0.name.hasPrefix("adls.sas-token.") }) {
                settings["account"] = token.name.split(separator: ".").dropFirst(2).first.map(String.init)
                (settings["sas_token"], settings["account_key"]) = (token.value.string, nil)
            }
        }
        return settings
    }
}
