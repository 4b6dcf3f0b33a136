import Platform
import Testing

@testable import ScanKernels

@Suite struct KernelCacheTests {
    private func column(dictionaryBytes: Int, savedRows: Int) -> ColumnCache {
        var column = ColumnCache(name: "c")
        (column.dictionary, column.dictionaryBytes) = (ValueDictionary(.integer), dictionaryBytes)
        column.ids.benefit.add(savedRows, at: 0)
        return column
    }

    @Test func onlyWhatIsWorthLessMakesRoom() {
        var state = KernelCache.State(budget: 2_000)
        state.columns = [
            "hot": column(dictionaryBytes: 1_000, savedRows: 100_000),
            "cold": column(dictionaryBytes: 1_000, savedRows: 1_000),
        ]
        let admitted = [1_500, 900].map { state.makeRoom(for: $0, worth: 10) }
        #expect(admitted == [false, true])
        #expect(state.columns.mapValues(\.dictionaryBytes) == ["hot": 1_000, "cold": 0])
        state.runs = 10 * Int(KernelLimits.halfLifeRuns)
        let isAdmittedLater = state.makeRoom(for: 1_500, worth: 10)
        #expect(isAdmittedLater)
    }

    @Test func aSmallerBudgetAndRetiredEpochsFreeMemory() {
        let cache = KernelCache()
        cache.state.withLock { $0.columns["c"] = column(dictionaryBytes: 1_000, savedRows: 1) }
        cache.limit(to: 1_000)
        #expect(cache.bytes == 1_000)
        cache.limit(to: 999)
        #expect(cache.bytes == 0)
        var retired = column(dictionaryBytes: 1_000, savedRows: 1)
        retired.internedGroups = 3
        retired.keep(epochs: [7])
        #expect(retired.dictionary == nil && retired.bytes(of: .ids) == 0)
    }
}
