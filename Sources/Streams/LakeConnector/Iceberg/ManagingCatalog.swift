internal import Base
internal import Catalog
internal import LakeFormats
internal import Platform

/// The catalog of a table that is read by its path. A catalog's writer stores a metadata file first and commits it
/// afterwards, so the newest file may belong to a commit that never happened.
struct ManagingCatalog {
    /// The table's folder is below the namespace's and the warehouse's, and the database may be beside the warehouse.
    private static let levelsMax = 3

    /// For a sink, which refuses such a table anyway.
    static var ignored: ManagingCatalog { ManagingCatalog(isSearched: false, isRequired: false) }

    /// A SQLite catalog, as pyiceberg's SqlCatalog keeps it.
    private var database: String?
    private var isSearched = true
    /// Sources of earlier releases go on without.
    private(set) var isRequired = true

    private init(isSearched: Bool, isRequired: Bool) { (self.isSearched, self.isRequired) = (isSearched, isRequired) }

    init(_ options: inout OptionReader, isNew: Bool) throws(LeibrixError) {
        let named = try options.text("catalog")
        self.init(isSearched: named == nil, isRequired: isNew && named != "none")
        if named != "none" { database = named }
    }

    var isKnown: Bool { database != nil }

    /// The committed metadata file's name in `folder`; nil where no catalog is found, or it has no such table.
    mutating func currentName(in folder: String, _ storage: LakeStorage) throws(LeibrixError) -> String? {
        if let database { return try Self.name(in: folder, by: try storage.resolve(database)) }
        guard isSearched, folder.hasPrefix("/") else { return nil }
        var parts = folder.parts(between: "/").dropLast()
        for _ in 0..<Self.levelsMax where parts.count > 1 {
            parts.removeLast()
            guard let ancestor = try? storage.resolve("/" + parts.joined(separator: "/")) else { break }
            for entry in (try? Files.list(ancestor)) ?? []
            where IcebergSQLCatalog.isDatabaseFile(ancestor + "/" + entry.name) {
                guard let path = try? storage.resolve(ancestor + "/" + entry.name),
                    let name = try? Self.name(in: folder, by: path)
                else { continue }
                database = path
                return name
            }
        }
        return nil
    }

    private static func name(in folder: String, by database: String) throws(LeibrixError) -> String? {
        let entries: [IcebergSQLCatalog.Entry]
        do throws(LeibrixError) {
            entries = try IcebergSQLCatalog(database).entries()
        } catch {
            throw LeibrixError(
                .sourceUnavailable, "the catalog \(database) cannot be read: \(error.message)",
                hint: "It has to be the SQLite file of an Iceberg SQL catalog.")
        }
        let names = Set(
            entries.compactMap(\.metadataLocation).compactMap { location -> String? in
                guard case .file(let path) = Place(location), let slash = path.lastIndex(of: "/") else { return nil }
                // A relative path was relative to the writer's working directory.
                let ending =
                    "/" + path[..<slash].split(separator: "/").drop { $0 == "." || $0 == ".." }.joined(separator: "/")
                let isOwn = IcebergMetadata.isRelative(location) ? folder.hasSuffix(ending) : path[..<slash] == folder
                return isOwn ? String(path.fileName) : nil
            })
        guard names.count <= 1 else {
            throw LeibrixError(
                .streamSourceFailed, "\(database) has several tables in \(folder)", hint: "Drop all but one.")
        }
        return names.first
    }
}
