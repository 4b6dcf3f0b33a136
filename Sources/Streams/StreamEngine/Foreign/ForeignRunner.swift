internal import Base
internal import Columnar

/// One foreign call of a program, and where its values lie.
final class ForeignRunner {
    private let expression: any ForeignExpression
    let places: [Int]
    private let rows: KeyBatch
    private let arguments: Lane<Vector>
    private let all: Lane<Int32>
    private let reader: ChunkReader
    /// The last answer: its texts are looked at until the next.
    private var held: [Batch] = []
    private let arena = Arena()

    init(_ call: ForeignCall, _ types: [DataType], _ places: [Int]) {
        expression = call.expression
        self.places = places
        rows = KeyBatch(types)
        arguments = arena.lane(Vector.self, count: types.count)
        all = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        for row in 0..<StreamLimits.chunkRowsMax { all[row] = Int32(row) }
        reader = ChunkReader([call.expression.type])
    }

    /// The values of the first `count` rows. Rows for which there is none are told to `fail`.
    func run(_ registers: Lane<Vector>, _ count: Int, _ fail: (Int) -> Void) -> Vector {
        for (index, place) in places.enumerated() { arguments[index] = registers[place] }
        held.removeAll(keepingCapacity: true)
        if let answer = try? expression.values(rows.fill(arguments, all, count)), answer.rowCount == count {
            held.append(answer)
            reader.read(answer, 0..<count)
            return reader.columns[0]
        }
        // Some row fails: in halves it is found out which.
        var out = reader.own[0]
        out.hasNulls = true
        for row in 0..<count { out.nulls[row] = 0 }
        split(0..<count, out, fail)
        return out
    }

    private func run(_ range: Range<Int>, _ out: Vector, _ fail: (Int) -> Void) {
        if let answer = try? expression.values(rows.fill(arguments, all.advanced(by: range.lowerBound), range.count)), answer.rowCount == range.count {
            held.append(answer)
            let part = ChunkReader([expression.type])
            part.read(answer, 0..<range.count)
            for row in range { copyValue(expression.type.laneKind ?? .int, part.columns[0], row - range.lowerBound, out, row) }
            return
        }
        split(range, out, fail)
    }

    private func split(_ range: Range<Int>, _ out: Vector, _ fail: (Int) -> Void) {
        guard range.count > 1 else {
            fail(range.lowerBound)
            out.nulls[range.lowerBound] = 1
            return
        }
        let middle = range.lowerBound + range.count / 2
        run(range.lowerBound..<middle, out, fail)
        run(middle..<range.upperBound, out, fail)
    }
}

extension Program {
    func runForeign(_ instruction: Instruction, _ count: Int) {
        let place = Int(instruction.out)
        registers[place].hasNulls = false
        registers[place] = foreigns[Int(instruction.aux)].run(registers, count) { row in fail(row, .domain, instruction) }
    }
}
