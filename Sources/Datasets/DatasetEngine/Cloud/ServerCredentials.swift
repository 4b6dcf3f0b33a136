// The server's own credentials belong to the default tenant. Others borrow them by a grant alone.
internal import Base
internal import Catalog
internal import Confinement

extension DatasetEngineConfiguration {
    /// Throws `permissionDenied` for a catalog that asks for credentials which its tenant was not granted.
    func checkCredentials(_ catalog: CatalogSpec) throws(LeibrixError) {
        guard catalog.usesCredentialChain, catalog.tenant != TenantRecord.defaultName else { return }
        guard access(catalog.tenant)?.mayUseAWSCredentials == true else {
            throw LeibrixError(
                .permissionDenied, "tenant \"\(catalog.tenant)\" may not use the server's AWS credentials",
                hint: "Give the catalog keys, or ask for ALTER TENANT \(catalog.tenant) SET (credentials = ['aws']).")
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
