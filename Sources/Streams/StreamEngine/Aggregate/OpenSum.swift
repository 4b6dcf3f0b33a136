// The sum of numerics of any size, from which values can be taken back. Its scale is the largest among the values that are there, and one NaN or infinity
// among them decides it: so it counts values by their scale, and keeps those that are not finite out of the total.
//
// A record holds two texts, as it does for arg_min: the result, and "total form count form count …", where a form is a scale, NaN, Infinity or -Infinity.
internal import Columnar

struct OpenSum {
    private var total = OpenNumeric("0")
    private var counts: [String: Int64] = [:]

    init(saved: String) {
        let words = saved.split(separator: " ").map(String.init)
        guard let first = words.first else { return }
        total = OpenNumeric(first)
        for place in stride(from: 1, to: words.count - 1, by: 2) { counts[words[place]] = Int64(words[place + 1]) }
    }

    var saved: String { counts.sorted { $0.key < $1.key }.reduce(total.text) { "\($0) \($1.key) \($1.value)" } }

    /// `weight` is 1, or -1 for a value that is taken back.
    mutating func add(_ text: String, weight: Int64) {
        let value = OpenNumeric(text)
        if value.isFinite { total = total.adding(weight < 0 ? value.negated : value) }
        count(value.isFinite ? String(value.scale) : text, weight)
    }

    mutating func add(_ other: OpenSum) {
        total = total.adding(other.total)
        for (form, more) in other.counts { count(form, more) }
    }

    private mutating func count(_ form: String, _ more: Int64) {
        let now = counts[form, default: 0] + more
        counts[form] = now == 0 ? nil : now
    }

    /// nil without values.
    var result: String? {
        if counts.isEmpty { return nil }
        let finite = total.rounded(places: counts.keys.compactMap { Int($0) }.max() ?? 0)
        return counts.keys.filter { Int($0) == nil }.reduce(finite) { $0.adding(OpenNumeric($1)) }.text
    }
}

extension AggregateState {
    private static let savedOffset = Kernel.flagOffset(.text) + 8

    /// Each group's sum is read and written once a chunk.
    @inline(never)
    func applyOpenSums(_ primitive: PlacedPrimitive, _ records: Lane<Memory>, _ selection: Lane<Int32>, _ count: Int, _ weights: Lane<Int8>?) {
        let values = arguments[Int(primitive.argument)]
        var sums: [UInt: OpenSum] = [:]
        for index in 0..<count where !values.isNull(Int(selection[index])) {
            let (row, state) = (Int(selection[index]), records[index].advanced(by: Int(primitive.offset)))
            sums[state.address, default: openSum(state)].add(values.texts[row].string, weight: Int64(weights?[row] ?? 1))
        }
        for (address, sum) in sums { store(sum, Memory(address: address)) }
    }

    func mergeOpenSums(_ from: Memory, _ into: Memory) {
        var sum = openSum(into)
        sum.add(openSum(from))
        store(sum, into)
    }

    private func openSum(_ state: Memory) -> OpenSum {
        let isThere = state.load(Self.savedOffset + Kernel.flagOffset(.text), as: Int64.self) == 1
        return OpenSum(saved: isThere ? state.load(Self.savedOffset, as: TextRef.self).string : "")
    }

    private func store(_ sum: OpenSum, _ state: Memory) {
        let result = sum.result
        for (text, slot) in [(result, state), (result == nil ? nil : sum.saved, state.advanced(by: Self.savedOffset))] {
            Kernel.clear(.text, slot, heap)
            slot.store(text.map { heap.keep(heapScratch.text($0)) } ?? .empty, at: 0)
            slot.store(Int64(text == nil ? 0 : 1), at: Kernel.flagOffset(.text))
        }
        heapScratch.reset()
    }
}
