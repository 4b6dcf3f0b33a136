internal import Base
internal import Catalog
internal import ControlStore
internal import EtcdClient

/// Writes of records as operations on etcd: epochs are changes of their dataset's one record, which must still be the one that was read.
struct SetChange {
    private(set) var operations: [EtcdOperation] = []
    private(set) var compares: [EtcdCompare] = []

    init(_ writes: [ControlWrite], _ keys: ClusterKeys, read: (String) throws(LeibrixError) -> EtcdEntry?) throws(LeibrixError) {
        var sets: [TenantName: [ControlWrite]] = [:]
        // The last write of a record counts; etcd takes one operation a key.
        var records: [String: EtcdOperation] = [:]
        for write in writes {
            switch write {
            case .put(.epoch(let epoch)): sets[epoch.datasetKey, default: []].append(write)
            case .delete(.epoch(let dataset, _, _)): sets[dataset, default: []].append(write)
            case .put(let record): records[keys.record(record.key)] = .put(keys.record(record.key), record.etcdValue)
            case .delete(let key): records[keys.record(key)] = .delete(.key(keys.record(key)))
            }
        }
        operations = records.sorted { $0.key < $1.key }.map(\.value)
        for (dataset, writes) in sets.sorted(by: { $0.key < $1.key }) {
            let key = keys.set(dataset)
            let entry = try read(key)
            guard var set = entry.map({ EpochSet($0.value) }) ?? EpochSet() else {
                throw LeibrixError(.io, "the cluster's store holds a record that cannot be read: \(key)")
            }
            Self.apply(writes, to: &set.epochs)
            compares.append(.modRevision(key, entry?.modRevision ?? 0))
            operations.append(set.epochs.isEmpty ? .delete(.key(key)) : .put(key, set.text))
        }
    }

    private static func apply(_ writes: [ControlWrite], to epochs: inout [EpochRecord]) {
        var places = Dictionary(epochs.enumerated().map { (EpochPlace($0.element), $0.offset) }) { $1 }
        var gone: Set<EpochPlace> = []
        for write in writes {
            switch write {
            case .put(.epoch(let epoch)):
                let place = EpochPlace(epoch)
                gone.remove(place)
                if let at = places[place] {
                    epochs[at] = epoch
                } else {
                    places[place] = epochs.count
                    epochs.append(epoch)
                }
            case .delete(.epoch(_, let epochID, let version)): gone.insert(EpochPlace(epochID: epochID, version: version))
            default: break
            }
        }
        epochs.removeAll { gone.contains(EpochPlace($0)) }
    }
}

private struct EpochPlace: Hashable {
    let epochID: String
    let version: Int64

    init(epochID: String, version: Int64) {
        self.epochID = epochID
        self.version = version
    }

    init(_ epoch: EpochRecord) { self.init(epochID: epoch.epochID, version: epoch.version) }
}
