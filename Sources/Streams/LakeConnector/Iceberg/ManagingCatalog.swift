internal import Base
internal import Catalog
internal import LakeFormats

/// The catalog of a table that is read by its path. A catalog's writer stores a metadata file first and commits it
/// afterwards, so the newest file may belong to a commit that never happened.
struct ManagingCatalog {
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
        guard isSearched, let found = IcebergSQLCatalog.search(above: folder, resolve: { try? storage.resolve($0) })
        else { return nil }
        database = found.path
        return found.name
    }

    private static func name(in folder: String, by database: String) throws(LeibrixError) -> String? {
        let names: Set<String>
        do throws(LeibrixError) {
            names = try IcebergSQLCatalog(database).committedNames(in: folder)
        } catch {
            throw LeibrixError(
                .sourceUnavailable, "the catalog \(database) cannot be read: \(error.message)",
                hint: "It has to be the SQLite file of an Iceberg SQL catalog.")
        }
        guard names.count <= 1 else {
            throw LeibrixError(
                .streamSourceFailed, "\(database) has several tables in \(folder)", hint: "Drop all but one.")
        }
        return names.first
    }
}
