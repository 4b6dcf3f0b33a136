package import Columnar
internal import DuckDBKit
internal import Platform
internal import ScanKernels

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

    /// Memory of the ids, indexes and selections of the scan kernels.
    package var kernelBytes: Int { datasets.withLock { Array($0.values) }.reduce(0) { $0 + $1.dataset.kernels.bytes } }

    /// Those of leibrix.dataset_indexes.
    package static let indexColumns: [DataType.Field] = [
        .init("tenant", .varchar), .init("dataset", .varchar), .init("column_name", .varchar), .init("epochs", .bigInt),
        .init("bytes", .bigInt), .init("hits", .bigInt), .init("name", .varchar), .init("origin", .varchar),
    ]

    /// Of one tenant or of all.
    package func indexRows(tenant: String?) -> [[Value]] {
        let all = datasets.withLock { Array($0.values) }.map { own in (own.dataset.state.withLock { $0.status }, own) }
        let shown = all.filter { tenant == nil || $0.0.tenant == tenant }
        return shown.sorted { ($0.0.tenant, $0.0.name) < ($1.0.tenant, $1.0.name) }.flatMap { status, own in
            let built = own.dataset.kernels.indexes
            let declared = status.declaredIndexes.sorted { $0.key < $1.key }.map { name, column in
                (String?(name), column, built.first { $0.column == column })
            }
            let automatic = built.filter { !status.declaredIndexes.values.contains($0.column) }
            return (declared + automatic.map { (nil, $0.column, $0) }).map { name, column, index -> [Value] in
                let epochs: Int? = index?.epochs.subtracting(status.snapshot?.laterSegmentIDs ?? []).count
                let counts = [epochs, index?.bytes, index?.hits].map { Value.integer(Int64($0 ?? 0)) }
                return [status.tenant, status.name, column].map(Value.string) + counts
                    + [name.map(Value.string) ?? .null, .string(name == nil ? "automatic" : "declared")]
            }
        }
    }

    /// Of one tenant or of all.
    package func rollupRows(tenant: String?) -> [[Value]] {
        let shown = states.filter { tenant == nil || $0.status.tenant == tenant }
        return shown.sorted { ($0.status.tenant, $0.status.name) < ($1.status.tenant, $1.status.name) }.flatMap {
            state in
            let epochs = state.status.settledEpochs.map(Array.init) ?? state.status.snapshot?.epochIDs ?? []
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
        let later: Int = status.snapshot?.laterSegmentIDs.count { rollup.places[$0] != nil } ?? 0
        let counts = [built - later, rollup.rows, rollup.bytes, usage.hits].map { Value.integer(Int64($0)) }
        let savedMS = Double(usage.savedRows) * usage.nanosPerRow / 1e6
        return texts.map(Value.string) + counts + [.double(savedMS), rollup.reason.map(Value.string) ?? .null]
    }
}
