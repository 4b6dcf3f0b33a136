package import Base

/// The part of the server's environment that a tenant was granted. Its process gets it over the link, at its start and
/// after every ALTER TENANT.
package struct TenantGrants {
    /// LEIBRIX_VAR_NAME by NAME.
    package var secrets: [String: String]
    /// As "NAME=value".
    var awsVariables: [String]

    package init(secrets: [String: String], awsVariables: [String]) {
        (self.secrets, self.awsVariables) = (secrets, awsVariables)
    }

    package init(json: JSON?) {
        let pairs = (json?["secrets"]?.members ?? []).map { ($0.name, $0.value.string ?? "") }
        secrets = Dictionary(pairs) { $1 }
        awsVariables = json?["aws"]?.array?.compactMap(\.string) ?? []
    }

    package var json: JSON {
        [
            "secrets": .object(secrets.map { JSON.Member($0.key, .string($0.value)) }),
            "aws": .array(awsVariables.map { .string($0) }),
        ]
    }
}
