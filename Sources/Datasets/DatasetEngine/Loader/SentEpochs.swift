internal import Base
internal import Catalog

/// The READY epochs that a loader has been told of, so that the next load's message has only what differs. The engine
/// and the loader each have a copy. They stay equal because a loader whose request has failed is not used again.
struct SentEpochs: Sendable {
    private var datasets: [TenantName: [EpochVersion: EpochRecord]] = [:]

    /// On the engine's side: returns the message from which `receive` makes `ready`.
    mutating func send(_ ready: [EpochRecord], of dataset: TenantName) -> JSON {
        var epochs: [EpochVersion: EpochRecord] = datasets.removeValue(forKey: dataset) ?? [:]
        let isFull: Bool = datasets.values.reduce(ready.count) { $0 + $1.count } > DatasetLimits.sentEpochsMax
        if isFull { (datasets, epochs) = ([:], [:]) }
        let changed: [EpochRecord] = ready.filter { epochs.updateValue($0, forKey: $0.versionKey) != $0 }
        let versions: Set<EpochVersion> = Set(ready.map(\.versionKey))
        let gone: [EpochVersion] = epochs.keys.filter { !versions.contains($0) }
        for version in gone { epochs[version] = nil }
        datasets[dataset] = epochs
        return [
            "reset": .bool(isFull), "changed": .array(changed.map(\.json)), "gone": .array(gone.map(\.json)),
            "count": .integer(Int64(epochs.count)),
        ]
    }

    /// On the loader's side. A message may be received twice. Returns nil if it does not fit what is known here.
    mutating func receive(_ message: JSON, of dataset: TenantName) -> [EpochRecord]? {
        guard let changed = message["changed"]?.all({ EpochRecord(json: $0) }),
            let gone = message["gone"]?.all({ EpochVersion(json: $0) })
        else { return nil }
        if message["reset"]?.bool == true { datasets = [:] }
        var epochs: [EpochVersion: EpochRecord] = datasets.removeValue(forKey: dataset) ?? [:]
        for version in gone { epochs[version] = nil }
        for record in changed { epochs[record.versionKey] = record }
        datasets[dataset] = epochs
        return message["count"]?.integer == Int64(epochs.count) ? Array(epochs.values) : nil
    }
}
