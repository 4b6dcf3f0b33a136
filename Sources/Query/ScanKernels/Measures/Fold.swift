// Sums, minima and maxima: one value for each group, which is NULL until the group has had an input.

/// The loops are requirements, so that each operation has them specialized: the methods of a generic class are not.
protocol FoldOperation {
    associatedtype Element
    associatedtype State
    /// nil: all bytes are zero.
    static var initial: State? { get }
    static func lift(_ element: Element) -> State
    /// Sets `overflow` if the result is wrong.
    static func combine(_ a: State, _ b: State, _ overflow: inout Bool) -> State
    /// As the host reads it.
    static func result(_ state: State) -> Int128

    static func add(_ values: Values, _ groups: Groups, to states: Buffer<State>) throws(KernelError)
    static func merge(_ states: GroupStates<State>) throws(KernelError)
    static func write(_ states: Buffer<State>, of groups: Buffer<UInt32>, to values: Buffer<Int128>)
}

extension FoldOperation {
    static var initial: State? { nil }

    static func add(_ read: Values, _ groups: Groups, to states: Buffer<State>) throws(KernelError) {
        let (values, numbers) = (read.memory.viewed(as: Element.self), groups.numbers)
        var overflow = false
        if groups.isConstant {
            var state = states[id: numbers[0]]
            for index in numbers.indices { state = combine(state, lift(values[index]), &overflow) }
            states[id: numbers[0]] = state
        } else {
            for index in numbers.indices {
                let group = numbers[index]
                states[id: group] = combine(states[id: group], lift(values[index]), &overflow)
            }
        }
        if overflow { throw .overflow }
    }

    static func merge(_ states: GroupStates<State>) throws(KernelError) {
        var overflow = false
        states.merge { combine($0, $1, &overflow) }
        if overflow { throw .overflow }
    }

    static func write(_ states: Buffer<State>, of groups: Buffer<UInt32>, to values: Buffer<Int128>) {
        for index in groups.indices { values[index] = result(states[id: groups[index]]) }
    }
}

/// For inputs whose bounds show that no sum leaves 64 bits.
enum NarrowSum: FoldOperation {
    static func lift(_ element: Int64) -> Int64 { element }
    static func combine(_ a: Int64, _ b: Int64, _: inout Bool) -> Int64 { a &+ b }
    static func result(_ state: Int64) -> Int128 { Int128(state) }
}

enum IntegerSum: FoldOperation {
    static func lift(_ element: Int64) -> Int128 { Int128(element) }
    static func combine(_ a: Int128, _ b: Int128, _: inout Bool) -> Int128 { a &+ b }
    static func result(_ state: Int128) -> Int128 { state }
}

enum WideSum: FoldOperation {
    static func lift(_ element: Int128) -> Int128 { element }
    static func combine(_ a: Int128, _ b: Int128, _ overflow: inout Bool) -> Int128 {
        let sum = a.addingReportingOverflow(b)
        overflow = overflow || sum.overflow
        return sum.partialValue
    }
    static func result(_ state: Int128) -> Int128 { state }
}

enum SquareSum: FoldOperation {
    static func lift(_ element: Int64) -> Int128 { Int128(element) &* Int128(element) }
    static func combine(_ a: Int128, _ b: Int128, _ overflow: inout Bool) -> Int128 { WideSum.combine(a, b, &overflow) }
    static func result(_ state: Int128) -> Int128 { state }
}

enum RealSum: FoldOperation {
    static func lift(_ element: Double) -> Double { element }
    static func combine(_ a: Double, _ b: Double, _: inout Bool) -> Double { a + b }
    static func result(_ state: Double) -> Int128 { Int128(state.bitPattern) }
}

/// Doubles come as their sort keys.
enum Least: FoldOperation {
    static var initial: Int64? { .max }
    static func lift(_ element: Int64) -> Int64 { element }
    static func combine(_ a: Int64, _ b: Int64, _: inout Bool) -> Int64 { min(a, b) }
    static func result(_ state: Int64) -> Int128 { Int128(state) }
}

enum Greatest: FoldOperation {
    static var initial: Int64? { .min }
    static func lift(_ element: Int64) -> Int64 { element }
    static func combine(_ a: Int64, _ b: Int64, _: inout Bool) -> Int64 { max(a, b) }
    static func result(_ state: Int64) -> Int128 { Int128(state) }
}

enum WideLeast: FoldOperation {
    static var initial: Int128? { .max }
    static func lift(_ element: Int128) -> Int128 { element }
    static func combine(_ a: Int128, _ b: Int128, _: inout Bool) -> Int128 { min(a, b) }
    static func result(_ state: Int128) -> Int128 { state }
}

enum WideGreatest: FoldOperation {
    static var initial: Int128? { .min }
    static func lift(_ element: Int128) -> Int128 { element }
    static func combine(_ a: Int128, _ b: Int128, _: inout Bool) -> Int128 { max(a, b) }
    static func result(_ state: Int128) -> Int128 { state }
}

final class Fold<Operation: FoldOperation>: Accumulator {
    private let input: Input
    private let usesSortKeys: Bool
    private let states: GroupStates<Operation.State>
    /// The inputs of each group; nil if none is NULL.
    private let seen: GroupStates<UInt32>?

    init(_ measure: Measure, groups: Int, _ part: Part) throws(KernelError) {
        (input, usesSortKeys) = (measure.input, measure.input.kind == .real && measure.kind != .sum)
        states = try GroupStates(count: groups, initial: Operation.initial, part)
        seen = part.mayBeNull(input) ? try GroupStates(count: groups, part) : nil
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (values, groups) = try worker.readValid(input, block, of: piece.scan, all)
        if usesSortKeys { values.convertToSortKeys(count: groups.numbers.count) }
        try Operation.add(values, groups, to: states.slots[slot])
        seen?.count(groups, slot: slot)
    }

    func endPass() throws(KernelError) -> Bool {
        try Operation.merge(states)
        seen?.mergeCounts()
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        Operation.write(states.total, of: groups, to: column.values)
        column.finish(groups, seen: seen?.total, hasSortKeys: usesSortKeys)
    }
}

extension ResultColumn {
    fileprivate func finish(_ groups: Buffer<UInt32>, seen: Buffer<UInt32>?, hasSortKeys: Bool) {
        if let seen { for index in groups.indices { nulls[index] = seen[id: groups[index]] == 0 } }
        guard hasSortKeys else { return }
        for index in groups.indices { values[index] = Int128(flipNegative(Int64(values[index]))) }
    }
}
