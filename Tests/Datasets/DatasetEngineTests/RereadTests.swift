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

extension RereadTests {
    @Test(arguments: [false, true]) func otherDatabasesDoNotMoveAViewThatDependsOnRowsOnly(isRowsOnly: Bool) throws {
        var spec: DatasetSpec = try DatasetSpec.make(tenant: "t", name: "v", source: ["c", "v"], options: [])
        spec.dependsOnRowsOnly = isRowsOnly
        let marks: [String] = ["s/1/0/A8 rows 7;", "s/1/0/F0 rows 7;", "s/1/0/F0 rows 8;"].map {
            ServerAdapter.decisivePart(of: $0, for: spec)
        }
        #expect((marks[0] == marks[1]) == isRowsOnly)
        #expect(marks[0] != marks[2])
    }
}
