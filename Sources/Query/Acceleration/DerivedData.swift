package import Caching
internal import Platform
internal import ScanKernels

/// What the accelerator holds for one tenant's datasets, tables and stored subqueries, as the memory ledger sees it.
package struct DerivedData: MemoryHolder {
    private let accelerator: Accelerator
    private let tenant: String

    package init(_ accelerator: Accelerator, tenant: String) { (self.accelerator, self.tenant) = (accelerator, tenant) }

    private var datasets: [AcceleratedDataset] {
        accelerator.datasets.withLock { $0.values.map(\.dataset) }.filter { own in
            own.state.withLock { $0.status.tenant } == tenant
        }
    }

    package var ledgerEntries: [LedgerEntry] {
        datasets.flatMap { dataset -> [LedgerEntry] in
            let state: AcceleratedDataset.State = dataset.state.withLock { $0 }
            let relation: String = state.status.name
            return [LedgerEntry(.partial, relation: relation, bytes: state.partials.bytes, hits: state.partialHits)]
                + state.rollups.map { Self.entry($0, of: relation) }
                + dataset.kernels.usage.map { Self.entry($0, of: relation) }
        }
    }

    /// Rollups stay, since they have checks of their own.
    package func discard(derivedFrom relations: [MemoryLedger.Relation]) {
        let names: Set<String> = Set(relations.map(\.shownName))
        for dataset in datasets where names.contains(dataset.state.withLock { $0.status.name }) {
            dataset.kernels.clear()
            dataset.state.withLock { $0.partials.keep(epochs: []) }
        }
    }

    private static func entry(_ rollup: Rollup, of relation: String) -> LedgerEntry {
        let use: Rollup.Usage.Counts = rollup.usage.counts.withLock { $0 }
        return LedgerEntry(
            .rollup, relation: relation, name: rollup.name, bytes: rollup.bytes, entries: 1, hits: use.hits,
            savedNanos: Int(exactly: (Double(use.savedRows) * use.nanosPerRow).rounded()), spentNanos: use.spentNanos)
    }

    private static func entry(_ usage: KernelCache.Usage, of relation: String) -> LedgerEntry {
        let kind: LedgerEntry.Kind =
            switch usage.kind {
            case .ids: .valueNumbers
            case .index: .index
            case .bounds: .blockBounds
            case .values: .virtualColumn
            case .selections, .conditions: .selection
            }
        let name: String? =
            usage.kind == .conditions ? "constant conditions" : usage.column.isEmpty ? nil : usage.column
        return LedgerEntry(kind, relation: relation, name: name, bytes: usage.bytes, hits: usage.hits)
    }
}
