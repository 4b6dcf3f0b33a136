package import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import SQLSyntax

extension QueryPlanner {
    /// A stream orders text by its bytes, so it must not run a query whose SELECT would order it by a collation.
    package func requireByteOrder(_ parsed: ParsedQuery, range: Range<Int>) async throws(LeibrixError) {
        guard context.hasCollations || CollationName.isLocaleNamed(in: parsed.sql) else { return }
        let written: String = "SELECT lbx_require_byte_order() FROM (\(parsed.text.string(range))\n) AS query"
        do throws(LeibrixError) {
            let sql: String = context.withEngineCollations(try SQLText(written)) ?? written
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
    var hasCollations: Bool { server.collations.current != nil || tableCatalog.hasCollations }

    /// The statement with the engine's names in its COLLATE clauses; nil if that changes nothing. Where all text has the
    /// order of its bytes, COLLATE "C" stays, since it has no effect.
    func withEngineCollations(_ text: SQLText) -> String? {
        guard text.mayCollate, let sql = (server.collations.current ?? DatabaseCollations()).rewritten(text) else {
            return nil
        }
        return CollationName.isLocaleNamed(in: sql) || hasCollations ? sql : nil
    }

    /// Whether the instance that reads sources, which has no collations, could filter otherwise by it.
    func mayNeedCollation(_ sql: String) -> Bool {
        guard let collations = server.collations.current else { return CollationName.isLocaleNamed(in: sql) }
        guard let text = try? SQLText(sql) else { return true }
        return text.mayOrderText(plain: namesWithoutText) || collations.mayUseSpecialColumn(text)
    }

    /// The names of datasets' columns that are text in none of them.
    var namesWithoutText: Set<String> {
        let columns: [ColumnDefinition] = datasetDirectory.all.flatMap { $0.columns }
        let texts: [String] = columns.filter { $0.type.mayHoldText }.map { $0.name }
        return Set(columns.map { $0.name }).subtracting(texts)
    }
}
