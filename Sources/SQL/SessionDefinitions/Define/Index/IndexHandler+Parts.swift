// Indexes over expressions, and partial ones. What they need of a row is stored with it, as a generated column is: behind the table's
// columns, where no statement sees it (`TableDefinition.derived`). So keys are found, checked, logged and restored as those of columns are,
// whatever the expression, and a change costs its evaluation once.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension IndexHandler {
    /// An index's key as it is defined, with the values that must be stored for it added to the table.
    func indexKey(_ key: CreateIndex.Key, of table: inout TableDefinition, _ parsed: ParsedQuery) async throws(LeibrixError) -> IndexDefinition.Key {
        if let column = key.column {
            let number = try TableBuilder.attributes([column], of: table)[0]
            return .init(.column(number), isDescending: key.isDescending, nullsFirst: key.nullsFirst)
        }
        guard let range = key.expression else { throw LeibrixError(.internal, "an index's key is neither column nor expression") }
        // A column in brackets is the column.
        let tokens = parsed.text.tokens(in: range)
        if tokens.count == 1, let name = tokens.first.flatMap({ parsed.text.name($0) }), let place = table.position(ofColumn: name) {
            return .init(.column(table.columns[place].attributeNumber), isDescending: key.isDescending, nullsFirst: key.nullsFirst)
        }
        let type = try await derivedType(range, "(", ")", of: table, "index expression", parsed)
        try add(parsed.text.string(range), type, to: &table)
        return .init(.expression(parsed.text.string(range)), isDescending: key.isDescending, nullsFirst: key.nullsFirst)
    }

    /// The same for a GIN index.
    func termsKey(_ key: CreateIndex.Key, of table: inout TableDefinition, _ parsed: ParsedQuery) async throws(LeibrixError) -> IndexDefinition.Key {
        var checked = table
        let value =
            switch try await indexKey(key, of: &checked, parsed).part {
            case .column(let number): sqlIdentifier(table.columnNames([number])[0])
            case .expression(let sql): sql
            }
        let sql = IndexDefinition.terms(of: value)
        // The engine refuses a type without terms.
        let type = try await context.planner.enginePlan(try context.server.parsed.parse("SELECT \(sql), \(value)" + ExpressionChecks.emptyRow(table)), [], tag: "SELECT")
            .description.columns[1].type
        switch (type == .varchar || type == .citext, key.operatorClass == "gin_trgm_ops") {
        case (true, false):
            throw LeibrixError(
                .undefinedObject, "data type \(type.postgresName) has no default operator class for access method \"gin\"", hint: "Name gin_trgm_ops, which helps LIKE.")
        case (false, true):
            throw LeibrixError(.typeMismatch, "operator class \"gin_trgm_ops\" does not accept data type \(type.postgresName)", hint: "Leave it out, or cast to text.")
        default: break
        }
        try add(sql, .blob, to: &table)
        return .init(.expression(sql))
    }

    /// The WHERE of a partial index.
    func indexCondition(_ range: Range<Int>, of table: inout TableDefinition, _ parsed: ParsedQuery) async throws(LeibrixError) -> String {
        _ = try await derivedType(range, "CAST((", ") AS BOOLEAN)", of: table, "index predicate", parsed)
        try add(parsed.text.string(range), .boolean, to: &table)
        return parsed.text.string(range)
    }

    private func add(_ sql: String, _ type: DataType, to table: inout TableDefinition) throws(LeibrixError) {
        if table.derived.contains(where: { $0.sql == sql && $0.type == type }) { return }
        table.derived.append(DerivedColumn(id: try context.requireTables().makeID(), sql: sql, type: type))
    }

    func derivedType(
        _ range: Range<Int>, _ opens: String, _ closes: String, of table: TableDefinition, _ what: String, _ parsed: ParsedQuery
    ) async throws(LeibrixError) -> DataType {
        let text = parsed.text
        if let word = text.tokens(in: range).first(where: { text.isWord($0, "select") }) {
            throw LeibrixError(.notSupported, "cannot use subquery in \(what)", hint: "Index a column.", position: text.position(word), sqlState: "0A000")
        }
        let plan = try await ExpressionChecks(context).rowExpression(range, opens, closes, table, parsed)
        try await requireImmutable(range, table, what, parsed)
        guard let type = plan.description.columns.first?.type else { throw LeibrixError(.internal, "an expression has no type") }
        return type.stored
    }

    /// A key must be the same whenever and for whomever it is computed. Timestamps with a zone are looked at where there is a `table`.
    func requireImmutable(_ range: Range<Int>, _ table: TableDefinition?, _ what: String, _ parsed: ParsedQuery) async throws(LeibrixError) {
        let text = parsed.text
        func mutable(_ token: Token) -> LeibrixError {
            LeibrixError(
                .syntax, "functions in \(what) must be marked IMMUTABLE", detail: "\"\(text.string(token))\" depends on the time or on the session.",
                hint: "Compare a timestamptz with another or with a constant that has an offset, "
                    + "or bring it to a zone: AT TIME ZONE 'UTC'.",
                position: text.position(token),
                sqlState: "42P17")
        }
        let tokens = Array(text.tokens(in: range))
        let zoned: [String] = table?.columns.filter { $0.type.base == .timestampTZ }.map(\.name) ?? []
        let instants: InstantUses = InstantUses(in: text.string(range), origin: range.lowerBound, columns: Set(zoned))
        var functions: [String: Token] = [:]
        for (place, token) in tokens.enumerated() {
            let next = place + 1 < tokens.count ? tokens[place + 1] : nil
            if token.isName, next?.kind == .leftParen, let name = text.name(token) { functions[name] = token }
            if ["current_timestamp", "current_date", "current_time", "localtime", "localtimestamp", "current_user", "session_user", "user"]
                .contains(where: { text.isWord(token, $0) }), next?.kind != .dot
            {
                throw mutable(token)
            }
            guard let table, let column = text.name(token).flatMap({ table.position(ofColumn: $0) }), table.columns[column].type.base == .timestampTZ else { continue }
            guard let next, text.isWord(next, "is") || text.isWord(next, "at") else {
                let isQualified: Bool = place > 1 && tokens[place - 1].kind == .dot
                if instants.positions.contains(tokens[isQualified ? place - 2 : place].start) { continue }
                throw mutable(token)
            }
        }
        guard !functions.isEmpty else { return }
        let names = functions.keys.sorted().map(sqlString).joined(separator: ", ")
        let sql = "SELECT function_name FROM duckdb_functions() WHERE function_name IN (\(names)) AND stability IN ('VOLATILE', 'CONSISTENT_WITHIN_QUERY')"
        let plan = try await context.planner.enginePlan(try context.server.parsed.parse(sql), [], tag: "SELECT")
        for batch in try await context.rows(of: plan) where batch.rowCount > 0 {
            if case .string(let name) = batch.value(row: 0, column: 0), let token = functions[name] { throw mutable(token) }
        }
    }

    /// Adds an index whose values the rows do not hold yet: they are computed, and the rows written anew.
    func createDerivedIndex(
        _ index: IndexDefinition, _ table: TableDefinition, from original: TableDefinition, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) {
        var altered = table
        altered.indexes.append(index)
        altered.dropUnwanted()
        var alteration = Alteration(builder: try await CreateTableHandler(context).builder(of: altered, [], parsed), original: original)
        alteration.derives = true
        let ready = alteration
        try await context.defining(control) { (tables) async throws(LeibrixError) in try await AlterTableHandler(context).carryOut(ready, parsed, tables, control) }
    }
}

extension TableDefinition {
    /// Where each stored value of a table of another shape comes from in this one's rows.
    func sources(for table: TableDefinition) -> [TableTransaction.ColumnSource] {
        let columns = table.columns.map { TableTransaction.ColumnSource.column(position(ofAttribute: $0.attributeNumber) ?? 0) }
        return columns
            + table.derived.map { wanted in
                derived.firstIndex { $0.id == wanted.id }.map { .column(self.columns.count + $0) } ?? .value(.null)
            }
    }
}

extension IndexHandler {
    /// After columns have other types, what is derived from them may have, too.
    func retype(_ alteration: inout Alteration, _ parsed: ParsedQuery) async throws(LeibrixError) {
        let table = alteration.table
        guard !table.derived.isEmpty, zip(table.columns, alteration.original.columns).contains(where: { $0.type != $1.type }) else { return }
        for (place, derived) in table.derived.enumerated() where derived.type != .boolean {
            let plan = try await context.planner.enginePlan(
                try context.server.parsed.parse("SELECT (\(derived.sql))" + ExpressionChecks.emptyRow(table)), [], tag: "SELECT")
            if let type = plan.description.columns.first?.type { alteration.table.derived[place].type = type.stored }
        }
    }
}

extension TableDefinition {
    /// Leaves out what no index needs any more.
    mutating func dropUnwanted() {
        let table = self
        derived.removeAll { !table.isWanted($0) }
    }
}
