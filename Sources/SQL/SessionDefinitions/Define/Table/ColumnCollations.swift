internal import Base
internal import Catalog
internal import Collations
internal import SQLSyntax
internal import SessionCore

/// Checks the collations of the tables that a statement has defined, and tells the engine of them.
struct ColumnCollations: StatementWork {
    let context: StatementContext

    func follow(_ statement: SQLText, from earlier: TableCatalog) async throws(LeibrixError) {
        let (catalog, standard): (TableCatalog, String) = (context.tableCatalog, context.server.collations.ofTables)
        let hasLocale: Bool = standard != CollationName.bytes
        // A column of type name has one without a clause.
        let mayHaveName: Bool = statement.tokens.contains { statement.isWord($0, "name") }
        if statement.mayCollate || mayHaveName && catalog.tables.contains(where: \.hasColumnCollations) {
            context.server.collations.expectInColumns()
        }
        guard hasLocale || context.server.collations.mayBeInColumns else { return }
        let collated: [TableDefinition] = catalog.tables.filter { hasLocale || $0.hasColumnCollations }
        for table in collated where table != earlier.table(table.id) {
            try table.checkCollations(standard: standard)
            try await context.run(
                table.locales.subtracting(earlier.table(table.id)?.locales ?? []).map(CollationName.probe))
        }
        for table in collated where table.partitioning != nil {
            var open: [TableID] = [table.id]
            while let parent = open.popLast() {
                if let own = catalog.partitioning(of: parent) { try table.checkCollations(of: own, standard: standard) }
                open += catalog.partitions(of: parent).map(\.id)
            }
        }
        try await EngineNames(context).announceCollations(after: earlier)
    }
}
