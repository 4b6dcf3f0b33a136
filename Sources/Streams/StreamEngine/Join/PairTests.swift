/// The rest of a join's condition, evaluated for many pairs of rows in one call. A condition that the function library
/// evaluates costs a query for each call, however few pairs it has.
final class PairTests {
    /// Where the caller writes the next pair, at row `staged`.
    let pairs: RowBuffer
    private(set) var staged = 0
    private let program: Program
    /// Whether each pair matches, in the order they were added. Complete after `evaluate`.
    private(set) var matches: [Bool] = []

    init(_ condition: Scalar, left: PlanNode, right: PlanNode) {
        pairs = RowBuffer(left.kinds + right.kinds)
        program = ProgramCompiler.compile([condition], inputTypes: left.types + right.types)
        matches.reserveCapacity(2 * StreamLimits.chunkRowsMax)
    }

    var count: Int { matches.count + staged }

    func reset() { matches.removeAll(keepingCapacity: true) }

    func addStaged(_ counts: OperatorCounts) {
        staged += 1
        if staged == StreamLimits.chunkRowsMax { evaluate(counts) }
    }

    func evaluate(_ counts: OperatorCounts) {
        if staged == 0 { return }
        program.run(pairs.chunk(staged, mark: .min))
        let result = program.result(0)
        for row in 0..<staged {
            let hasFailed = program.failed && program.errors[row] != 0
            if hasFailed { counts.failPair(9_000 + UInt16(program.errors[row])) }
            matches.append(!hasFailed && !result.isNull(row) && result.bools[row] != 0)
        }
        staged = 0
    }
}
