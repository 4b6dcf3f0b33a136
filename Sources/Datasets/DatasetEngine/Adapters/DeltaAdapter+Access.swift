// The delta extension opens a table's files by itself, past what DuckDB holds the instance to: those of tenants lie below the table's folder.
internal import Base
internal import Catalog
internal import Platform

extension DeltaAdapter {
    /// Throws `permissionDenied` for a file whose path leads out of the folder, as written or by a link. O(files), a look at the disk each.
    static func requireOwn(_ files: [SourceFile], below folder: String) throws(LeibrixError) {
        let root = SourceAdapters.isLocal(folder) ? Files.resolved(folder) : nil
        for file in files {
            // As in a URL.
            var path = PercentEncoding.lenientlyDecoded(file.uri)
            if case let whole = SourceAdapters.path(path), whole.utf8.starts(with: (folder + "/").utf8) {
                path = String(decoding: whole.utf8.dropFirst(folder.utf8.count + 1), as: UTF8.self)
            }
            var isOwn = !Place.isWhole(path) && !path.parts(between: "/").contains("..")
            if isOwn, let root, let real = Files.resolved(folder + "/" + path) { isOwn = TenantPlaces.isBelow(real, root) }
            guard isOwn else {
                throw LeibrixError(.permissionDenied, "the table's log names \(file.uri), which is not in its folder", hint: "Copy the table whole: CLONE without SHALLOW.")
            }
        }
    }
}
