// A dataset that the transaction has created or replaced is not in the engine before it has loaded. While a statement
// only binds a query, as for a view, function, policy or rollup, a relation without rows stands in for it.
package import Base
internal import Catalog
internal import DuckDBKit
package import SessionCore

extension StatementContext {
    /// `body` must not read rows. `unready` is another dataset that needs a stand-in.
    package func withStandIns<T>(
        for sql: String, and unready: String? = nil, _ body: () async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        guard work.hasDefinedDatasets || unready != nil, let definitions = datasets as? any DatasetDefinitions else {
            return try await body()
        }
        let text: String = withReachedDefinitions(sql)
        var standIns: [RelationChange] = []
        for spec in datasetDirectory.all.map(\.spec) {
            let isNew: Bool = Self.mayName(spec.qualifiedName.name, in: text) && work.creates(dataset: spec.name)
            guard isNew || spec.name == unready, let empty = try definitions.emptyRelation(of: spec.name) else {
                continue
            }
            standIns.append(empty)
        }
        guard !standIns.isEmpty else { return try await body() }
        try showOwnRelations(adding: standIns)
        let result: T
        do throws(LeibrixError) { result = try await body() } catch {
            try showOwnRelations()
            throw error
        }
        try showOwnRelations()
        return result
    }

    /// Folded, with the texts of the views and functions that it may name, and so on.
    private func withReachedDefinitions(_ sql: String) -> String {
        var text: String = ColumnDefinition.folded(sql)
        var rest: [(name: String, sql: String)] =
            tableCatalog.views.map { ($0.name, $0.sql) } + tableCatalog.functions.map { ($0.name, $0.body) }
        while let place = rest.firstIndex(where: { Self.mayName($0.name, in: text) }) {
            text += " " + ColumnDefinition.folded(rest.remove(at: place).sql)
        }
        return text
    }

    private static func mayName(_ name: String, in folded: String) -> Bool {
        name.contains { $0 == "\"" || $0 == "'" } || folded.contains(ColumnDefinition.folded(name))
    }
}
