// Finds the SQLite catalog of a table that is read by its path, for datasets and for streams.
package import Base
internal import Catalog
internal import Platform

extension IcebergSQLCatalog {
    /// The table's folder is below the namespace's and the warehouse's, and the database may be beside the warehouse.
    private static let levelsMax = 3

    /// The nearest database that has the table with this metadata folder, and the committed file's name.
    /// `resolve` gives nil for a path that may not be read.
    package static func search(above folder: String, resolve: (String) -> String?) -> (path: String, name: String)? {
        guard folder.hasPrefix("/") else { return nil }
        var parts = folder.parts(between: "/").dropLast()
        for _ in 0..<levelsMax where parts.count > 1 {
            parts.removeLast()
            guard let ancestor = resolve("/" + parts.joined(separator: "/")) else { break }
            for entry in (try? Files.list(ancestor)) ?? [] where isDatabaseFile(ancestor + "/" + entry.name) {
                guard let path = resolve(ancestor + "/" + entry.name),
                    let names = try? IcebergSQLCatalog(path).committedNames(in: folder), names.count == 1
                else { continue }
                return names.first.map { (path, $0) }
            }
        }
        return nil
    }

    /// The current metadata files of those of its tables that have this metadata folder.
    package func committedNames(in folder: String) throws(LeibrixError) -> Set<String> {
        Set(
            try entries().compactMap(\.metadataLocation).compactMap { (location: String) -> String? in
                guard case .file(let path) = Place(location), let slash = path.lastIndex(of: "/") else { return nil }
                // A relative path was relative to the writer's working directory.
                let ending =
                    "/" + path[..<slash].split(separator: "/").drop { $0 == "." || $0 == ".." }.joined(separator: "/")
                let isOwn = IcebergMetadata.isRelative(location) ? folder.hasSuffix(ending) : path[..<slash] == folder
                return isOwn ? String(path[slash...].dropFirst()) : nil
            })
    }
}
