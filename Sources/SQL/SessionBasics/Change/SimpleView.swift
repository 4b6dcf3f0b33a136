// A view that rows can be written through: SELECT values FROM one relation [WHERE condition]. Values that are columns of the relation can be assigned;
// the others can be read.
internal import Base
public import Catalog
internal import SQLSyntax

public struct SimpleView {
    package struct Column {
        package let name: String
        /// Its bytes in the view's text; nil for one of `*`.
        let value: Range<Int>?
        /// The relation's column that it is.
        package let source: String?
    }

    package let base: TableDefinition
    package let columns: [Column]
    private let text: SQLText
    /// What the view calls its relation.
    private let reference: String
    private let filter: Range<Int>?

    private static let clauses = [
        "join", "cross", "natural", "group", "order", "limit", "offset", "fetch", "union", "intersect", "except", "having", "window", "for", "tablesample", "over",
        "qualify",
    ]
    /// Functions that make many rows of one.
    private static let multiplying: Set<String> = [
        "unnest", "generate_series", "generate_subscripts", "regexp_matches", "regexp_split_to_table", "string_to_table", "jsonb_path_query", "json_each", "jsonb_each",
        "json_array_elements", "jsonb_array_elements", "json_array_elements_text", "jsonb_array_elements_text", "json_object_keys", "jsonb_object_keys",
    ]

    public init?(_ view: ViewDefinition, in catalog: TableCatalog) {
        guard view.partition == nil, !view.isMaterialized, let text = try? SQLText(catalog.qualified(view.definition, of: view)), let items = text.selectItems,
            let from = items.last?.endIndex
        else {
            return nil
        }
        let outer = text.outermost
        guard !outer.contains(where: { token in Self.clauses.contains { text.isWord(token, $0) } }) else { return nil }
        let end = outer[from...].firstIndex { text.isWord($0, "where") } ?? outer.endIndex
        let relation = outer[(from + 1)..<end].filter { !text.isWord($0, "only") && !text.isWord($0, "as") }
        guard relation.allSatisfy({ $0.isName || $0.kind == .dot }), let reference = relation.last.flatMap(text.name) else { return nil }
        let name = text.name(relation[relation.lastIndex { $0.kind == .dot }.map { $0 + 1 } ?? 0])
        let read = view.reads.compactMap(catalog.asTable).filter { $0.name == name }
        // Inside a subquery the relation's name may be another relation's.
        let isShadowed = text.columnMentions().contains { $0.subquery != nil && $0.relation == nil && $0.name == reference }
        guard read.count == 1, !isShadowed,
            let columns = Self.columns(items, view.columns.map(\.name), read[0], text)
        else { return nil }
        (base, self.columns, self.text, self.reference) = (read[0], columns, text, reference)
        filter = end + 1 < outer.endIndex ? outer[end + 1].start..<outer[outer.endIndex - 1].end : nil
    }

    private static func columns(_ items: [ArraySlice<Token>], _ names: [String], _ base: TableDefinition, _ text: SQLText) -> [Column]? {
        var columns: [Column] = []
        for var item in items {
            guard let last = item.last, let first = item.first, columns.count < names.count else { return nil }
            if text.isSymbol(last, "*") {
                // Columns that the relation got later stand behind these.
                let shown = zip(names[columns.count...], base.columns.prefix(max(names.count - items.count + 1, 0)))
                columns += shown.map { Column(name: $0, value: nil, source: $1.name) }
                continue
            }
            if item.count > 1, let before = item.dropLast().last, text.isWord(before, "as") {
                item = item.dropLast(2)
            } else if item.count > 1, text.name(last) == names[columns.count], let before = item.dropLast().last, ![.dot, .cast, .symbol].contains(before.kind),
                base.position(ofColumn: names[columns.count]) == nil || item.count == 2
            {
                item = item.dropLast()
            }
            let value = first.start..<(item.last ?? last).end
            let inner = Array(text.tokens(in: value))
            let own = inner.prefix { !text.isWord($0, "select") }
            let calls = zip(own, own.dropFirst()).filter { $1.kind == .leftParen }.compactMap { text.name($0.0) }
            guard !calls.contains(where: multiplying.contains) else { return nil }
            let source = text.columnMentions(in: value).first { $0.range == value }.flatMap { base.position(ofColumn: $0.name) }
            columns.append(Column(name: names[columns.count], value: value, source: source.map { base.columns[$0].name }))
        }
        // No aggregate stands beside a plain column.
        return columns.count == names.count && columns.contains { $0.source != nil } ? columns : nil
    }

    /// The names of the columns that can be assigned.
    public var assignable: [String] { columns.filter { $0.source != nil }.map(\.name) }

    /// A column's value where the relation is called `relation`.
    package func value(_ column: Column, of relation: String) -> String {
        column.source.map { "\(sqlIdentifier(relation)).\(sqlIdentifier($0))" } ?? column.value.map { "(\(expression($0, of: relation)))" } ?? "NULL"
    }

    package func condition(of relation: String) -> String? { filter.map { expression($0, of: relation) } }

    private func expression(_ range: Range<Int>, of relation: String) -> String {
        guard let part = try? SQLText(text.string(range)) else { return text.string(range) }
        var edits = TextEdits(part)
        // In a subquery the engine looks for a name there first, and then finds the relation's.
        for mention in part.columnMentions() where mention.relation.map({ $0 == reference }) ?? (mention.subquery == nil) && base.position(ofColumn: mention.name) != nil
        {
            edits.replace(mention.range, "\(sqlIdentifier(relation)).\(sqlIdentifier(mention.name))")
        }
        return edits.sql
    }
}
