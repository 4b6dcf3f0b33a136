internal import Columnar

/// The delete of a group has the aggregates of no rows, for which `x / count(*)` fails. It must arrive all the same, so
/// it is projected again with NULL in all but its key. So is a tombstone.
final class KeyProjection {
    private let scalars: [Scalar]
    private let inputTypes: [DataType]
    private lazy var program: Program = ProgramCompiler.compile(scalars, inputTypes: inputTypes)

    init(_ scalars: [Scalar], key: UpsertKey, inputTypes: [DataType]) {
        self.scalars = scalars.indices.map { key.columns.contains($0) ? scalars[$0] : .null(scalars[$0].type) }
        self.inputTypes = inputTypes
    }

    func run(_ input: Chunk) { program.run(input) }

    /// Overwrites a row of the buffer. False if the key fails too.
    func copy(_ row: Int, to buffer: RowBuffer, at target: Int) -> Bool {
        if program.failed, program.errors[row] != 0 { return false }
        for column in 0..<buffer.columnCount {
            copyValue(buffer.kinds[column], program.result(column), row, buffer.columns[column], target)
        }
        return true
    }
}
