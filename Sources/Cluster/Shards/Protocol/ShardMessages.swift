// What workers ask each other about shards, over a link of kind "shard".
//
//   "do"        request                                  pieces of the answer
//   stage N     versions, index; then a frame: the plan  what StageRun gives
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

/// A stage is a piece of a plan, whose calls its holder binds by name. Only a worker of the same version is
/// sure to compute what the asking one has planned.
package struct StageVersion: Sendable {
    /// Raise it when a stage's bytes, an aggregate's state, or the meaning or presence of a function changes.
    package static let current = StageVersion(number: 3)
    /// For tests of a rolling upgrade.
    package static let previous = StageVersion(number: current.number - 1)

    private static let stage: String = "stage"

    private let number: Int

    /// A request's "do", which includes the version if it asks for a stage.
    func encoded(_ action: String) -> String { action == Self.stage ? "\(action) \(number)" : action }

    /// Throws `protocolViolation` for a stage of another version, after which the asking worker tries another copy.
    func decoded(_ action: String) throws(LeibrixError) -> String {
        guard action.hasPrefix(Self.stage) else { return action }
        guard action == encoded(Self.stage) else {
            throw LeibrixError(
                .protocolViolation, "it runs another release than the worker that planned the statement",
                hint: "Try again, and bring all workers to one release.")
        }
        return Self.stage
    }
}

/// A dataset that a stage reads from its holders' own replicas.
struct ReplicaVersion: Sendable {
    /// As the plan names it.
    let name: String
    /// The name in its key.
    let key: String
    /// As `DatasetEngine.servedRows` gives it.
    let version: String

    var json: JSON { ["replica": .string(name), "key": .string(key), "version": .string(version)] }
}

extension ReplicaVersion {
    init?(json: JSON) {
        guard let name = json["replica"]?.string, let version = json["version"]?.string else { return nil }
        self.init(name: name, key: json["key"]?.string ?? name, version: version)
    }
}

/// A sharded dataset at one state of its source.
struct ShardedVersion: Sendable {
    let dataset: TenantName
    /// As plans name it.
    var name: String
    /// Tells it from an earlier dataset of its name.
    let createdMicros: Int64
    let mark: String
    /// Of a dataset that is spread by date: who held its periods when this state was published.
    var workers: [String]?
    /// In a request: those that the stage joins to it.
    var replicas: [ReplicaVersion] = []

    init(_ record: DatasetRecord, mark: String = "") {
        (dataset, name, createdMicros, self.mark) = (record.spec.key, record.spec.name, record.id, mark)
    }

    /// What a snapshot of this name carries.
    func text(named name: String) -> String {
        var version = self
        version.name = name
        return version.json.text()
    }

    var json: JSON {
        [
            "tenant": .string(dataset.tenant), "dataset": .string(dataset.name), "created": .integer(createdMicros),
            "mark": .string(mark), "workers": workers.map { .array($0.map { .string($0) }) } ?? .null,
            "replicas": .array(replicas.map(\.json)), "name": .string(name),
        ]
    }

    init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let name = json["dataset"]?.string, let created = json["created"]?.integer, let mark = json["mark"]?.string else {
            return nil
        }
        (dataset, createdMicros, self.mark) = (TenantName(tenant, name), created, mark)
        self.name = json["name"]?.string ?? name
        workers = json["workers"]?.array?.compactMap(\.string)
        replicas = json["replicas"]?.array?.compactMap { ReplicaVersion(json: $0) } ?? []
    }
}

struct ShardRequest: Sendable {
    enum Action: String { case stage, describe, refresh, check }

    let action: Action
    /// At least one, all of one tenant.
    let versions: [ShardedVersion]
    let index: Int

    init(_ action: Action, _ versions: [ShardedVersion], index: Int) { (self.action, self.versions, self.index) = (action, versions, index) }

    /// In the place of a shard's index: the dataset itself.
    static let whole: Int = -1

    var shards: [TenantName] { versions.map { index == Self.whole ? $0.dataset : $0.dataset.shard(index) } }

    func json(_ stages: StageVersion) -> JSON {
        [
            "kind": "shard", "do": .string(stages.encoded(action.rawValue)),
            "versions": .array(versions.map(\.json)), "index": .integer(Int64(index)),
        ]
    }

    init(json: JSON, _ stages: StageVersion) throws(LeibrixError) {
        let versions = json["versions"]?.array?.compactMap { ShardedVersion(json: $0) } ?? []
        guard let action = Action(rawValue: try stages.decoded(json["do"]?.string ?? "")),
            let index = json["index"]?.integer, Set(versions.map(\.dataset.tenant)).count == 1
        else {
            throw LeibrixError(.protocolViolation, "a request for a shard cannot be read", hint: "Bring all workers to one release.")
        }
        self.init(action, versions, index: Int(index))
    }
}
