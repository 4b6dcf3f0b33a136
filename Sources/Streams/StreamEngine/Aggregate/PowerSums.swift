// Variances and regressions under retraction. Running moments cannot be undone: once 1e12 has been added, the digits
// of 1, 2 and 3 are gone. So exact sums of powers are kept directly behind the moments, and the moments are computed
// from them whenever a row is retracted. Groups that only grow keep the rounding of a SELECT.
//
// The sums are one text of 32-bit words, for each sum: exponent, number of digits, digits.
struct PowerSums {
    /// The state that stands in front of the sums.
    enum Kind: UInt8, BitwiseCopyable, Sendable {
        /// x, x²
        case moments
        /// x, x², x³, x⁴
        case powers
        /// y, x, xy, y², x²
        case comoments

        var operation: Primitive.Operation {
            switch self {
            case .moments: .moments
            case .powers: .powers
            case .comoments: .comoments
            }
        }

        /// A count and one double for each sum.
        var stateBytes: Int { Primitive(operation: operation, argument: -1).stateBytes }
    }

    private let kind: Kind
    /// The sums, then the number of rows that are NaN or infinite.
    private var sums: [BinaryNumber] = []
    private var hasRetracted = false

    init(_ kind: Kind, from slot: Memory) {
        self.kind = kind
        let count = kind.stateBytes / 8
        guard slot.load(Kernel.flagOffset(.text), as: Int64.self) == 1 else {
            sums = Array(repeating: BinaryNumber(0), count: count)
            return
        }
        // Longer than an inline text: there are at least three sums.
        var words = slot.load(0, as: TextRef.self).far.lane(Int32.self)
        for _ in 0..<count {
            let length = Int(words[1])
            sums.append(BinaryNumber(digits: (0..<length).map { Int64(words[2 + $0]) }, exponent: Int(words[0])))
            words = words.advanced(by: 2 + length)
        }
    }

    mutating func add(_ first: Double, _ second: Double, weight: Int64) {
        if weight < 0 { hasRetracted = true }
        guard first.isFinite, second.isFinite else {
            sums[sums.count - 1] = sums[sums.count - 1].adding(BinaryNumber(1), times: weight)
            return
        }
        for (index, term) in terms(BinaryNumber(first), second).enumerated() {
            sums[index] = sums[index].adding(term, times: weight)
        }
    }

    private func terms(_ value: BinaryNumber, _ second: Double) -> [BinaryNumber] {
        let square = value * value
        switch kind {
        case .moments: return [value, square]
        case .powers: return [value, square, square * value, square * square]
        case .comoments:
            let other = BinaryNumber(second)
            return [value, other, value * other, square, other * other]
        }
    }

    mutating func merge(_ other: PowerSums) {
        sums = zip(sums, other.sums).map { $0.adding($1) }
        // Either side may hold retractions of the other's rows.
        hasRetracted = true
    }

    func store(in slot: Memory, _ heap: TextHeap, _ scratch: TextScratch) {
        let words = sums.flatMap { [Int64($0.exponent), Int64($0.digits.count)] + $0.digits }
        let bytes = scratch.take(words.count * 4)
        for index in words.indices { bytes.store(Int32(words[index]), at: index * 4) }
        Kernel.clear(.text, slot, heap)
        slot.store(heap.keep(TextRef.over(bytes, count: words.count * 4)), at: 0)
        slot.store(Int64(1), at: Kernel.flagOffset(.text))
        scratch.reset()

        let state = slot.advanced(by: -kind.stateBytes)
        let rows = state.load(0, as: Int64.self)
        guard hasRetracted, rows > 0, sums[sums.count - 1].isZero else { return }
        for (index, moment) in moments(Double(rows)).enumerated() { state.store(moment, at: 8 + index * 8) }
    }

    private func moments(_ rows: Double) -> [Double] {
        let count = BinaryNumber(rows)
        // Corrected by the remainder: the mean of equal values must be that value.
        func mean(_ sum: Int) -> Double {
            let estimate = sums[sum].divided(by: rows)
            guard estimate.isFinite else { return estimate }
            return estimate + (sums[sum] - count * BinaryNumber(estimate)).divided(by: rows)
        }
        func central(_ product: Int, _ a: Int, _ b: Int) -> Double {
            (count * sums[product] - sums[a] * sums[b]).divided(by: rows)
        }
        switch kind {
        case .moments: return [mean(0), central(1, 0, 0)]
        case .powers: return sums.dropLast().map { $0.divided(by: 1) }
        case .comoments: return [mean(0), mean(1), central(2, 0, 1), central(3, 0, 0), central(4, 1, 1)]
        }
    }
}

extension AggregateState {
    /// Runs after the moments in front of the sums have taken the same rows.
    @inline(never)
    func applyPowerSums(
        _ primitive: PlacedPrimitive, _ records: Lane<Memory>, _ selection: Lane<Int32>, _ count: Int,
        _ weights: Lane<Int8>?
    ) {
        let first = arguments[Int(primitive.argument)]
        let second = primitive.second < 0 ? first : arguments[Int(primitive.second)]
        var groups: [UInt: PowerSums] = [:]
        for index in 0..<count {
            let (row, slot) = (Int(selection[index]), records[index].advanced(by: Int(primitive.offset)))
            if first.isNull(row) || second.isNull(row) { continue }
            groups[slot.address, default: PowerSums(primitive.sums, from: slot)]
                .add(first.doubles[row], second.doubles[row], weight: Int64(weights?[row] ?? 1))
        }
        for (address, sums) in groups { sums.store(in: Memory(address: address), heap, heapScratch) }
    }

    func mergePowerSums(_ kind: PowerSums.Kind, _ from: Memory, _ into: Memory) {
        var sums = PowerSums(kind, from: into)
        sums.merge(PowerSums(kind, from: from))
        sums.store(in: into, heap, heapScratch)
    }
}
