package import Base
package import LakeFormats
package import Platform

/// A service that knows tables by name, and says where their files are. Calls block.
package protocol Metastore: Sendable {
    /// `settings` are by the names of a catalog's options. `environment` may name proxies and certificate authorities.
    init(_ settings: [String: String], environment: [String], clock: Clock, wait: RESTTransport.Wait?)
        throws(LeibrixError)
    /// Tests the address and the login with one request.
    func probe() throws(LeibrixError)
    /// Returns the paths of the tables below a namespace, without views. Tables that will be refused are among them, so
    /// that an import says why.
    func tables(in namespace: [String]) throws(LeibrixError) -> [[String]]
    /// Returns nil where there is no such table. Throws `notSupported` for one whose files do not give its exact rows.
    func table(_ path: [String]) throws(LeibrixError) -> MetastoreTable?
}

package struct MetastoreTable: Sendable, Equatable {
    package enum Format: Sendable, Equatable {
        case delta
        case iceberg(metadata: String)
        case hive(HiveSchema)
    }

    package let format: Format
    /// The table's folder, without a slash at its end.
    package let location: String
    /// Unity Catalog vends credentials by this.
    var id: String = ""
    /// Set for a Hive-style table whose partitions are computed, and not listed.
    package var projection: PartitionProjection?

    static func folder(_ location: String) -> String {
        var folder: Substring = location[...]
        while folder.hasSuffix("/") { folder.removeLast() }
        return folder.hasPrefix("s3a://") || folder.hasPrefix("s3n://") ? "s3" + folder.dropFirst(3) : String(folder)
    }

    static func refusal(_ path: [String], _ reason: String, hint: String) -> LeibrixError {
        LeibrixError(.notSupported, "table \"\(path.joined(separator: "."))\" is not read: \(reason)", hint: hint)
    }

    static func refusal(ofView path: [String]) -> LeibrixError {
        refusal(
            path, "it is a view",
            hint: "Load its tables as datasets and define the view here, or read it through JDBC or Trino.")
    }
}
