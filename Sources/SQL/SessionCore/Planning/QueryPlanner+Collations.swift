package import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import SQLSyntax

extension QueryPlanner {
    /// A stream orders text by its bytes, so it must not run a query whose SELECT would order it by a collation.
    package func requireByteOrder(_ parsed: ParsedQuery, range: Range<Int>) async throws(LeibrixError) {
        guard let collations = context.server.dropIn.collations else { return }
        let written: String = "SELECT lbx_require_byte_order() FROM (\(parsed.text.string(range))\n) AS query"
        do throws(LeibrixError) {
            let sql: String = collations.rewritten(try SQLText(written)) ?? written
            _ = try await enginePlan(try context.server.parsed.parse(sql), [], tag: "SELECT")
        } catch {
            // The engine cannot plan a query of a stream's own kind, such as one with windows.
            guard error.sqlState == "42P21" else { return }
            throw LeibrixError(
                .streamNotSupported, "a stream cannot compute it, since \(error.message)", hint: error.hint)
        }
    }
}

extension StatementContext {
    /// The names of datasets' columns that are text in none of them.
    var namesWithoutText: Set<String> {
        let columns: [ColumnDefinition] = datasetDirectory.all.flatMap { $0.columns }
        let texts: [String] = columns.filter { $0.type.base == .varchar }.map { $0.name }
        return Set(columns.map { $0.name }).subtracting(texts)
    }
}
