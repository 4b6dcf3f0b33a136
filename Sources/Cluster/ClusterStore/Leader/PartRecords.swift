internal import Base
internal import Coordination
internal import EtcdClient

/// The keys of parts as the leader reads and writes them.
struct PartRecords: Sendable {
    /// A write that happens only if the key is as the leader last heard: an administrator may have asked for a move.
    struct Write: Sendable {
        let key: String
        let old: String?
        let new: String?

        var condition: EtcdCompare { old.map { .value(key, $0) } ?? .createRevision(key, 0) }
        var operation: EtcdOperation { new.map { .put(key, $0) } ?? .delete(.key(key)) }
    }

    private var placement = PartPlacement()
    private var values: [String: String] = [:]

    mutating func apply(_ key: String, _ value: String?, _ keys: ClusterKeys) {
        if let home = ClusterKeys.part(key, after: keys.parts) {
            placement.parts[home] = value.map { HomeRecord($0) }
        } else if let home = ClusterKeys.part(key, after: keys.wanted) {
            placement.wanted[home] = value
        } else if key != keys.leader && key != keys.partPlacer {
            return
        }
        values[key] = value
    }

    mutating func decide(
        homes: [String: HomeRecord], workers: [String: WorkerReport], _ keys: ClusterKeys, nowMS: Int64
    ) -> [Write] {
        var next: [(key: String, value: String?)] = []
        if let leader = values[keys.leader], leader != values[keys.partPlacer] {
            next.append((keys.partPlacer, leader))
        }
        for change in placement.decide(homes: homes, workers: workers, nowMS: nowMS) {
            switch change {
            case .want(let home, let worker): next.append((keys.wanted(home), worker))
            case .forget(let home): next.append((keys.home(home), nil))
            }
        }
        return next.map { Write(key: $0.key, old: values[$0.key], new: $0.value) }
    }
}
