import DuckDBKit
import Platform
import Testing

@testable import Acceleration

@Suite struct AdvisorTests {
    private let values = ["country": 20, "device": 3, "page": 1_000, "user": 100_000]
    private let advisor = RollupAdvisor(datasetRows: 20_000_000, bytesMax: 50 << 20)

    private func terms(_ names: [String]) -> Set<RollupTerm> { Set(names.map { RollupTerm(signature: $0) }) }

    private func demand(by keys: [String], filters: [String] = [], _ measure: String = "count", heat: Double = 5)
        -> Demand
    {
        let definition = RollupDefinition(settings: "", dimensions: terms(keys + filters), measures: terms([measure]))
        return Demand(need: RollupNeed(definition: definition, filters: terms(filters)), heat: heat, scans: heat)
    }

    private func choose(_ advisor: RollupAdvisor, _ demands: [Demand]) -> [[String]] {
        let chosen = advisor.choose(for: demands) { groups in
            let rows = groups.dimensions.reduce(180) { $0 * (values[$1.signature] ?? 1) }
            return rows <= 5_000_000 ? rows : nil
        }
        return chosen.map { $0.terms.map(\.signature) }
    }

    @Test func oneRollupServesTilesUnderEachOthersFilters() {
        let demands = [demand(by: [], filters: ["country"]), demand(by: [], filters: ["device"], "sum")]
        #expect(choose(advisor, demands) == [["country", "device", "count", "sum"]])
    }

    @Test func nothingIsBuiltForRareQueriesOrWithoutReduction() {
        #expect(choose(advisor, [demand(by: ["country"], heat: 2), demand(by: ["user"], heat: 99)]).isEmpty)
    }

    @Test func theBudgetGoesToTheGreatestBenefitPerByte() {
        let demands = [demand(by: ["page"], heat: 20), demand(by: ["country"])]
        #expect(choose(advisor, demands) == [["country", "count"], ["page", "count"]])
        var small = advisor
        small.bytesMax = 1 << 20
        #expect(choose(small, demands) == [["country", "count"]])
    }

    @Test func aRollupStaysUntilItStopsPayingOrIsDeclared() {
        var advisor = advisor
        advisor.automatic[demand(by: ["country"]).need.definition] = .init(rows: 3_600, bytes: 40_000)
        #expect(choose(advisor, [demand(by: ["country"], heat: 0.5)]) == [["country", "count"]])
        #expect(choose(advisor, [demand(by: ["country"], heat: 0.1)]).isEmpty)
        advisor.declared = advisor.automatic
        #expect(choose(advisor, [demand(by: ["country"])]).isEmpty)
    }

    @Test func aTermThatFailedDoesNotSpoilTheOthers() {
        var advisor = advisor
        advisor.rejectedTerms = terms(["ratio"])
        #expect(
            choose(advisor, [demand(by: ["country"]), demand(by: ["country"], "ratio")]) == [["country", "count"]])
    }

    @Test func bucketsAndEdgesHoldEachTickOnce() {
        for low in Int64(-15)...15 {
            for high in low...15 {
                let range = TickRange(low: low, high: high)
                guard let whole = range.wholeBuckets(of: 5), case let edges = range.subtracting(whole) else {
                    #expect(high - low < 8)
                    continue
                }
                #expect(whole.low % 5 == 0 && (whole.high + 1) % 5 == 0 && edges.allSatisfy { $0.high - $0.low < 4 })
                #expect(([whole] + edges).flatMap { $0.low...$0.high }.sorted() == Array(low...high))
            }
        }
    }
}
