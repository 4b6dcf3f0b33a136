internal import Catalog

/// The places in a data directory, which a backup and a restore repeat.
package enum DataLayout {
    package static let streamDefinitionsFile: String = "streams.json"

    /// Where the tables of a tenant's database are: the default tenant's first ones in the directory itself.
    package static func folder(of tenant: String, database: String? = nil, _ directory: String) -> String {
        folder(of: database, in: tenant == TenantRecord.defaultName ? directory : directory + "/" + folder(of: tenant))
    }

    package static func folder(of database: String?, in tenantFolder: String) -> String {
        database.map { tenantFolder + "/databases/" + hexadecimal($0) } ?? tenantFolder
    }

    /// The same inside of a data directory or a backup. A tenant's name may hold anything: its folder is called by the
    /// name's bytes.
    package static func folder(of tenant: String) -> String { "tenants/" + hexadecimal(tenant) }

    package static func hexadecimal(_ name: String) -> String {
        name.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
