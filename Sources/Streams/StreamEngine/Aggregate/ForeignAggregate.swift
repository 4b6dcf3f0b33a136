// User-defined aggregates. A group holds the serialized state as a BLOB, so it is counted, checkpointed and released
// like the value of min(). The aggregation emits that BLOB, and an expression after it computes the result.
public import Columnar

/// An aggregate that the host evaluates, from several threads. A nil state is that of a group without rows.
/// As an expression, it maps a column of states to their results.
public protocol ForeignAggregate: ForeignExpression {
    var parameters: [DataType] { get }
    var canRetract: Bool { get }

    /// The state after adding (weight 1) or retracting (weight -1) these rows of `arguments`, in order.
    func update(_ state: [UInt8]?, _ arguments: Batch, _ changes: [(row: Int, weight: Int8)]) -> [UInt8]
    func merge(_ state: [UInt8]?, _ other: [UInt8]) -> [UInt8]
}

struct ForeignAggregateCall: Hashable, Sendable {
    let name: String
    let aggregate: any ForeignAggregate
    /// Indexes of the aggregation's argument vectors.
    let arguments: [Int]

    static func == (left: Self, right: Self) -> Bool { (left.name, left.arguments) == (right.name, right.arguments) }
    func hash(into hasher: inout Hasher) { hasher.combine(name) }
}

extension Scope {
    /// The value of an aggregate call, given the column that the aggregation emits for it.
    func aggregateResult(_ name: String, _ column: Scalar) -> Scalar {
        guard let aggregate = library?.aggregate(named: name) else { return column }
        return .call(.foreign(ForeignCall(sql: "\(name)(c0)", expression: aggregate)), [column], aggregate.type)
    }
}

/// Applies one call to the records of an aggregation.
final class ForeignAggregateRunner {
    private let call: ForeignAggregateCall
    private let offset: Int
    private let heap: TextHeap
    private let rows: KeyBatch
    private let vectors: Lane<Vector>
    private let arena = Arena()

    /// The runners of a layout's user-defined aggregates, by the offset of their states.
    static func all(_ layout: AggregateLayout, _ places: [PlacedPrimitive], _ heap: TextHeap)
        -> [Int32: ForeignAggregateRunner]
    {
        zip(layout.primitives, places).reduce(into: [:]) { runners, pair in
            guard case .foreign(let call) = pair.0.operation else { return }
            runners[pair.1.offset] = ForeignAggregateRunner(call, offset: Int(pair.1.offset), heap)
        }
    }

    private init(_ call: ForeignAggregateCall, offset: Int, _ heap: TextHeap) {
        (self.call, self.offset, self.heap) = (call, offset, heap)
        rows = KeyBatch(call.aggregate.parameters)
        vectors = arena.lane(Vector.self, count: call.arguments.count)
    }

    /// Each group's state is decoded and encoded once for all of its rows.
    @inline(never)
    func apply(
        _ arguments: Lane<Vector>, _ records: Lane<Memory>, _ selection: Lane<Int32>, _ count: Int,
        _ weights: Lane<Int8>?
    ) {
        for (index, argument) in call.arguments.enumerated() { vectors[index] = arguments[argument] }
        let batch = rows.fill(vectors, selection, count)
        var groups: [UInt: [(row: Int, weight: Int8)]] = [:]
        for row in 0..<count where batch.columns.allSatisfy({ $0.isValid(row) }) {
            groups[records[row].address, default: []].append((row, weights?[Int(selection[row])] ?? 1))
        }
        for (record, changes) in groups {
            let slot = Memory(address: record).advanced(by: offset)
            store(call.aggregate.update(load(slot), batch, changes), in: slot)
        }
    }

    func merge(_ from: Memory, into: Memory) {
        if let other = load(from) { store(call.aggregate.merge(load(into), other), in: into) }
    }

    private func load(_ slot: Memory) -> [UInt8]? {
        slot.load(Kernel.flagOffset(.text), as: Int64.self) == 1 ? slot.load(0, as: TextRef.self).bytes : nil
    }

    private func store(_ state: consuming [UInt8], in slot: Memory) {
        let kept = unsafe state.withUnsafeMutableBytes { bytes -> TextRef in
            guard let start = bytes.baseAddress else { return .empty }
            return heap.keep(TextRef.over(unsafe Memory(start), count: bytes.count))
        }
        Kernel.clear(.text, slot, heap)
        slot.store(kept, at: 0)
        slot.store(Int64(1), at: Kernel.flagOffset(.text))
    }
}
