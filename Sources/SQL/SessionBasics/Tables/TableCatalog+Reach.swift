package import Catalog
internal import SQLSyntax

extension TableCatalog {
    package static func names(in sql: String) -> [String] {
        (try? SQLText(sql)).map { $0.tokens.compactMap($0.name) } ?? []
    }

    /// Whether a text has one of the names, itself or through functions and views.
    package func reaches(_ wanted: Set<String>, from sql: String) -> Bool {
        var (texts, seen) = ([sql], Set<String>())
        while let text = texts.popLast() {
            let found = Set(Self.names(in: text)).subtracting(seen)
            if !found.isDisjoint(with: wanted) { return true }
            seen.formUnion(found)
            texts += functions.filter { found.contains($0.name) }.map(\.body)
            texts += views.filter { found.contains($0.name) }.flatMap { [$0.sql, $0.definition] }
        }
        return false
    }
}

extension TableCatalog {
    /// The names of its tables, views and sequences that an earlier catalog does not have.
    package func relationNames(since before: TableCatalog) -> [DatasetName] {
        var names: [DatasetName] = tables.map { DatasetName(schema: $0.schema, name: $0.name) }
        names += views.map { DatasetName(schema: $0.schema, name: $0.name) }
        names += sequences.map { DatasetName(schema: $0.schema, name: $0.name) }
        return names.filter { before.lookup(schema: $0.schema, exactly: $0.name) == nil }
    }
}
