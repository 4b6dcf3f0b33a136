package import Columnar
internal import DuckDBKit
internal import Platform

extension Accelerator {
    /// Those of leibrix.rollups.
    package static let rollupColumns: [DataType.Field] = [
        .init("tenant", .varchar), .init("dataset", .varchar), .init("name", .varchar), .init("origin", .varchar),
        .init("state", .varchar), .init("dimensions", .varchar), .init("measures", .varchar), .init("epochs", .bigInt),
        .init("rows", .bigInt), .init("bytes", .bigInt), .init("hits", .bigInt), .init("saved_ms", .double),
        .init("reason", .varchar),
    ]

    private var states: [AcceleratedDataset.State] {
        datasets.withLock { Array($0.values) }.map { own in own.dataset.state.withLock { $0 } }
    }

    /// Memory of all rollups, and of all cached partials.
    package var bytes: (rollups: Int, partials: Int) {
        states.reduce((0, 0)) { sum, state in
            (state.rollups.reduce(sum.0) { $0 + $1.bytes }, sum.1 + state.partials.bytes)
        }
    }

    /// Of one tenant or of all.
    package func rollupRows(tenant: String?) -> [[Value]] {
        let shown = states.filter { tenant == nil || $0.status.tenant == tenant }
        return shown.sorted { ($0.status.tenant, $0.status.name) < ($1.status.tenant, $1.status.name) }.flatMap {
            state in
            let epochs = state.status.snapshot?.epochIDs ?? []
            return state.rollups.map { Self.row($0, of: state.status, epochs) }
        }
    }

    /// Why a declared rollup could not be built.
    package func failure(ofRollup name: String, dataset id: String) -> String? {
        states.first { $0.status.id == id }?.rollups.first { $0.isDeclared && $0.name == name }?.reason
    }

    private static func row(_ rollup: Rollup, of status: DatasetStatus, _ epochs: [UInt64]) -> [Value] {
        let usage = rollup.usage.counts.withLock { $0 }
        let built = epochs.count { rollup.places[$0] != nil }
        let state = rollup.state == .ready && built < epochs.count ? .building : rollup.state
        let texts = [
            status.tenant, status.name, rollup.name, rollup.isDeclared ? "declared" : "automatic", state.rawValue,
            rollup.definition.shownDimensions, rollup.definition.measures.map(\.label).sorted().joined(separator: ", "),
        ]
        let counts = [built, rollup.rows, rollup.bytes, usage.hits].map { Value.integer(Int64($0)) }
        let savedMS = Double(usage.savedRows) * usage.nanosPerRow / 1e6
        return texts.map(Value.string) + counts + [.double(savedMS), rollup.reason.map(Value.string) ?? .null]
    }
}
