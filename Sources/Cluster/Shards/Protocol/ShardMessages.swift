// What workers ask each other about shards, over a link of kind "shard".
//
//   "do"        request                                  pieces of the answer
//   stage       versions, index; then a frame: the plan  what StageRun gives
//   describe    one version, index                       JSON: columns, rows, distinct values
//   refresh     the same, its mark not looked at         none; it ends when the shard has loaded
//   check       the same                                 none; it fails as the shard's last load did
//
// Each frame of an answer ends with a byte that says what it is.
internal import Base
internal import Catalog

enum ShardFrame: UInt8 {
    case piece, failure, end
}

/// A sharded dataset at one state of its source.
struct ShardedVersion: Sendable {
    let dataset: TenantName
    /// Tells it from an earlier dataset of its name.
    let createdMicros: Int64
    let mark: String
    /// Of a dataset that is spread by date: who held its periods when this state was published.
    var workers: [String]?

    init(_ record: DatasetRecord, mark: String = "") { (dataset, createdMicros, self.mark) = (record.spec.key, record.createdMicros, mark) }

    var json: JSON {
        [
            "tenant": .string(dataset.tenant), "dataset": .string(dataset.name), "created": .integer(createdMicros),
            "mark": .string(mark), "workers": workers.map { .array($0.map { .string($0) }) } ?? .null,
        ]
    }

    init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let name = json["dataset"]?.string, let created = json["created"]?.integer, let mark = json["mark"]?.string else {
            return nil
        }
        (dataset, createdMicros, self.mark) = (TenantName(tenant, name), created, mark)
        workers = json["workers"]?.array?.compactMap(\.string)
    }
}

struct ShardRequest: Sendable {
    enum Action: String { case stage, describe, refresh, check }

    let action: Action
    /// At least one, all of one tenant.
    let versions: [ShardedVersion]
    let index: Int

    init(_ action: Action, _ versions: [ShardedVersion], index: Int) { (self.action, self.versions, self.index) = (action, versions, index) }

    var shards: [TenantName] { versions.map { $0.dataset.shard(index) } }
    var json: JSON { ["kind": "shard", "do": .string(action.rawValue), "versions": .array(versions.map(\.json)), "index": .integer(Int64(index))] }

    init(json: JSON) throws(LeibrixError) {
        let versions = json["versions"]?.array?.compactMap { ShardedVersion(json: $0) } ?? []
        guard let action = json["do"]?.string.flatMap(Action.init), let index = json["index"]?.integer, Set(versions.map(\.dataset.tenant)).count == 1 else {
            throw LeibrixError(.protocolViolation, "a request for a shard cannot be read", hint: "Bring all workers to one release.")
        }
        self.init(action, versions, index: Int(index))
    }
}
