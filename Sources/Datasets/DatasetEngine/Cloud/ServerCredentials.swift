// The server's own credentials belong to the default tenant. Others borrow them by a grant alone.
package import Base
internal import Catalog
internal import Confinement

extension DatasetEngineConfiguration {
    /// Throws `permissionDenied` for a catalog that asks for credentials which its tenant was not granted.
    func checkCredentials(_ catalog: CatalogSpec) throws(LeibrixError) {
        guard catalog.usesCredentialChain, catalog.tenant != TenantRecord.defaultName else { return }
        guard access(catalog.tenant)?.mayUseAWSCredentials == true else {
            throw LeibrixError(
                .permissionDenied, "tenant \"\(catalog.tenant)\" may not use the server's AWS credentials",
                hint: "Give keys, or ask for ALTER TENANT \(catalog.tenant) SET (credentials = ['aws']).")
        }
        guard catalog["profile"] == nil else {
            throw LeibrixError(
                .permissionDenied, "tenant \"\(catalog.tenant)\" may not choose among the server's AWS profiles",
                hint: "Leave option \"profile\" out.")
        }
    }

    /// The environment of a tenant's loaders. They write no backtrace, which would delay the error.
    func loaderEnvironment(of tenant: String) -> [String] {
        let variables =
            tenant == TenantRecord.defaultName
            ? ChildEnvironment.server : ChildEnvironment.tenant + (access(tenant)?.awsVariables ?? [])
        return variables + ["SWIFT_BACKTRACE=enable=no"]
    }
}

extension DatasetEngine {
    /// For a tenant's sources and sinks, by the names of a catalog's options. A loader finds them, since only its
    /// environment has what the tenant was granted. Blocks; throws `permissionDenied` without the grant.
    package func awsCredentials(for tenant: String) throws(LeibrixError) -> [String: String] {
        try configuration.checkCredentials(
            CatalogSpec(tenant: tenant, name: "", type: .files, options: ["credential_chain": "true"]))
        let members = try loader.ask(tenant, ["do": "credentials"], LoaderCall())["credentials"]?.members ?? []
        return Dictionary(members.map { ($0.name, $0.value.string ?? "") }) { first, _ in first }
    }
}
