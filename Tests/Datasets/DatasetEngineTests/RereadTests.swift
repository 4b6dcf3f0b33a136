import Catalog
import Testing

@testable import DatasetEngine

struct RereadTests {
    @Test func aCatalogSharesOneBudget() {
        var state = EngineState()
        let loads: [(name: String, catalog: String, ms: Int64)] = [("a", "x", 100), ("b", "x", 400), ("c", "y", 100)]
        for load in loads {
            let spec = DatasetSpec(tenant: "t", name: load.name, source: [load.catalog, "v"], refreshMS: 1_000)
            state.add(DatasetRecord(spec: spec, createdMicros: 0), nowMS: 0)
            state.datasets[spec.key]?.isReread = true
        }
        for load in loads + loads { state.scheduleReread(of: TenantName("t", load.name), loadMS: load.ms, nowMS: 0) }
        let pauses: [Int64] = loads.compactMap { state.datasets[TenantName("t", $0.name)]?.rereadDueMS }
        // 100 of 6,000 and 400 of 12,000 add up to 5%.
        #expect(pauses == [6_000, 12_000, 2_000])
    }
}
