package import Catalog

extension TableDefinition {
    /// Where the sequences are that its defaults name without a schema, whoever writes to it.
    var sequencePath: [String] { [schema, "public"] }

    /// Checks, generated columns, and what indexes are over.
    package mutating func rewriteRowExpressions(_ rewrite: (String) -> String) {
        for place in columns.indices { columns[place].generatedSQL = columns[place].generatedSQL.map(rewrite) }
        for place in checks.indices { checks[place].sql = rewrite(checks[place].sql) }
        for place in triggers.indices { triggers[place].condition = triggers[place].condition.map(rewrite) }
        partitioning?.rewrite(rewrite)
        renameDerived(rewrite)
    }

    package mutating func spellSequences(_ catalog: TableCatalog, _ spelling: (SequenceDefinition) -> String?) {
        for place in columns.indices {
            guard let sql = columns[place].defaultSQL, sql.utf8.contains(UInt8(ascii: "(")) else { continue }
            columns[place].defaultSQL = StoredExpression.spellingSequences(sql, catalog, sequencePath, spelling)
        }
    }
}

extension Partitioning {
    package mutating func rewrite(_ rewrite: (String) -> String) {
        for place in expressions.indices { expressions[place].sql = rewrite(expressions[place].sql) }
    }
}

extension TableDefinition {
    /// Gives the expressions of indexes another text that means the same.
    mutating func renameDerived(_ renamed: (String) -> String) {
        for place in derived.indices { derived[place].sql = renamed(derived[place].sql) }
        for place in indexes.indices {
            indexes[place].condition = indexes[place].condition.map(renamed)
            for key in indexes[place].keys.indices {
                if case .expression(let sql) = indexes[place].keys[key].part {
                    indexes[place].keys[key].part = .expression(renamed(sql))
                }
            }
        }
    }
}
