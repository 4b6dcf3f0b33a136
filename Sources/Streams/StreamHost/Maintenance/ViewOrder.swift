// A stream keeps rows in no order, so the final ORDER BY of a materialized view moves to the query that reads them. A
// key that is none of the view's columns becomes one more column of the stream:
//
//   SELECT name FROM t ORDER BY price   ->   kept: SELECT name, price AS sort_key_1 FROM t
//                                            read: SELECT name FROM kept ORDER BY sort_key_1
internal import Base
internal import Columnar
internal import SQLPlanning

struct ViewOrder {
    /// The engine's text of a view selects from its query under this name.
    static let wrapperAlias = "lbx_view"

    /// What the stream keeps.
    private(set) var query: Query
    /// Columns of the stream, each with its direction as SQL.
    private(set) var keys: [(column: Int, direction: String)] = []

    init(_ wrapped: Query) throws(LeibrixError) {
        query = wrapped
        guard var outer = wrapped.select, case .subquery(var inner) = outer.from.kind else { return }
        let selectsByName = outer.from.columnAliases.isEmpty
        var list = selectsByName ? outer.list.map { Expression($0.kind) } : inner.firstList
        for key in inner.order {
            let column = Self.place(of: key.expression, in: list) ?? list.count
            let nulls = key.nulls == .first ? "FIRST" : "LAST"
            keys.append((column, "\(key.direction == .descending ? "DESC" : "ASC") NULLS \(nulls)"))
            guard column == list.count else { continue }
            guard var select = inner.select, !(list + [key.expression]).contains(where: Self.isStar) else {
                throw LeibrixError(.streamNotSupported, "this ORDER BY is not supported in a stream")
            }
            let name = "sort_key_\(keys.count)"
            list.append(Expression(key.expression.kind, alias: name))
            select.list.append(list[column])
            inner.body = .select(select)
            if selectsByName { outer.list.append(Expression(.column([name]))) }
        }
        if inner.hasBareOrder { inner.order = [] }
        outer.from.kind = .subquery(inner)
        query.body = .select(outer)
    }

    private static func isStar(_ item: Expression) -> Bool { if case .star = item.kind { true } else { false } }

    private static func place(of key: Expression, in list: [Expression]) -> Int? {
        if case .constant(.integer(let number), _) = key.kind { return Int(number) - 1 }
        if list.contains(where: isStar) { return nil }
        let named = list.firstIndex { item in
            guard case .column(let wanted) = key.kind, wanted.count == 1 else { return false }
            let own: String? = if case .column(let names) = item.kind { names.last } else { nil }
            return (item.alias ?? own)?.lowercased() == wanted[0].lowercased()
        }
        return named ?? list.firstIndex { isSame($0, key) }
    }

    /// Equal but for their places in the text.
    private static func isSame(_ a: Expression, _ b: Expression) -> Bool {
        guard case .call(let left) = a.kind, case .call(let right) = b.kind else { return a.kind == b.kind }
        return left.name == right.name && left.schema == right.schema && left.isPlain && right.isPlain
            && left.arguments.elementsEqual(right.arguments, by: isSame)
    }
}

extension Query {
    /// Whether it has an ORDER BY that does not decide which rows it has.
    var hasBareOrder: Bool { !order.isEmpty && limit == nil && (distinct == nil || distinct == .all) }

    /// The list that names its columns.
    fileprivate var firstList: [Expression] {
        if case .setOperation(let operation) = body { operation.left.firstList } else { select?.list ?? [] }
    }
}
