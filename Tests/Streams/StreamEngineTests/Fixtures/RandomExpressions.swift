internal import Base
internal import Columnar
internal import Platform

@testable internal import StreamEngine

/// Seeded expressions, and chunks to evaluate them on.
struct RandomExpressions {
    static let types: [DataType] = [.bigInt, .bigInt, .double, .double, .boolean, .boolean]
    private static let edgeInts: [Int64] = [
        0, -1, 1, .min, .max, .min + 1, 1 << 31, -1 << 31, 1 << 31 - 1, 1 << 32, 3_037_000_499, 3_037_000_500,
        1 << 50 - 1, -1 << 50, 1 << 53 + 1, 1 << 62,
    ]
    private static let edgeDoubles: [Double] = [0, -0.0, .nan, .infinity, -.infinity, 1e308, 0x1p-1074, -1e-300, 0.5]

    var random: SeededGenerator

    mutating func below(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
    mutating func pick<T>(_ items: [T]) -> T { items[below(items.count)] }

    /// `edges` is the percentage of extreme values.
    private mutating func value(_ type: DataType, edges: Int) -> Value {
        let isEdge: Bool = below(100) < edges
        if type == .boolean { return .boolean(below(2) == 0) }
        if type == .double { return .double(isEdge ? pick(Self.edgeDoubles) : Double(below(200) - 20) / 7) }
        guard isEdge else { return .integer(Int64(below(41) - 20)) }
        return .integer(below(2) == 0 ? pick(Self.edgeInts) : Int64(bitPattern: random.next()) >> below(48))
    }

    mutating func chunk(rows: Int, _ arena: Arena) -> Chunk {
        let columns: Lane<Vector> = arena.lane(Vector.self, count: Self.types.count)
        let (edges, hasNulls): (Int, Bool) = (pick([0, 10, 60]), below(2) == 0)
        for (index, type) in Self.types.enumerated() {
            columns[index] = arena.vector(type.laneKind ?? .int, count: rows)
            columns[index].hasNulls = hasNulls && below(3) > 0
            for row in 0..<rows {
                Constants.store(value(type, edges: edges), type, columns[index], row, text: .empty)
                columns[index].nulls[row] = below(4) == 0 ? 1 : 0
            }
        }
        return Chunk(count: rows, columns: columns)
    }

    mutating func scalar(_ type: DataType, depth: Int) -> Scalar {
        if depth == 0 || below(8) == 0 {
            if below(4) > 0 { return .column(pick(Self.types.indices.filter { Self.types[$0] == type }), type) }
            return below(10) == 0 ? .null(type) : .constant(value(type, edges: 25), type)
        }
        func part(_ type: DataType) -> Scalar { scalar(type, depth: depth - 1) }
        func call(_ functions: [ScalarFunction], _ count: Int, of operand: DataType) -> Scalar {
            .call(pick(functions), (0..<count).map { _ in part(operand) }, type)
        }
        // sign() and TRY_CAST are interpreted, and so split a program into several kernels.
        switch (type, below(8)) {
        case (_, 0): return .choose([.init(part(.boolean), part(type))], otherwise: part(type), type)
        case (.bigInt, 1): return call([.negate, .absolute, .sign], 1, of: type)
        case (.bigInt, 2):
            return .cast(.cast(part(pick([.bigInt, .boolean])), .integer, isTry: below(3) == 0), type, isTry: false)
        case (.bigInt, 3): return call([.bitAnd, .bitOr, .bitXor, .divisor], 2, of: type)
        case (.bigInt, _): return call([.add, .subtract, .multiply, .integerDivide, .modulo], 2, of: type)
        case (.double, 1...2):
            return call([.negate, .absolute, .floor, .ceil, .truncate, .squareRoot, .sign], 1, of: type)
        case (.double, 3): return .cast(part(.bigInt), type, isTry: false)
        case (.double, _):
            let checked: [ScalarFunction] = [.quotient, .checkedAdd, .checkedSubtract, .checkedMultiply]
            return call([.add, .subtract, .multiply, .divide] + checked, 2, of: type)
        case (_, 1): return call([.not, .isNull, .isNotNull], 1, of: type)
        case (_, 2...3): return call([.and, .or], 2, of: type)
        case (_, 4...5): return call([.equal, .notEqual, .isDistinct, .isNotDistinct], 2, of: pick(Self.types))
        default: return call([.less, .lessOrEqual, .greater, .greaterOrEqual], 2, of: pick(Self.types))
        }
    }
}
