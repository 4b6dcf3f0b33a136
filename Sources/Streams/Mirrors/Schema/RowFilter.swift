internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import SQLPlanning

/// A mirror's WHERE clause. It is evaluated here: a filter in a publication would make the source refuse updates.
final class RowFilter {
    private static let clocks = ["now", "transaction_timestamp", "current_timestamp", "localtimestamp", "current_date"]

    private let program: ScalarProgram
    private var frame = ScalarFrame()

    /// nil without a condition. Rows have the values of `columns`. Throws `incompatibleSchema`.
    init?(_ condition: String?, columns: [SourceTable.Column]) throws(LeibrixError) {
        guard let condition else { return nil }
        let scope = ScalarScope(columns: columns.map { ScalarScope.Column($0.name, $0.type.mirroredText) })
        guard condition.utf8.count <= MirrorLimits.filterBytesMax, let expression = Expression(stored: condition),
            !expression.contains(where: { Self.readsClock($0, scope) }),
            let program = ScalarProgram.bind(expression, in: scope), program.type == .boolean
        else {
            throw LeibrixError(
                .incompatibleSchema, "the WHERE clause is no condition that a mirror can evaluate on its columns",
                hint:
                    "Use mirrored columns, constants, comparisons, IN, LIKE, CASE and simple functions, in up to 16 KB; "
                    + "no subquery or now().")
        }
        let enums = Set(columns.filter { $0.labels != nil }.map { $0.name.lowercased() })
        guard !expression.contains(where: { Self.orders($0, by: enums) }) else {
            throw LeibrixError(
                .incompatibleSchema, "the WHERE clause compares an enum by its order", hint: "List the labels with IN.")
        }
        if let generated = program.columns.map({ columns[$0] }).first(where: { $0.generation != nil }) {
            throw LeibrixError(
                .incompatibleSchema, "the WHERE clause reads the generated column \"\(generated.name)\"",
                hint: "Write its expression there instead.")
        }
        self.program = program
    }

    /// The names of the columns that a condition reads. Throws where it does not fit the table.
    static func columnNames(_ condition: String?, of table: SourceTable) throws(LeibrixError) -> [String] {
        let columns = table.mirroredColumns
        return try RowFilter(condition, columns: columns)?.columns.map { columns[$0].name } ?? []
    }

    /// The filter sees labels as text.
    private static func orders(_ expression: Expression, by columns: Set<String>) -> Bool {
        let operands: [Expression] =
            switch expression.kind {
            case .comparison(let comparison, let left, let right):
                [.less, .lessOrEqual, .greater, .greaterOrEqual].contains(comparison) ? [left, right] : []
            case .between(let value, let lower, let upper): [value, lower, upper]
            default: []
            }
        return operands.contains { operand in
            if case .column(let path) = operand.kind { columns.contains(path.last?.lowercased() ?? "") } else { false }
        }
    }

    private static func readsClock(_ expression: Expression, _ scope: ScalarScope) -> Bool {
        switch expression.kind {
        case .call(let call): clocks.contains(call.name.lowercased())
        case .column(let path): scope.column(path) == nil
        default: false
        }
    }

    /// The places of the columns that it reads.
    var columns: [Int] { program.columns }

    func admits(_ row: [Value]) throws(LeibrixError) -> Bool {
        do throws(LeibrixError) {
            return try program.evaluate(ScalarArrayRow(row.map { Scalar($0) }), ScalarContext(), &frame).isTrue
        } catch {
            throw LeibrixError(.incompatibleSchema, "the WHERE clause fails for a row: \(error.message)")
        }
    }
}

extension RowFilter {
    /// For a new mirror. The filter compares texts by their bytes, so it must not be asked what the source would answer
    /// otherwise.
    static func requireComparableBytes(_ condition: String?, columns: [SourceTable.Column]) throws(LeibrixError) {
        guard let expression = condition.flatMap({ Expression(stored: $0) }) else { return }
        func refuse(_ column: SourceTable.Column, _ what: String, hint: String) -> LeibrixError {
            LeibrixError(.incompatibleSchema, "the WHERE clause \(what) \"\(column.name)\" by its bytes", hint: hint)
        }
        for column in columns where column.type.mirroredText == .varchar && !column.isEnum {
            let name: String = column.name.lowercased()
            if !column.hasByteOrder, expression.contains(where: { orders($0, by: [name]) }) {
                throw refuse(column, "would order", hint: "Use =, IN or LIKE, or cast it to text to order its bytes.")
            }
            let isPadded: Bool = column.paddedLength != nil && expression.contains(where: maySeeBlanks)
            if isPadded || !column.hasByteEquality, readsBare(name, in: expression) {
                throw refuse(column, "would compare", hint: "Cast it to text, or compare lower() of it.")
            }
        }
    }

    private static func maySeeBlanks(_ expression: Expression) -> Bool {
        switch expression.kind {
        case .constant(.string(let text), _): text.hasSuffix(" ")
        case .call(let call): call.name.contains("~") || call.name.lowercased().contains("like")
        default: false
        }
    }

    /// Whether it reads the column otherwise than as a plain text, or to test for NULL.
    private static func readsBare(_ name: String, in expression: Expression) -> Bool {
        switch expression.kind {
        case .column(let path): path.last?.lowercased() == name
        case .isNull(let operand), .isNotNull(let operand), .cast(let operand, _, _):
            operand.children.contains { readsBare(name, in: $0) }
        case .call(let call) where ["lower", "upper"].contains(call.name.lowercased()): false
        default: expression.children.contains { readsBare(name, in: $0) }
        }
    }
}

extension SourceTable.Column {
    /// PostgreSQL's C and POSIX.
    fileprivate var hasByteOrder: Bool { collation == "950" || collation == "951" }

    /// A collation that a user has created may be nondeterministic.
    fileprivate var hasByteEquality: Bool {
        type == .varchar && collation.flatMap { UInt32($0) } ?? 0 < 16_384
    }
}
