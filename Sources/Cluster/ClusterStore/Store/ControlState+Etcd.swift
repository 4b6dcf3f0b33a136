// Records as etcd has them, and back.
//
//   data/records/…    {"kind": "dataset", "value": {…}}
//   data/sets/…       {"token": 7, "mark": "…", "epochs": [{…}, …]}
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination
internal import EtcdClient

extension ControlRecord {
    var etcdValue: String {
        let (kind, value) = encoded
        return "{\"kind\":\"\(kind)\",\"value\":\(value)}"
    }

    init?(etcdValue: String) {
        guard let json = try? JSON.parse(etcdValue), let kind = json["kind"]?.string, let value = json["value"] else { return nil }
        self.init(kind: kind, value: value.text())
    }
}

/// A dataset's epochs as one record.
struct EpochSet: Sendable, Hashable {
    /// What one epoch adds to `text` at least, without the names of its tenant and dataset.
    static let epochBytesMin = 390

    /// Of the READY set: larger for each later one. 0 where nobody serves from this store.
    var token: Int64 = 0
    /// What the source said of its state.
    var mark: String?
    var epochs: [EpochRecord] = []
    /// Who loaded it first.
    var worker: String?

    var text: String {
        let json: JSON = [
            "token": .integer(token), "mark": .optional(mark), "worker": .optional(worker),
            "epochs": .array(epochs.map(\.json)),
        ]
        return json.text()
    }

    init() {}

    /// nil for what `text` does not write.
    init?(_ text: String) {
        guard let json = try? JSON.parse(text), let token = json["token"]?.integer, let items = json["epochs"]?.array else { return nil }
        self.token = token
        mark = json["mark"]?.string
        worker = json["worker"]?.string
        epochs = items.compactMap { EpochRecord(json: $0) }
        guard epochs.count == items.count else { return nil }
    }

    var ready: ReadySet { ReadySet(token: token, mark: mark, rows: Self.rows(epochs)) }

    static func rows(_ epochs: [EpochRecord]) -> [String: Int64] {
        Dictionary(epochs.filter { $0.state == .ready }.map { ($0.epochID, $0.rows) }) { $0 + $1 }
    }
}

extension ControlState {
    /// Throws `io` for a record that cannot be read: a store that is half understood must not decide what is READY.
    init(_ entries: [EtcdEntry], _ keys: ClusterKeys, revision: Int64) throws(LeibrixError) {
        self.init()
        self.revision = revision
        for entry in entries {
            if entry.key.hasPrefix(keys.sets), let set = EpochSet(entry.value) {
                epochs += set.epochs
            } else if entry.key.hasPrefix(keys.records), let record = ControlRecord(etcdValue: entry.value) {
                add(record)
            } else {
                throw LeibrixError(
                    .io, "the cluster's store holds a record that cannot be read: \(entry.key)",
                    hint: "A newer release may have written it: bring this one up to date.")
            }
        }
    }
}
