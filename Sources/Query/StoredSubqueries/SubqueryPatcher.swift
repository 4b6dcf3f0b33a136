// Brings the rows of one build to other versions of its inputs, by computing the keys that a change reaches again
// (ADR 0050). It runs on the thread of whoever asks, on a connection and with a plan of its own.
internal import Acceleration
internal import Base
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

/// Its variables change only inside a patch, and `Patcher` admits one at a time.
final class SubqueryPatcher: @unchecked Sendable {
    var keyName: String? { plan.keyName }
    private let plan: PatchPlan
    /// Groups from this number on come from patches.
    private let firstAppended: Int
    /// Those that statements find.
    private var rows: StoredRows
    private var nextGroup: Int
    private var revision: Int = 0
    private let fault: PlantedFault?

    init(_ plan: PatchPlan, _ rows: StoredRows, fault: PlantedFault?) {
        (self.plan, self.rows, self.fault) = (plan, rows, fault)
        (firstAppended, nextGroup) = (rows.groups.count, rows.groups.count)
    }

    /// `publish` gets the rows that statements find from then on, before the next patch can begin.
    func patch(for request: PatchRequest?, _ budget: PatchBudget, publish: (StoredRows) -> Void) -> PatchOutcome {
        let began: UInt64 = Clock.system.monotonicNanos()
        let outcome: PatchOutcome? = plan.patcher.withPatch(
            for: request, shareMax: budget.shareMax, waitNanos: budget.waitNanos
        ) { patch in
            // A statement's snapshot may have any age.
            let outcome: PatchOutcome = complete(patch, currentAt: request == nil ? began : nil)
            guard patch.isForward else { return .skipped }
            publish(rows)
            return outcome
        }
        return outcome ?? .skipped
    }

    private func complete(_ patch: Patch, currentAt: UInt64?) -> PatchOutcome {
        switch patch.status {
        case .ready, .empty: break
        case .skipped: return .skipped
        case .tooLarge: return .tooLarge
        case .failed: return .impossible(reason: "its inputs could not be compared")
        case .noKey(let relation):
            let cause: String = keyName.map { "no equality leads from there to its key \($0)" } ?? "it has no key"
            return .impossible(reason: "\(relation) has changed, and \(cause)")
        }
        guard revision < TableEpoch.hiddenMax else { return .impossible(reason: "it was patched \(revision) times") }
        do throws(LeibrixError) {
            let made: (rows: StoredRows, computed: Int)? = patch.status == .ready ? try apply(patch) : nil
            guard patch.commit(made?.rows.snapshot, computed: made?.computed ?? 0, currentAt: currentAt) else {
                return .impossible(reason: "the rows of a patch could not be stored")
            }
            if patch.isForward, let made { rows = made.rows }
            return .patched(keys: patch.keys, rows: rows.count, hiddenRows: rows.hiddenCount, bytes: rows.bytes)
        } catch {
            // The message may show a row that the statement's user cannot see.
            return error.code == .cancelled
                ? .skipped : .impossible(reason: "a patch failed with SQLSTATE \(error.sqlState)")
        }
    }

    private func apply(_ patch: Patch) throws(LeibrixError) -> (rows: StoredRows, computed: Int) {
        var packer: RowPacker = try plan.run(bytesMax: max(rows.bytes, StoredLimits.bytesMin))
        let (computed, now): (Int, Double) = (packer.rows, SubqueryStore.now)
        revision += 1
        var groups: [StoredRows.Group] = rows.groups.enumerated().map { index, group in
            patch.remaining(inGroup: index, rows: group.image.rows).map {
                StoredRows.Group(number: group.number, group.image, visible: $0, revision: revision, at: now)
            } ?? group
        }
        if fault == .unhiddenRows { groups = rows.groups }
        let remaining: Int = groups.reduce(0) { $0 + $1.count }
        // Each appended group is at most half of the one before it, so they stay few, and a row is copied seldom.
        while computed > 0, let last = groups.last, last.number >= firstAppended,
            last.count <= max(2 * packer.rows, StoredLimits.appendedRowsMin),
            last.count + packer.rows <= rowGroupRowsMax
        {
            groups.removeLast()
            try patch.readRemaining(inGroup: groups.count, rows: last.image.rows, rows.layout.columns) {
                (batch) throws(LeibrixError) in try packer.append(batch)
            }
        }
        for image in packer.finish() {
            groups.append(StoredRows.Group(number: nextGroup, image, revision: revision, at: now))
            nextGroup += 1
        }
        let patched = try StoredRows(rows.layout, groups.filter { $0.count > 0 })
        let hasAllRows: Bool = InvariantWatch.holds(
            patched.count == remaining + computed, "a patch leaves the remaining rows and the computed ones")
        // Partials of stored rows are cached under these ids.
        let earlier: [UInt64: StoredRows.Group] = Dictionary(rows.groups.map { ($0.epoch, $0) }) { first, _ in first }
        let hasOwnIDs: Bool = InvariantWatch.holds(
            groups.allSatisfy { (earlier[$0.epoch] ?? $0) === $0 }
                && zip(groups, groups.dropFirst()).allSatisfy { $0.number < $1.number },
            "a row group that a patch has changed is a new epoch")
        guard hasAllRows, hasOwnIDs else { throw LeibrixError(.brokenInvariant, "a patch has failed its check") }
        return (patched, computed)
    }
}
