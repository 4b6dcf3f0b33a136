// What a tenant's process is told when it starts. Its settings are the server's, as texts; of the variables it gets those that its tenant may use.
internal import Archive
package import Base
internal import Catalog
internal import DatasetEngine
package import ExternalAccess
internal import Platform
package import ServerConfiguration

package struct TenantStart {
    package var tenant: String
    package var configuration: Configuration
    package var grants: TenantGrants
    /// On a worker.
    package var clusterSecret: String?

    /// Settings that are the doors', which the server keeps.
    private static let doors: Set<String> = [
        "pg", "http", "rpc", "flight", "mysql", "ready_file", "tls.cert", "tls.key", "tls.allow_plaintext", "isolation",
    ]

    package init(_ tenant: String, _ configuration: Configuration, grants: TenantGrants) {
        self.tenant = tenant
        self.configuration = configuration
        self.grants = grants
        guard configuration.cluster.certificateFiles != nil else { return }
        let files = CertificateFiles.lastGood(in: configuration.dataDirectory ?? "")
        self.configuration.cluster.authority = files.authority
        self.configuration.cluster.certificate = files.certificate
        self.configuration.cluster.key = files.key
    }

    package var json: JSON {
        // A retention that is given overrides the archive's own, and the default does not.
        let leftOut = Self.doors.union(
            configuration.integrations.archive.options.isRetainGiven ? [] : ["archive.retain"])
        let settings = Setting.table.filter { !leftOut.contains($0.name) }.map {
            JSON.Member($0.name, .string($0.text(in: configuration)))
        }
        return [
            "tenant": .string(tenant), "settings": .object(settings), "grants": grants.json,
            "cluster": .optional(clusterSecret), "resume_wait": .optional(configuration.features.resume?.waitMS),
            "confirmed": Suspension.Summary.json(confirmed: configuration.features.resume?.confirmedMicros ?? [:]),
        ]
    }

    package init(json: JSON) throws(LeibrixError) {
        guard let tenant = json["tenant"]?.string else { throw LeibrixError(.internal, "a tenant's process was started without a tenant") }
        self.tenant = tenant
        configuration = Configuration()
        grants = TenantGrants(json: json["grants"])
        clusterSecret = json["cluster"]?.string
        for member in json["settings"]?.members ?? [] {
            guard let text = member.value.string, !text.isEmpty, let setting = Setting.named(member.name) else { continue }
            try setting.set(text, in: &configuration)
        }
        configuration.secrets = grants.secrets
        configuration.features.resume = json["resume_wait"]?.integer.map {
            DatasetResume(confirmedMicros: Suspension.Summary.confirmed(json["confirmed"]), waitMS: $0)
        }
    }
}
