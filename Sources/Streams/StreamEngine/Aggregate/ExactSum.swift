// A sum of DOUBLEs from which rows are taken back: 1e300 + 1 - 1e300 is 1, and a NaN that has gone leaves nothing behind.
//
//   0  Double        the sum as rows came: what SELECT gives, as long as none was taken back
//   8  4 x Double    the exact sum as an expansion, parts that do not overlap, the least first (Shewchuk 1997, Grow-Expansion)
//  40  3 x Int32     rows that are NaN, infinity, -infinity
//  52  Int32         1: a row was taken back
//
// Four parts hold numbers of four magnitudes at once; of a fifth the least digits go.

enum ExactSum {
    static let stateBytes = 56
    private static let parts = 4

    static func add(_ state: Memory, _ value: Double, _ weight: Int64) {
        if weight < 0 { state.store(Int32(1), at: 52) }
        guard value.isFinite else {
            let place = value.isNaN ? 40 : value > 0 ? 44 : 48
            return state.store(state.load(place, as: Int32.self) &+ Int32(truncatingIfNeeded: weight), at: place)
        }
        let signed = value * Double(weight)
        state.store(state.load(0, as: Double.self) + signed, at: 0)
        grow(state, signed)
    }

    private static func grow(_ state: Memory, _ value: Double) {
        var sum = value
        var count = 0
        for index in 0..<parts {
            let part = state.load(8 + index * 8, as: Double.self)
            if part == 0 { continue }
            let (next, error) = added(sum, part)
            sum = next
            if error == 0 { continue }
            // Behind the parts that were read.
            state.store(error, at: 8 + count * 8)
            count += 1
        }
        if count == parts {
            state.store(state.load(8, as: Double.self) + state.load(16, as: Double.self), at: 8)
            for index in 1..<parts - 1 { state.store(state.load(16 + index * 8, as: Double.self), at: 8 + index * 8) }
            count -= 1
        }
        while count < parts {
            state.store(sum, at: 8 + count * 8)
            (sum, count) = (0, count + 1)
        }
    }

    /// The sum, and what rounding took from it (Knuth's TwoSum).
    @inline(__always)
    private static func added(_ a: Double, _ b: Double) -> (sum: Double, error: Double) {
        let sum = a + b
        let other = sum - a
        return (sum, (a - (sum - other)) + (b - other))
    }

    static func merge(_ from: Memory, into: Memory) {
        into.store(into.load(0, as: Double.self) + from.load(0, as: Double.self), at: 0)
        for index in 0..<parts { grow(into, from.load(8 + index * 8, as: Double.self)) }
        for place in [40, 44, 48] { into.store(into.load(place, as: Int32.self) &+ from.load(place, as: Int32.self), at: place) }
        into.store(into.load(52, as: Int32.self) | from.load(52, as: Int32.self), at: 52)
    }

    static func value(_ state: Memory) -> Double {
        let (nans, above, below) = (state.load(40, as: Int32.self), state.load(44, as: Int32.self), state.load(48, as: Int32.self))
        if nans > 0 || above > 0 && below > 0 { return .nan }
        if above > 0 { return .infinity }
        if below > 0 { return -.infinity }
        if state.load(52, as: Int32.self) == 0 { return state.load(0, as: Double.self) }
        var sum = 0.0
        for index in 0..<parts { sum += state.load(8 + index * 8, as: Double.self) }
        return sum
    }
}
