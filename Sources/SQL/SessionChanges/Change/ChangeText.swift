// The engine's texts for changes, put together from the client's expressions and the table's definition.
internal import Analyzer
package import Base
package import Catalog
internal import Collations
internal import Columnar
package import SQLSyntax
internal import SessionCore

/// Writes the queries of one change.
package struct ChangeText {
    package var table: TableDefinition
    package let target: ChangeTarget
    package let text: SQLText
    /// Of a partition: which rows of its table are meant.
    var narrowing: String?
    /// SQL for a default, its session references filled in.
    package let defaultSQL: (TableColumn) throws(LeibrixError) -> String
    /// Relations beside the table that RETURNING names, by their names in the statement. Behind the changed rows each is a column of structures.
    var others: [String] = []
    /// RETURNING names their columns without them.
    var opensOthers = false
    /// They stand in the place of RETURNING, which is computed once triggers have run.
    var carriesOthers = false
    var isOfView = false
    /// Whether values may have collations, so that rows which are not read from the table need those of its columns.
    var hasCollations: Bool = false

    package init(
        table: TableDefinition, target: ChangeTarget, text: SQLText, narrowing: String? = nil,
        defaultSQL: @escaping (TableColumn) throws(LeibrixError) -> String, others: [String] = [],
        opensOthers: Bool = false, carriesOthers: Bool = false, isOfView: Bool = false
    ) {
        (
            self.table, self.target, self.text, self.narrowing, self.defaultSQL, self.others, self.opensOthers,
            self.carriesOthers, self.isOfView
        ) = (table, target, text, narrowing, defaultSQL, others, opensOthers, carriesOthers, isOfView)
    }

    package static let rowID = "lbx_rowid"

    /// What tells a row: its id, or all of it where a view has none.
    var identity: String { isOfView ? wholeRow : "\(alias).rowid" }

    private var wholeRow: String { "struct_pack(\(table.columns.map { "\(quoted($0.name)) := \(alias).\(quoted($0.name))" }.joined(separator: ", ")))" }

    /// "schema"."table" AS "alias"; without an alias expressions may write the schema, too.
    var relation: String { "\(quoted(table.schema)).\(quoted(table.name))" + (target.alias == nil && target.name.last.name == table.name ? "" : " AS \(alias)") }
    var alias: String { quoted(target.reference.name) }

    func quoted(_ name: String) -> String { sqlIdentifier(name) }

    // MARK: Values

    /// CAST((value) AS type), or the column's default.
    package func value(_ value: ChangeValue, _ column: TableColumn) throws(LeibrixError) -> [TextPart] {
        switch value {
        case .defaultValue: return [.text(try defaultValue(column))]
        case .expression(let range):
            if let constant = constant(range, column) { return [.text(column.opensCast + constant + column.closesCast)] }
            return [.text(column.opensCast), .source(range), .text(column.closesCast)]
        }
    }

    func defaultValue(_ column: TableColumn) throws(LeibrixError) -> String {
        column.opensCast + (try defaultSQL(column)) + column.closesCast
    }

    /// A string constant that the engine would read otherwise than PostgreSQL: '{1,2}' of an array, '\x00' of bytes.
    private func constant(_ range: Range<Int>, _ column: TableColumn) -> String? {
        let tokens = text.tokens(in: range)
        guard tokens.count == 1, let token = tokens.first, let string = text.stringValue(token) else { return nil }
        switch column.type.base {
        case .interval: if case .fields(let fields)? = column.modifier { return "lbx_fitted_interval(\(sqlString(string)), \(fields.modifier))" } else { return nil }
        case .list: return ArrayText.sql(string)
        case .blob: return EngineWords.bytesConstant(string)
        default: return nil
        }
    }

    // MARK: Layers

    /// The row with generated columns computed over it, and behind it what indexes derive from it; the row id passes through.
    package func withGenerated(_ parts: [TextPart], hasRowID: Bool) throws(LeibrixError) -> [TextPart] {
        let row = collated(generated(parts, hasRowID: hasRowID))
        guard !table.derived.isEmpty else { return row }
        let list = table.derived.enumerated().map { place, column in "\(derived(column)) AS lbx_derived\(place)" }
        return [.text("SELECT *, \(list.joined(separator: ", ")) FROM (")] + row + [.text(") AS \(quoted(table.name))")]
    }

    /// The value of an index's expression over a row; of one that no index has any more, NULL.
    func derived(_ column: DerivedColumn) -> String {
        guard table.isWanted(column) else { return "CAST(NULL AS \(column.type))" }
        let value = "CAST((\(overRow(column.sql))) AS \(column.type))"
        return table.conditions(of: column).map {
            "CASE WHEN \($0.map { "(\(overRow($0)))" }.joined(separator: " OR ")) THEN \(value) END"
        } ?? value
    }

    private func generated(_ parts: [TextPart], hasRowID: Bool) -> [TextPart] {
        guard table.columns.contains(where: { $0.generatedSQL != nil }) else { return parts }
        var list = hasRowID ? [Self.rowID] : []
        for column in table.columns {
            let name = quoted(column.name)
            list.append(
                column.generatedSQL.map { "\(column.opensCast)\(overRow($0))\(column.closesCast) AS \(name)" } ?? name)
        }
        if hasRowID { list += others.map(quoted) }
        return [.text("SELECT \(list.joined(separator: ", ")) FROM (")] + collated(parts)
            + [.text(") AS \(quoted(table.name))")]
    }

    /// A query with all columns of the table, which get the table's collations in the place of their values' own.
    func collated(_ parts: [TextPart]) -> [TextPart] {
        let items: [String] = table.columns.filter { hasCollations && $0.type.mayHoldText }.map {
            "\(CollationName.column(quoted($0.name), of: $0.engineCollation ?? "")) AS \(quoted($0.name))"
        }
        if items.isEmpty { return parts }
        return [.text("SELECT * REPLACE (\(items.joined(separator: ", "))) FROM (")] + parts + [.text(") AS lbx_row")]
    }

    /// Rows of the table that are given as a parameter, as a relation.
    func tableRows(_ parameter: Int, _ type: DataType) -> [TextPart] {
        let rows: [TextPart] = Self.rows(parameter, type)
        return hasCollations ? [.text("(")] + collated([.text("SELECT * FROM ")] + rows) + [.text(")")] : rows
    }

    /// Behind the row, whether each CHECK holds: NULL is as good as true.
    func withChecks(_ parts: [TextPart]) throws(LeibrixError) -> [TextPart] {
        guard !table.checks.isEmpty else { return parts }
        var checks: [String] = []
        for (index, check) in table.checks.enumerated() {
            checks.append(
                "CAST((\(check.isOfPolicy ? table.withOwnCollation(check.sql) : overRow(check.sql))) AS BOOLEAN) AS lbx_check\(index)"
            )
        }
        return [.text("SELECT *, \(checks.joined(separator: ", ")) FROM (")] + parts + [.text(") AS \(quoted(table.name))")]
    }

    /// Behind that, what RETURNING names.
    func withReturning(_ parts: [TextPart], _ returning: Returning?) throws(LeibrixError) -> [TextPart] {
        guard let returning else { return parts }
        let list = others.map(quoted).joined(separator: ", ")
        let hidden = others.isEmpty ? "" : " EXCLUDE (\(list))"
        let opened = opensOthers ? others.enumerated().map { ", LATERAL (SELECT unnest(\(alias).\(quoted($1)), max_depth := 1)) AS lbx_other\($0)" }.joined() : ""
        return [.text("SELECT \(opensOthers ? alias + "." : "")*\(hidden), ")] + (carriesOthers ? [.text(list)] : try items(returning)) + [.text(" FROM (")] + parts
            + [.text(") AS \(alias)\(opened)")]
    }

    /// The items of RETURNING, for a select list over the changed rows.
    func items(_ returning: Returning) throws(LeibrixError) -> [TextPart] {
        var parts: [TextPart] = []
        for item in returning.items {
            if !parts.isEmpty { parts.append(.text(", ")) }
            switch item {
            case .all(let qualifier):
                if let qualifier, others.contains(qualifier.name) {
                    parts.append(.text(quoted(qualifier.name) + ".*"))
                    continue
                }
                try check(qualifier)
                let own = table.columns.map { "\(alias).\(quoted($0.name))" }
                parts.append(.text((own + (qualifier == nil ? others.map { quoted($0) + ".*" } : [])).joined(separator: ", ")))
            case .column(nil, let name, let alias) where name.name == target.reference.name && table.position(ofColumn: name.name) == nil:
                parts.append(.text(wholeRow + " AS " + quoted((alias ?? name).name)))
            case .column(let qualifier, let name, let alias):
                let prefix = qualifier.map { quoted($0.name) + "." } ?? ""
                let suffix = " AS " + quoted((alias ?? name).name)
                parts.append(.text(prefix + quoted(name.name) + suffix))
            case .expression(let range): parts.append(.source(range))
            }
        }
        return parts
    }

    private func check(_ qualifier: Identifier?) throws(LeibrixError) {
        guard let qualifier, qualifier.name != target.reference.name else { return }
        throw LeibrixError(
            .undefinedRelation, "missing FROM-clause entry for table \"\(qualifier.name)\"",
            hint: "RETURNING has the changed table's columns.", position: qualifier.position)
    }

    private func overRow(_ sql: String) -> String { table.withOwnCollation(rewritten(sql)) }

    /// An expression of the definition for the engine. It was checked when it was defined.
    func rewritten(_ sql: String) -> String { StoredExpression.engineText(sql, over: table) }
}
