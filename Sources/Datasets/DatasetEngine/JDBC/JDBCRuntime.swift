internal import Base
internal import Catalog

/// What runs JDBC drivers. Only the server's configuration says so, never a catalog.
package struct JDBCRuntime: Sendable {
    let driverDirectory: String
    /// A path, or a name on the PATH.
    let java: String
    /// The jar of our own Java program, whose source is in the folder `jdbc`.
    let bridge: String
    let heapBytes: Int

    package init(driverDirectory: String, java: String, bridge: String, heapBytes: Int) {
        (self.driverDirectory, self.java, self.bridge, self.heapBytes) = (driverDirectory, java, bridge, heapBytes)
    }

    init?(json: JSON) {
        guard let drivers = json["drivers"]?.string, let java = json["java"]?.string,
            let bridge = json["bridge"]?.string, let heap = json["heap"]?.integer
        else { return nil }
        self.init(driverDirectory: drivers, java: java, bridge: bridge, heapBytes: Int(heap))
    }

    var json: JSON {
        [
            "drivers": .string(driverDirectory), "java": .string(java), "bridge": .string(bridge),
            "heap": .integer(Int64(heapBytes)),
        ]
    }

    static let absent = LeibrixError(
        .configuration, "this server has no JDBC drivers",
        hint: "Put their jars into a directory, and start the server with --jdbc-drivers DIRECTORY.")
}

extension DatasetEngineConfiguration {
    /// Throws for a JDBC catalog that its tenant may not have, or that this server cannot read.
    func checkJDBC(_ catalog: CatalogSpec) throws(LeibrixError) {
        guard catalog.type == .jdbc else { return }
        let (driver, tenant) = (try JDBCOptions(catalog).driver, catalog.tenant)
        guard tenant == TenantRecord.defaultName || access(tenant)?.jdbcDrivers.contains(driver) == true else {
            throw LeibrixError(
                .permissionDenied, "tenant \"\(tenant)\" may not use the JDBC driver \(driver)",
                hint: "A driver can open any file or address. The server's administrator allows it with "
                    + "ALTER TENANT \(tenant) SET (jdbc_drivers = ['\(driver)'])."
            )
        }
        guard jdbc != nil else { throw JDBCRuntime.absent }
        // A read is cancelled by ending its loader, which a thread does not allow.
        guard loaderProgram != nil else {
            throw LeibrixError(
                .notSupported, "JDBC catalogs are read by loader processes, and this program starts none",
                hint: "Use a server: leibrix serve.")
        }
    }
}
