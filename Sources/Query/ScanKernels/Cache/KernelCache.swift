// What the kernels derive from one dataset: ids, indexes, bounds of blocks, selections and the memos of virtual
// columns. All of it is keyed by content, so nothing is ever stale, and an append adds to it without a rebuild.
//
// Queries build what they find missing, on their own threads, or leave it to a warm-up if it would delay them. Ids and
// indexes compete for the budget by saved work ÷ bytes, and something new displaces only what is worth less than half
// as much.
internal import CScanKernels
internal import Platform

package final class KernelCache: Sendable {
    package struct Index: Sendable {
        package let signature: String
        package let column: String
        package let epochs: Set<UInt64>
        package let bytes: Int
        package let hits: Int
        package let isLearned: Bool
    }

    struct State: Sendable {
        /// By signature.
        var columns: [String: ColumnCache] = [:]
        var selections: SelectionCache = SelectionCache()
        var conditions: SelectionCache = SelectionCache()
        var budget: Int = 0
        var runs: Int = 0
        var epochs: Set<UInt64> = []
        /// The names of the columns that CREATE INDEX has named.
        var declared: Set<String> = []
        /// Of those that the source has indexed.
        var advised: Set<String> = []

        var bytes: Int {
            columns.values.reduce(selections.bytes + conditions.bytes) {
                $0 + $1.bytes(of: .ids) + $1.index.bytes + $1.bounds.bytes + $1.values.bytes
            }
        }

        subscript(column: Column) -> ColumnCache {
            get { columns[column.signature] ?? ColumnCache(name: column.name) }
            _modify { yield &columns[column.signature, default: ColumnCache(name: column.name)] }
        }

        /// A declaration names a column, whose signature only a query tells.
        mutating func indexed(_ column: Column) -> ColumnCache {
            if declared.contains(column.name) { self[column].isIndexDeclared = true }
            if advised.contains(column.name), column.path == nil, column.distinct >= KernelLimits.advisedValuesMin,
                !self[column].wasIndexEvicted
            {
                self[column].isIndexAdvised = true
            }
            return self[column]
        }

        /// Evicts what is worth less than `worth` for each byte, if that frees enough. Returns whether there is room.
        mutating func makeRoom(for wanted: Int, worth: Double, sparing spared: (String, ColumnCache.Kind)? = nil)
            -> Bool
        {
            var missing = bytes + wanted - budget
            guard missing > 0 else { return true }
            var victims: [(signature: String, kind: ColumnCache.Kind, bytes: Int, worth: Double)] = []
            for (signature, column) in columns {
                for kind in ColumnCache.Kind.allCases where spared.map({ $0 != (signature, kind) }) ?? true {
                    let size = column.bytes(of: kind)
                    let own = column.benefit(of: kind, at: runs) / Double(size + 1)
                    if size > 0, own <= worth { victims.append((signature, kind, size, own)) }
                }
            }
            guard victims.reduce(0, { $0 + $1.bytes }) >= missing else { return false }
            for victim in victims.sorted(by: { $0.worth < $1.worth }) where missing > 0 {
                columns[victim.signature]?.evict(victim.kind)
                missing -= victim.bytes
            }
            return true
        }

        mutating func trim() {
            selections.limit(to: budget / KernelLimits.selectionShare)
            conditions.limit(to: budget / KernelLimits.selectionShare)
            _ = makeRoom(for: 0, worth: .infinity)
        }
    }

    let state: Lock<State> = Lock(State())

    package init() {}

    /// Runs an `lbx_kernel_request`, and returns its `lbx_kernel_status`.
    package func run(_ request: OpaquePointer) -> UInt32 {
        let request = unsafe Request(UnsafePointer<lbx_kernel_request>(request).pointee)
        do throws(KernelError) {
            if request.measures.isEmpty, request.order == nil {
                try IndexLookup(request: request, cache: self).run()
            } else {
                let run = KernelRun(request, cache: self)
                defer { extendLifetime(run) }
                try run.run()
            }
        } catch {
            return (error == .overflow ? LBX_KERNEL_OVERFLOW : LBX_KERNEL_HOST_FAILED).rawValue
        }
        return LBX_KERNEL_DONE.rawValue
    }

    /// The live relation in which a request looks rows up, and its name with the schema; nil for any other request.
    package static func table(of request: OpaquePointer) -> (context: UnsafeRawPointer, name: String)? {
        let native = unsafe UnsafePointer<lbx_kernel_request>(request)
        guard let context = unsafe native.pointee.table else { return nil }
        return unsafe (UnsafeRawPointer(context), String(cString: native.pointee.table_name))
    }

    package var bytes: Int { state.withLock { $0.bytes } }

    package func limit(to budget: Int) {
        state.withLock { state in
            state.budget = max(budget, 0)
            state.trim()
        }
    }

    package func declareIndexes(on names: Set<String>) {
        state.withLock { state in
            for dropped in exchange(&state.declared, with: names).subtracting(names) {
                for signature in state.columns.keys where state.columns[signature]?.name == dropped {
                    state.columns[signature]?.isIndexDeclared = false
                    state.columns[signature]?.evict(.index)
                }
            }
        }
    }

    /// They are wanted at once, and are worth no more than the work that they have saved.
    package func adviseIndexes(on names: Set<String>) {
        state.withLock { state in
            for dropped in exchange(&state.advised, with: names).subtracting(names) {
                for (signature, column) in state.columns where column.name == dropped && column.isIndexAdvised {
                    state.columns[signature]?.isIndexAdvised = false
                    if state.columns[signature]?.wantsIndex == false {
                        state.columns[signature]?.index.keep(epochs: [])
                    }
                }
            }
        }
    }

    package func keep(epochs: Set<UInt64>) {
        state.withLock { state in
            // An open row group is sealed only as the epochs change.
            let kept: Set<UInt64> = exchange(&state.epochs, with: epochs) == epochs ? epochs : epochs.subtracting([0])
            for signature in state.columns.keys { state.columns[signature]?.keep(epochs: kept) }
            state.conditions.keep(epochs: kept)
        }
    }

    /// Forgets all that was computed, but not which columns are worth an index.
    package func clear() {
        keep(epochs: [])
        state.withLock { $0.selections.limit(to: 0) }
    }

    /// The columns that have an index, or get one with the next query that filters by them.
    package var indexes: [Index] {
        let columns = state.withLock { $0.columns }.filter(\.value.wantsIndex)
        return columns.sorted { $0.key < $1.key }.map { signature, column in
            Index(
                signature: signature, column: column.name,
                epochs: Set(column.index.groups.keys.filter { !$0.isOpen }.map(\.epoch)),
                bytes: column.index.bytes, hits: column.indexHits,
                isLearned: column.indexDemand >= KernelLimits.indexDemandMin)
        }
    }

    package var indexSignatures: Set<String> {
        state.withLock {
            Set($0.columns.lazy.filter { $0.value.indexDemand >= KernelLimits.indexDemandMin }.map(\.key))
        }
    }

    /// For a column that had an index before a restart.
    package func restoreIndex(signature: String, column name: String) {
        state.withLock {
            $0.columns[signature, default: ColumnCache(name: name)].indexDemand = KernelLimits.indexDemandMin
        }
    }

    func blockBounds(of column: Column, _ chunk: Chunk, _ scan: Scan, _ worker: Worker) -> BlockBounds {
        let group = scan.group
        if let known = state.withLock({ $0.columns[column.signature]?.bounds.groups[group] }) { return known }
        let bounds = BlockBounds(chunk, rows: scan.rows, worker: worker)
        state.withLock { if $0.budget > 0, !group.isOpen { $0[column].bounds.add(bounds, for: group) } }
        return bounds
    }
}
