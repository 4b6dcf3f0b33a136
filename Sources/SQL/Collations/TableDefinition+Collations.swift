// The collations of the columns of the server's own tables. The engine has those of each table as a macro, so they are
// drafted and published with a transaction's other definitions.
package import Base
package import Catalog
package import Columnar
package import SQLSyntax

extension TableCatalog {
    /// Whether a column or a stored query has a collation of its own.
    package var hasCollations: Bool {
        let texts: [String] = views.map(\.definition) + functions.map(\.macro)
        return tables.contains(where: \.hasLocales) || texts.contains(where: CollationName.isLocaleNamed)
    }

    /// The statements that bring the engine's macros from the state of `earlier` to this one's.
    package func collationMacros(after earlier: TableCatalog?) -> [String] {
        func macros(_ catalog: TableCatalog?) -> [String: String] {
            let pairs: [(String, String)] = (catalog?.tables ?? []).compactMap(\.collationMacro)
            return Dictionary(pairs) { $1 }
        }
        let (old, new): ([String: String], [String: String]) = (macros(earlier), macros(self))
        return old.keys.filter { new[$0] == nil }.map { "DROP MACRO \($0)" } + new.filter { old[$0] != $1 }.map(\.value)
    }
}

extension TableDefinition {
    package var hasColumnCollations: Bool { columns.contains { $0.collation != nil } }

    package var hasLocales: Bool {
        columns.contains { $0.collation != nil && $0.engineCollation != CollationName.bytes }
    }

    /// The collations that must be installed.
    package var locales: Set<String> { Set(columns.compactMap(\.engineCollation)).subtracting([CollationName.bytes]) }

    fileprivate var collationMacro: (name: String, statement: String)? {
        let records: [[String]] = columns.compactMap { column in
            column.engineCollation.map { [schema, name, column.name, $0] }
        }
        if records.isEmpty { return nil }
        // The names of macros ignore case.
        let macro: String = "lbx_collations_" + Value.hexadecimal(Array("\(schema)\u{1F}\(name)".utf8))
        return (macro, DatabaseCollations.macro(macro, standard: "", records))
    }

    /// Throws for a collation that is unknown, and for a stored expression that would not follow its column's.
    package func checkCollations(standard: String) throws(LeibrixError) {
        for column in columns {
            guard let written = column.collation else { continue }
            guard let name = column.engineCollation else { throw CollationName.unknown(written) }
            guard
                [CollationName.bytes, CollationName.unicodeBytes].contains(name)
                    || [.varchar, .list(.varchar)].contains(column.type)
            else {
                throw LeibrixError(
                    .notSupported, "collations are not supported by type \(column.type)",
                    hint: "Leave COLLATE out of column \"\(column.name)\".", sqlState: "42804")
            }
        }
        guard standard != CollationName.bytes || hasLocales else { return }
        var stored: [String] = checks.map(\.sql) + columns.compactMap(\.generatedSQL) + derived.map(\.sql)
        stored += triggers.compactMap(\.condition) + (partitioning?.expressions.map(\.sql) ?? [])
        for policy in rowSecurity.policies.values where policy.command != .select && policy.command != .delete {
            stored += [(policy.check ?? policy.using)?.text].compactMap(\.self)
        }
        for sql in stored { try checkCollations(of: sql, standard: standard) }
    }

    /// New rows are checked as values, which have the database's collation and not their column's.
    package func checkCollations(of expression: String, standard: String) throws(LeibrixError) {
        let text: SQLText = try SQLText(expression)
        let others: [String] = columns.filter { $0.engineCollation ?? standard != standard }.map(\.name)
        let names: Set<String> = Set(text.tokens.compactMap { text.name($0) })
        guard !names.isDisjoint(with: others) || names.contains("collate") && standard != CollationName.bytes,
            text.mayOrderText(plain: namesWithoutText)
        else { return }
        throw LeibrixError(
            .notSupported, "an expression that is stored with a table can order text only by the database's collation",
            detail: "It is: \(expression)", hint: "Leave COLLATE out, or compute the expression in a query.")
    }

    /// A stored expression over new rows. Their values must not bring the collation of wherever they came from.
    package func withOwnCollation(_ sql: String) -> String {
        guard columns.contains(where: \.type.mayHoldText),
            (try? SQLText(sql))?.mayOrderText(plain: namesWithoutText) == true
        else { return sql }
        return "((\(sql)\n) COLLATE \(sqlIdentifier(CollationName.clausePrefix + CollationName.ofTables)))"
    }

    /// Bounds are compared by their bytes.
    package func checkCollations(of partitioning: Partitioning, standard: String) throws(LeibrixError) {
        let keys: [Partitioning.Key] = partitioning.keys(of: self, quoted: sqlIdentifier)
        let collated: [String] = columns.filter { $0.engineCollation ?? standard != CollationName.bytes }
            .map { sqlIdentifier($0.name) }
        let isCollated: Bool = keys.contains {
            $0.type.mayHoldText && (standard != CollationName.bytes || collated.contains($0.sql))
        }
        guard partitioning.strategy == .range, isCollated else { return }
        throw LeibrixError(
            .notSupported, "text that has a collation cannot be partitioned by RANGE",
            hint: "Partition by LIST or HASH.")
    }

    /// Whether SQL over its rows, or an expression that is stored with it, may change or ignore case by other rules
    /// than Unicode's mapping. `standard` is the collation of the columns that name none.
    package func mayNeedOwnCase(in text: SQLText, standard: String) -> Bool {
        let own: [String] = columns.compactMap(\.engineCollation)
        guard own.contains(CollationName.bytes) || (own + [standard]).contains(where: CollationName.hasOwnCase)
        else { return false }
        let stored: [String] = checks.map(\.sql) + columns.compactMap(\.generatedSQL) + derived.map(\.sql)
        return text.mayDependOnCase || stored.contains { (try? SQLText($0))?.mayDependOnCase != false }
    }

    package var namesWithoutText: Set<String> { Set(columns.filter { !$0.type.mayHoldText }.map(\.name)) }
}

extension TableColumn {
    package var engineCollation: String? { collation.flatMap(CollationName.ofClause) }
}

extension DataType {
    package var mayHoldText: Bool {
        switch base {
        case .varchar, .structure: self != .numeric
        case .list(let element): element.mayHoldText
        default: false
        }
    }
}

extension SQLText {
    /// Whether it has a COLLATE clause, perhaps inside a string such as a function's body, or orders by bytes.
    package var mayCollate: Bool {
        tokens.contains { isWord($0, "collate") || byteOrderDirection($0) != nil }
            || tokens.indices.contains(where: isNameConstant)
            || !tokens.isEmpty && isWord(tokens[0], "create")
                && tokens.contains { $0.isString && string($0).lowercased().contains("collate") }
    }
}
