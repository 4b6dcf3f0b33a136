package import Base
internal import Catalog
internal import Collations
package import Columnar
package import SQLSyntax

extension QueryPlanner {
    /// A stream orders text by its bytes, so it must not run a query whose SELECT would order it by a collation.
    package func requireByteOrder(_ parsed: ParsedQuery, range: Range<Int>) async throws(LeibrixError) {
        guard context.mayCollate(parsed) else { return }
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

    /// The columns of a materialized view have the database's collation, so its query must give them no other order.
    package func requireDefaultOrder(_ parsed: ParsedQuery, range: Range<Int>) async throws(LeibrixError) {
        // The engine cannot plan a query of a stream's own kind.
        guard context.mayCollate(parsed), let plan = try? await enginePlan(parsed, [], range: range, tag: "SELECT")
        else { return }
        let standard: String = context.server.collations.ofTables
        for case (let place, let name?) in try await collations(of: plan, []).enumerated()
        where !name.isEmpty && !CollationName.ordersAlike(name, standard) {
            throw LeibrixError(
                .notSupported,
                "a materialized view cannot keep the collation of column \"\(plan.columns[place].name)\"",
                hint: "Select it with COLLATE \"\(standard == CollationName.bytes ? "C" : "default")\", and write its "
                    + "collation where the view is read.")
        }
    }

    /// The collation of each of a query's columns, for rows that leave the engine and return to it. An empty name is
    /// the default of the database's own tables, and nil stands for a column without text. All are nil where there are
    /// no collations.
    package func collations(of plan: EnginePlan, _ types: [DataType?]) async throws(LeibrixError) -> [String?] {
        let columns: [DataType.Field] = plan.description.columns
        guard context.mayCollate(plan.parsed), columns.contains(where: \.type.mayHoldText), plan.sourceNames.isEmpty
        else { return columns.map { _ in nil } }
        let report: EnginePlan = try await reading(plan.scope).enginePlan(
            plan.parsed, types, composed: plan.rewritten,
            prefix: "SELECT *, lbx_report_collations() FROM (" + plan.prefix, suffix: plan.suffix + "\n) AS query",
            tag: plan.tag)
        return zip(columns, report.description.columns).map { column, reported in
            column.type.mayHoldText ? String(reported.name.drop { $0 != ":" }.dropFirst()) : nil
        }
    }
}

extension StatementContext {
    var hasCollations: Bool { server.collations.current != nil || tableCatalog.hasCollations }

    /// Whether a text in the statement may have any collation, "C" included.
    package func mayCollate(_ parsed: ParsedQuery) -> Bool {
        server.collations.mayBeInColumns || parsed.text.mayCollate || hasCollations
    }

    /// The statement with the engine's names in its COLLATE clauses; nil if that changes nothing. Where all text has the
    /// order of its bytes, COLLATE "C" stays unless case matters, since it has no other effect.
    package func withEngineCollations(_ text: SQLText) -> String? {
        guard text.mayCollate, let sql = (server.collations.current ?? DatabaseCollations()).rewritten(text) else {
            return nil
        }
        return CollationName.isLocaleNamed(in: sql) || hasCollations || text.mayDependOnCase ? sql : nil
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
