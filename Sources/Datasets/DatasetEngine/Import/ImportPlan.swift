public import Base
public import Catalog

/// Which tables IMPORT DATASETS takes, and what it calls their datasets.
public struct ImportPlan: Sendable {
    public typealias Item = (table: [String], dataset: DatasetName)

    public static let tablesMax = 10_000

    private let namespace: [String]
    private let schema: String
    private let keepsNamespaces: Bool
    private let simplifiesNames: Bool

    /// Tables of `namespace` go into `schema`. With `keepsNamespaces`, deeper ones go into schemas named after theirs.
    public init(_ type: CatalogType, namespace: [String], schema: String, keepsNamespaces: Bool) {
        (self.namespace, self.schema, self.keepsNamespaces) = (namespace, schema, keepsNamespaces)
        simplifiesNames = [.files, .parquet, .delta].contains(type)
    }

    /// Throws `undefinedSourceTable` for a listed name that no table has: a slip in EXCEPT would import too much.
    public func items(_ tables: [[String]], limitTo: [[String]] = [], except: [[String]] = []) throws(LeibrixError)
        -> [Item]
    {
        func matches(_ table: [String], _ name: [String]) -> Bool {
            [table, table.map(identifier)].contains { $0.suffix(name.count).elementsEqual(name) }
        }
        for name in limitTo + except where !tables.contains(where: { matches($0, name) }) {
            throw LeibrixError(
                .undefinedSourceTable, "the source has no table \"\(name.joined(separator: "."))\"",
                hint: "SHOW TABLES FROM lists a catalog's tables.")
        }
        let chosen = tables.filter { table in
            !table.isEmpty && (limitTo.isEmpty || limitTo.contains { matches(table, $0) })
                && !except.contains { matches(table, $0) }
        }
        guard chosen.count <= Self.tablesMax else {
            throw LeibrixError(
                .limitExceeded, "\(chosen.count) tables are more than the \(Self.tablesMax) that one import takes",
                hint: "Import one namespace at a time.")
        }
        let namesakes = Dictionary(grouping: chosen, by: \.last)
        return chosen.map { table in
            let path = table.dropFirst(namespace.count).map(identifier)
            let (outer, name) = (path.dropLast().joined(separator: "_"), path.last ?? "")
            if outer.isEmpty { return (table, DatasetName(schema: schema, name: name)) }
            if keepsNamespaces { return (table, DatasetName(schema: outer == "main" ? "public" : outer, name: name)) }
            return (
                table, DatasetName(schema: schema, name: namesakes[table.last]?.count == 1 ? name : "\(outer)_\(name)")
            )
        }
    }

    /// The file "Sales 2024" becomes sales_2024, which needs no quotes. Databases' names stay as they are.
    private func identifier(_ name: String) -> String {
        let words = name.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" }
        return simplifiesNames && !words.isEmpty ? words.joined(separator: "_") : name
    }
}
