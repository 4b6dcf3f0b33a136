// What is renamed gets its new name in every stored text, too.
internal import Base
internal import Catalog
internal import SessionCore
internal import TableEngine

extension TableTransaction {
    /// Of all tables, views and domains.
    func rewriteTexts(_ rewrite: (String) -> String) throws(LeibrixError) -> WriteOutcome {
        var outcome = try alterEach { table in
            for place in table.columns.indices { table.columns[place].defaultSQL = table.columns[place].defaultSQL.map(rewrite) }
            table.rewriteRowExpressions(rewrite)
        }
        for old in catalog.views where outcome == .done {
            var view = old
            (view.sql, view.definition) = (rewrite(old.sql), rewrite(old.definition))
            view.partition?.partitioning?.rewrite(rewrite)
            if view != old { outcome = try put(view) }
        }
        for var type in catalog.types where outcome == .done {
            guard var domain = type.domain else { continue }
            domain.defaultSQL = domain.defaultSQL.map(rewrite)
            for place in domain.checks.indices { domain.checks[place].sql = rewrite(domain.checks[place].sql) }
            if exchange(&type.domain, with: domain) != domain { outcome = try put(type) }
        }
        return outcome
    }

    /// Puts a sequence that may have another name or schema now. Defaults follow it, but for those of a table that is being altered anyway.
    func move(_ sequence: SequenceDefinition, besides altered: TableID? = nil) throws(LeibrixError) -> WriteOutcome {
        let before = catalog
        guard let old = before.sequence(sequence.id), (old.schema, old.name) != (sequence.schema, sequence.name) else { return try put(sequence) }
        let outcome = try alterEach { table in
            let name = sequence.spelled(in: table.schema)
            if table.id != altered { table.spellSequences(before) { $0.id == sequence.id ? name : nil } }
        }
        return outcome == .done ? try put(sequence) : outcome
    }

    private func alterEach(_ change: (inout TableDefinition) -> Void) throws(LeibrixError) -> WriteOutcome {
        for old in catalog.tables {
            var table = old
            change(&table)
            if table != old, case let outcome = try alterTable(table), outcome != .done { return outcome }
        }
        return .done
    }
}

extension StatementContext {
    /// Domains check values by macros, which are made of their texts.
    func rewriteTexts(_ control: StatementControl, _ rewrite: (String) -> String) async throws(LeibrixError) {
        let before = tableCatalog
        try await defining(control) { (tables) async throws(LeibrixError) in try tables.rewriteTexts(rewrite) }
        for type in tableCatalog.types where type != before.type(type.id) { try await EngineNames(self).announce(type, control) }
    }
}
