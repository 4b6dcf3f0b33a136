// A user-defined aggregate as the stream engine calls it. The state of a group, which checkpoints store:
//
//   byte 0 is 0:  the rest is the accumulator's serialized state
//   byte 0 is 1:  the rest is the message of an error. The group has missed a row, and has no result from then on.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import StreamEngine

final class StreamAggregate: ForeignAggregate {
    /// With its tag, a state fits the largest size class of the engine's text heap.
    private static let stateBytesMax = 65_535
    private static let (validTag, failedTag): (UInt8, UInt8) = (0, 1)

    private let function: AggregateFunction
    private let onFailure: @Sendable (LeibrixError) -> Void

    init(_ function: AggregateFunction, onFailure: @escaping @Sendable (LeibrixError) -> Void) {
        (self.function, self.onFailure) = (function, onFailure)
    }

    var parameters: [DataType] { function.parameters }
    var type: DataType { function.returns }
    var canRetract: Bool { function.accumulator is any RetractableAccumulator.Type }

    func update(_ state: [UInt8]?, _ arguments: Batch, _ changes: [(row: Int, weight: Int8)]) -> [UInt8] {
        modify(state) { accumulator throws(LeibrixError) in
            for (row, weight) in changes {
                if weight > 0 {
                    try accumulator.add(arguments.row(row))
                } else if var retractable = accumulator as? any RetractableAccumulator {
                    try retractable.retract(arguments.row(row))
                    accumulator = retractable
                } else {
                    throw LeibrixError(.internal, "aggregate \"\(function.name)\" cannot retract a row")
                }
            }
        }
    }

    func merge(_ state: [UInt8]?, _ other: [UInt8]) -> [UInt8] {
        modify(state) { accumulator throws(LeibrixError) in try accumulator.merge(erased: decode(other)) }
    }

    func values(_ rows: Batch) throws(LeibrixError) -> Batch {
        var results: [[Value]] = []
        for row in 0..<rows.rowCount {
            let state: [UInt8]? = if case .blob(let bytes) = rows.value(row: row, column: 0) { bytes } else { nil }
            do { results.append([try function.result(of: decode(state))]) } catch {
                onFailure(error)
                throw error
            }
        }
        return Batch.rows(results, [DataType.Field(function.name, type)])
    }

    func constant() throws(LeibrixError) -> Value { try function.result(of: decode(nil)) }

    private func decode(_ state: [UInt8]?) throws(LeibrixError) -> any Accumulator {
        guard let state else { return function.accumulator.init() }
        guard state.first == Self.validTag else {
            throw LeibrixError(.streamExpression, String(decoding: state.dropFirst(), as: UTF8.self))
        }
        return try function.accumulator.init(serialized: Array(state.dropFirst()))
    }

    private func modify(_ state: [UInt8]?, _ body: (inout any Accumulator) throws(LeibrixError) -> Void) -> [UInt8] {
        do throws(LeibrixError) {
            var accumulator = try decode(state)
            try body(&accumulator)
            let bytes = accumulator.serialized
            guard bytes.count <= Self.stateBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "a state of aggregate \"\(function.name)\" exceeds \(Self.stateBytesMax) bytes")
            }
            return [Self.validTag] + bytes
        } catch {
            return [Self.failedTag] + error.message.utf8.prefix(Self.stateBytesMax)
        }
    }
}
