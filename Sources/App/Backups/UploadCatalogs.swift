// The catalog of an uploaded file names it by its absolute path, which a restore changes.
internal import Base
package import Catalog
internal import ControlStore
internal import Platform
internal import Workspace

package enum UploadCatalogs {
    /// Makes the catalogs of a restored directory name its own uploads. `servedAt` is its final path. Blocks.
    static func relocate(in directory: String, servedAt: String) throws(LeibrixError) {
        guard Files.exists(directory + "/uploads") else { return }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        try relocate(in: directory, store, servedAt: servedAt)
    }

    /// The same, with the directory's store open.
    static func relocate(in directory: String, _ store: any ControlStore, servedAt: String) throws(LeibrixError) {
        guard Files.exists(directory + "/uploads") else { return }
        let root = Files.resolved(servedAt) ?? Files.absolute(servedAt)
        var writes: [ControlWrite] = []
        for var catalog in try store.load().catalogs.values {
            guard let path = uploadPath(of: catalog), Files.exists(directory + path) else { continue }
            catalog.options["uri"] = root + path
            writes.append(.put(.catalog(catalog)))
        }
        try store.commit(writes)
    }

    /// Below a data directory; nil unless the catalog names its tenant's folder of uploads, or a file in it.
    package static func uploadPath(of catalog: CatalogSpec) -> String? {
        guard let uri = catalog.options["uri"], uri.hasPrefix("/") || uri.hasPrefix("file:///") else { return nil }
        let (folder, parts) = (Uploads.folder(of: catalog.tenant, in: ""), uri.parts(between: "/"))
        let paths = [2, 3].map { count in parts.suffix(count).map { "/" + $0 }.joined() }
        return paths.first { $0 == folder || $0.hasPrefix(folder + "/") }
    }
}
