// Chooses a dataset's automatic rollups: greedily, by saved rows × heat ÷ bytes, until the budget is spent. Pure, but for
// the estimates that it asks for.
//
// The tiles of a dashboard share its filters, and the next page load has others. So each observed query also stands, with
// less weight, for itself under all filters that were seen on the dataset.

/// Queries with one need. Both numbers decay.
struct Demand: Sendable {
    let need: RollupNeed
    var heat = 0.0
    /// The sum of the shares of the dataset that they read.
    var scans = 0.0
}

struct RollupAdvisor {
    struct Size: Sendable {
        var rows: Int
        var bytes: Int
    }

    private struct Candidate {
        let definition: RollupDefinition
        let size: Size
        let exists: Bool
        /// Indexes of demands.
        let covered: [Int]
    }

    private static let speculativeWeight = 0.25
    /// A rollup that exists is replaced only by one that is clearly better.
    private static let hysteresis = 2.0

    var datasetRows: Int
    var bytesMax: Int
    var automatic: [RollupDefinition: Size] = [:]
    var declared: [RollupDefinition: Size] = [:]
    /// Those that failed or were quarantined.
    var rejected: Set<RollupDefinition> = []
    var rejectedTerms: Set<RollupTerm> = []

    /// The best first. `estimate` gives the rows of a definition without measures, or nil for too many.
    func choose(for observed: [Demand], estimate: (RollupDefinition) -> Int?) -> [RollupDefinition] {
        let demands = generalized(recurring(observed), estimate)
        var open = candidates(for: demands, estimate)
        let baseline = demands.map { demand in
            declared.filter { $0.key.covers(demand.need.definition) }.map(\.value.rows).min() ?? datasetRows
        }
        var chosen: [Candidate] = []
        while chosen.count < AccelerationLimits.automaticRollupsMax {
            let costs = costs(baseline, with: chosen)
            let room = chosen.reduce(bytesMax) { $0 - $1.size.bytes }
            let benefits = open.map { candidate in
                let saved = candidate.size.bytes <= room ? saving(candidate, demands, costs) : 0
                return saved * (candidate.exists ? Self.hysteresis : 1) / Double(candidate.size.bytes + 1)
            }
            guard let best = benefits.indices.max(by: { benefits[$0] < benefits[$1] }), benefits[best] > 0 else {
                break
            }
            chosen.append(open.remove(at: best))
            // A wider rollup may leave nothing for the narrow ones that were chosen before it.
            for index in chosen.indices.dropLast().reversed() {
                let narrow = chosen.remove(at: index)
                if saving(narrow, demands, self.costs(baseline, with: chosen)) > 0 { chosen.insert(narrow, at: index) }
            }
        }
        return chosen.map(\.definition)
    }

    /// The rows that each demand reads for the whole dataset.
    private func costs(_ baseline: [Int], with chosen: [Candidate]) -> [Int] {
        var costs = baseline
        for candidate in chosen {
            for index in candidate.covered { costs[index] = min(costs[index], candidate.size.rows) }
        }
        return costs
    }

    private func saving(_ candidate: Candidate, _ demands: [Demand], _ costs: [Int]) -> Double {
        let free = min(AccelerationLimits.freeRows, datasetRows / AccelerationLimits.reductionMin)
        return candidate.covered.reduce(0) { sum, index in
            let pays = costs[index] > max(free, candidate.size.rows * 3)
            return sum + (pays ? demands[index].scans * Double(costs[index] - candidate.size.rows) : 0)
        }
    }

    /// An expression that was seen once may hold a constant that never comes again.
    private func recurring(_ demands: [Demand]) -> [Demand] {
        var heat: [RollupTerm: Double] = [:]
        for demand in demands { for term in demand.need.definition.terms { heat[term, default: 0] += demand.heat } }
        let usable = Set(heat.filter { $0.value > 1 }.keys).union(automatic.keys.flatMap(\.terms)).subtracting(
            rejectedTerms)
        let kept = demands.filter { usable.isSuperset(of: $0.need.definition.terms) }
        return kept.map { ($0, $0.need.definition.digest) }.sorted { ($0.0.scans, $0.1) > ($1.0.scans, $1.1) }.map(\.0)
    }

    /// Adds the hottest filters to each demand, one after the other, as long as the rollup would still reduce.
    private func generalized(_ demands: [Demand], _ estimate: (RollupDefinition) -> Int?) -> [Demand] {
        var heat: [RollupTerm: Double] = [:]
        for demand in demands { for filter in demand.need.filters { heat[filter, default: 0] += demand.heat } }
        let filters = heat.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.prefix(AccelerationLimits.dimensionsMax)
        var wider: [Demand] = []
        for demand in demands.prefix(AccelerationLimits.candidatesMax) {
            var groups = demand.need.definition
            groups.measures = []
            guard estimate(groups) != nil else { continue }
            for (filter, _) in filters {
                let extra = RollupDefinition(settings: groups.settings, dimensions: [filter])
                if let union = groups.grouped(alsoBy: extra), estimate(union) != nil { groups = union }
            }
            groups.measures = demand.need.definition.measures
            wider.append(Demand(need: RollupNeed(definition: groups), scans: demand.scans * Self.speculativeWeight))
        }
        return demands + wider
    }

    private func candidates(for demands: [Demand], _ estimate: (RollupDefinition) -> Int?) -> [Candidate] {
        let needs = demands.map(\.need.definition)
        var sizes = automatic
        var seen: Set<RollupDefinition> = []
        for var definition in needs where seen.count < AccelerationLimits.candidatesMax {
            definition.measures = []
            guard seen.insert(definition).inserted, let rows = estimate(definition) else { continue }
            // One candidate has the measures of the queries with just these groups, the other also those of coarser ones.
            for isExact in [true, false] {
                for need in needs where need.settings == definition.settings && definition.hasGroups(of: need) {
                    let measures = definition.measures.union(need.measures)
                    guard !isExact || need.hasGroups(of: definition), measures.count <= AccelerationLimits.measuresMax
                    else { continue }
                    definition.measures = measures
                }
                // Segments hold small codes for dimensions, and sums in the width that they need.
                let width = 4 + 2 * definition.dimensions.count + 4 * definition.measures.count
                sizes[definition] = sizes[definition] ?? Size(rows: rows, bytes: 8_192 + rows * width)
            }
        }
        return sizes.map { ($0.key.digest, $0.key, $0.value) }.sorted { $0.0 < $1.0 }.compactMap {
            _, definition, size in
            let covered = needs.indices.filter { definition.covers(needs[$0]) }
            let (heat, exists) = (covered.reduce(0) { $0 + demands[$1].heat }, automatic[definition] != nil)
            guard heat >= (exists ? AccelerationLimits.heatToKeep : AccelerationLimits.heatToBuild),
                !rejected.contains(definition)
            else { return nil }
            return Candidate(definition: definition, size: size, exists: exists, covered: covered)
        }
    }
}
