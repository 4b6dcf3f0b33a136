/// One tenant's datasets at one moment, by the names that statements use.
public final class DatasetDirectory: Sendable {
    package static let empty = DatasetDirectory([])

    package let all: [DatasetRecord]
    /// Those that not every user reads whole.
    package let restricted: [DatasetSpec]
    /// Those with declared indexes.
    package let indexed: [DatasetSpec]
    package let hasDuckDBDialect: Bool
    private let byName: [String: [DatasetRecord]]
    /// Without their schemas.
    package let names: Set<String>
    package let hasTails: Bool

    public init(_ records: [DatasetRecord]) {
        all = records
        restricted = records.map(\.spec).filter(\.access.isRestricted)
        indexed = records.map(\.spec).filter { !$0.indexes.isEmpty }
        names = Set(records.map(\.spec.qualifiedName.name))
        hasTails = records.contains { $0.spec.tail != nil }
        hasDuckDBDialect = records.contains { $0.spec.dialect != .postgres }
        byName = Dictionary(grouping: records) { TableCatalog.folded($0.spec.relationPath.name) }
    }

    /// Whether a dataset of any schema has the name.
    package func has(name: String) -> Bool { byName[TableCatalog.folded(name)] != nil }

    /// Without regard to case, as the engine finds relations.
    package func dataset(schema: String, name: String) -> DatasetRecord? {
        let schema = TableCatalog.folded(schema) == "main" ? TableCatalog.publicSchema : TableCatalog.folded(schema)
        let found = byName[TableCatalog.folded(name)]?.filter {
            TableCatalog.folded($0.spec.relationPath.schema) == schema
        }
        return found?.first { $0.spec.relationPath.name == name } ?? found?.first
    }
}

extension DatasetSpec {
    /// What statements call it.
    package var relationPath: (schema: String, name: String) { (qualifiedName.schema, qualifiedName.name) }
}
