// An index nested loop over two tables. The outer row's columns become further parameters of a lookup in the inner one:
//
//   SELECT c.name FROM orders o JOIN customers c ON c.id = o.customer WHERE o.id = $1
//
//   outer   SELECT o.customer FROM orders o WHERE o.id = $1
//   inner   SELECT c.name FROM customers c WHERE c.id = $2      once for each outer row
internal import Base
internal import Catalog
internal import Columnar

/// An inner join of two tables, without grouping, order or limit.
package struct JoinQuery: Sendable {
    package var tables: [(name: TableName, alias: String?)]
    /// Those of ON and of WHERE.
    var conditions: [Expression]
    var list: [Expression]

    package init(tables: [(name: TableName, alias: String?)], conditions: [Expression], list: [Expression]) {
        (self.tables, self.conditions, self.list) = (tables, conditions, list)
    }
}

/// The outer side of a join. The plan's own source is the inner side, a lookup by a unique key.
public final class PointJoin: Sendable {
    public let outer: PointSource
    /// The outer columns that the inner side reads. Column n is parameter `firstParameter + n`, counted from 0.
    public let columns: [Int]
    public let firstParameter: Int
    /// The argument of `count(DISTINCT …)`.
    public let distinct: ScalarProgram?

    init(outer: PointSource, columns: [Int], firstParameter: Int, distinct: ScalarProgram?) {
        (self.outer, self.columns, self.firstParameter, self.distinct) = (outer, columns, firstParameter, distinct)
    }
}

extension PointPlanner {
    private typealias JoinSide = (table: TableDefinition, scope: ScalarScope)

    /// nil unless an index limits the rows of one table, and each of them gives a unique key of the other.
    package func join(_ query: JoinQuery) -> PointPlan? {
        let sides = query.tables.compactMap { name, alias in table(name).map { ($0, scope($0, name, alias: alias)) } }
        guard sides.count == 2, query.tables.count == 2, !query.list.contains(where: \.isStar) else { return nil }
        var conjuncts: [Expression] = []
        for condition in query.conditions { Self.flatten(condition, &conjuncts) }
        // Scopes ignore case, so two names that differ in nothing else would be confused.
        let paths = (conjuncts + query.list).flatMap(\.columnPaths)
        guard paths.allSatisfy({ path in sides.count { $0.1.column(path) != nil } == 1 }) else { return nil }
        let plans = [(0, 1), (1, 0)].compactMap { join(sides[$0], sides[$1], conjuncts, query.list) }
        let byKeys = plans.first { if case .keys? = $0.join?.outer.access { true } else { false } }
        return (byKeys ?? plans.first).map { .select($0) }
    }

    private func join(
        _ outer: JoinSide, _ inner: JoinSide, _ conjuncts: [Expression], _ list: [Expression]
    ) -> PointSelect? {
        let isOuter = { (conjunct: Expression) in conjunct.columnPaths.allSatisfy { outer.scope.column($0) != nil } }
        let joining = conjuncts.filter { !isOuter($0) }
        guard let first = source(outer, conjuncts.filter(isOuter)), isBounded(first) else { return nil }
        let columns = Set((joining + list).flatMap(\.columnPaths).compactMap(outer.scope.column)).sorted()
        // Beside a character(n) a text's trailing blanks would not count.
        let hasPadding = (outer.table.columns + inner.table.columns).contains(where: \.isPadded)
        guard columns.allSatisfy({ outer.table.columns[$0].isPlainOperand(allowingText: !hasPadding) }) else {
            return nil
        }
        var planner = self
        planner.parameterTypes += outer.table.columns.map(\.type)
        planner.outerRow = ScalarScope.OuterRow(outer.scope, firstParameter: parameterTypes.count)
        var scope = inner.scope
        (scope.parameterTypes, scope.outerRow) = (planner.parameterTypes, planner.outerRow)
        guard let lookup = planner.source((inner.table, scope), joining), case .keys(let keys) = lookup.access,
            keys.list == nil
        else { return nil }
        let distinct = Self.distinctCount(list, scope)
        let isCount = distinct != nil || list.isRowCount
        let count = PointOutput(name: list[0].alias, type: .bigInt, source: .column(0))
        guard let outputs = isCount ? [count] : outputs(list, scope) else { return nil }
        let join = PointJoin(outer: first, columns: columns, firstParameter: parameterTypes.count, distinct: distinct)
        return PointSelect(source: lookup, outputs: outputs, order: [], isCount: isCount, join: join)
    }

    private func source(_ side: JoinSide, _ conjuncts: [Expression]) -> PointSource? {
        guard let (access, rest) = access(side.table, side.scope, conjuncts), let filter = filter(rest, side.scope)
        else { return nil }
        return PointSource(target: PointTable(side.table), access: access, filter: filter)
    }

    /// The argument where the list is one `count(DISTINCT integer)`.
    private static func distinctCount(_ list: [Expression], _ scope: ScalarScope) -> ScalarProgram? {
        guard list.count == 1, case .call(let call) = list[0].kind, call.name == "count", call.isDistinct,
            call.arguments.count == 1, let program = ScalarProgram.bind(call.arguments[0], in: scope)
        else { return nil }
        return [.smallInt, .integer, .bigInt].contains(program.type) ? program : nil
    }
}

extension Expression {
    fileprivate var columnPaths: [[String]] {
        if case .column(let path) = kind { [path] } else { children.flatMap(\.columnPaths) }
    }
}

extension TableColumn {
    fileprivate var isPadded: Bool { if case .fixedLength? = modifier { true } else { false } }

    /// Whether a parameter of its type means the same as the column.
    fileprivate func isPlainOperand(allowingText: Bool) -> Bool {
        switch type {
        case .boolean, .smallInt, .integer, .bigInt, .double, .decimal, .date, .timestamp, .timestampTZ, .uuid: true
        case .varchar: allowingText && collation == nil
        default: false
        }
    }
}
