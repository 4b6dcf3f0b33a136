// Who patches stored rows, and when. A statement that finds them outdated does it itself, if that costs less than doing
// without them. Otherwise, and for rows that nobody is reading, a background job does, since the earlier versions of the
// inputs are held until then. Once a change cannot be patched, the rows age as if there were no patches.
internal import DuckDBKit

/// Of stored rows that can be patched.
struct Patching: Sendable {
    /// A moving average of the patches that had dirty keys.
    var nanos: Int = 0
    /// When an input was first seen to differ.
    var changedAt: Double?
    /// A statement has found the change too large to wait for.
    var needsBackground: Bool = false
    var isInBackground: Bool = false
    /// So many rows are hidden that a whole build is due.
    var isFragmented: Bool = false
}

struct PatchBudget: Sendable, Equatable {
    /// Of the inputs' rows.
    let shareMax: Double
    /// For a patch that is running.
    let waitNanos: Int

    static let background: PatchBudget = PatchBudget(shareMax: StoredLimits.patchedShareMax, waitNanos: 0)
}

enum PatchOutcome: Sendable, Equatable {
    case patched(keys: Int, rows: Int, hiddenRows: Int, bytes: Int)
    /// The rows that other statements find are as they were.
    case skipped
    case tooLarge
    /// The reason has no value of a row in it.
    case impossible(reason: String)
}

extension SubqueryAdvisor {
    /// What a statement may spend on a patch; nil if it should do without the rows.
    func budget(forReaderOf key: Subquery.Digest) -> PatchBudget? {
        guard let record = records[key], let patching = record.patching, !patching.needsBackground else { return nil }
        let saved: Int = record.baselines.values.reduce(0, +) / max(record.baselines.count, 1)
        guard patching.nanos < saved else { return nil }
        let share: Double = Double(saved) / Double(max(record.cost.buildNanos, 1))
        return PatchBudget(shareMax: min(share, StoredLimits.patchedShareMax), waitNanos: saved)
    }

    /// `patchEnded` must follow for each.
    mutating func startBackgroundPatches(at now: Double) -> [Subquery.Digest] {
        let due: [Subquery.Digest] = records.compactMap { key, record in
            guard let patching = record.patching, !patching.isInBackground, let changedAt = patching.changedAt else {
                return nil
            }
            let delay: Double = record.change == .otherEpochs ? limits.datasetPatchSeconds : limits.tablePatchSeconds
            let tolerated: Double = (record.tolerances.keys.min() ?? .infinity) * StoredLimits.rebuildLeadShare
            return patching.needsBackground || now >= changedAt + min(delay, tolerated) ? key : nil
        }
        for key in due { records[key]?.patching?.isInBackground = true }
        return due
    }

    /// `isOverdrawn` says whether the tenant's account is, which pays for patches in the background.
    mutating func patchEnded(
        _ key: Subquery.Digest, _ outcome: PatchOutcome, nanos: Int, isInBackground: Bool, beganAt: Double,
        isOverdrawn: Bool = false
    ) {
        guard var record = records[key], var patching = record.patching else { return }
        defer { records[key] = record }
        record.patches.nanos += nanos
        if isInBackground { (patching.isInBackground, patching.needsBackground) = (false, false) }
        switch outcome {
        case .patched(let keys, let rows, let hiddenRows, let bytes):
            // One large change says little of the next.
            if keys > 0 { patching.nanos += (nanos - patching.nanos) / 4 }
            patching.changedAt = nil
            patching.isFragmented = Double(hiddenRows) > StoredLimits.hiddenShareMax * Double(rows + hiddenRows)
            (record.size, record.change) = ((rows, bytes), .current)
            record.patches.count += min(keys, 1)
            record.patches.keys += keys
            if isInBackground { record.currentAt = max(record.currentAt, beganAt) }
            if record.state == .stale { record.state = .ready }
        case .skipped: break
        case .tooLarge where !isInBackground: patching.needsBackground = true
        case .tooLarge: return record.stopPatching("too many rows have changed")
        case .impossible(let reason): return record.stopPatching(reason)
        }
        record.patching = patching
        if isInBackground, isOverdrawn, record.patches.nanos > record.savedNanos + record.cost.buildNanos {
            record.stopPatching("its patches cost more than it saved")
        }
    }

    /// The epochs that a refresh replaces must be freed at once.
    mutating func stopPatchingDatasets() {
        for (key, record) in records where record.patching != nil && record.tableBytes.count < record.inputs.count {
            records[key]?.stopPatching("datasets leave too little memory to compare two of their versions")
        }
    }
}
