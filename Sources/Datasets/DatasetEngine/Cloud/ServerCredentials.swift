// The server's own credentials belong to the default tenant. Others borrow them by a grant alone.
internal import Base
internal import Catalog
internal import ProcessLink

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

    /// Of a tenant's loaders, without what client libraries would sign in with. nil is the server's own.
    func loaderEnvironment(of tenant: String) -> [String]? {
        guard tenant != TenantRecord.defaultName else { return nil }
        var withheld = ["AZURE_", "GOOGLE_", "PGPASS", "MYSQL_PWD=", "LEIBRIX_VAR_", "SWIFT_BACKTRACE="]
        if access(tenant)?.mayUseAWSCredentials != true { withheld.append("AWS_") }
        let harmless = ["AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_EC2_METADATA_DISABLED="]
        let kept = ChildProcess.environment.filter {
            !withheld.contains(where: $0.hasPrefix) || harmless.contains(where: $0.hasPrefix)
        }
        return kept + ["PGPASSFILE=/nonexistent", "SWIFT_BACKTRACE=enable=no"]
    }
}
