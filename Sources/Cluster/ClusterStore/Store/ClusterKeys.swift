// Everything of the cluster in etcd, below one prefix:
//
//   generation                       which life of the store this is; one more after each restore
//   etcd-cluster                     etcd's id of its cluster, which a restored snapshot does not keep
//   leader                           the leading master: name and address, under its lease. Its create revision is the fence
//   data/records/{path}              tenants, users, catalogs, datasets, settings, by the paths of ControlKey
//   data/sets/{tenant}/{dataset}     a dataset's epochs, all in one record: a set is READY whole, by one write
//   version                          written for a number that nobody else has
//   secret                           what gateways prove to workers
//   last                             who committed last: the answer to a commit whose own answer was lost
//   workers/{worker}                 a worker's report, under its lease
//   session-blocks/{number}          the worker that last claimed this block of process ids
//   drained/{worker}                 a worker that is to hold nothing
//   assignments/{tenant}             where a tenant's sessions begin, and its datasets until they are placed
//   assignments/{tenant}/{dataset}   who is to hold a dataset
//   spreads/{tenant}/{dataset}#0     which workers hold which periods of a dataset that is spread by date
//   replicas                         the leader's cluster.replicas, for datasets that are made without a number of their own
//   homes/{tenant}                   where its tables and streams are; workers change it by compare-and-set
//   parts/{tenant}/{part}            the same for a database or a stream task with a home of its own
//   wanted/{tenant}/{part}           the worker that is to serve it; written by the leader, or for an administrator's move
//   part-placer                      a copy of `leader`, without which workers of 0.8 give no part a home
//   restore                          how far an unfinished `cluster restore` has come
//   requests/{worker}/{number}       what a worker asks the leader for, under the worker's lease
//   answers/{worker}/{number}        the leader's answer, under the same
internal import Catalog
internal import ControlStore
internal import Coordination

public struct ClusterKeys: Sendable, Hashable {
    public let prefix: String

    public init(prefix: String = "leibrix/") { self.prefix = prefix }

    var generation: String { prefix + "generation" }
    var etcdCluster: String { prefix + "etcd-cluster" }
    var leader: String { prefix + "leader" }
    var version: String { prefix + "version" }
    var last: String { prefix + "last" }
    var secret: String { prefix + "secret" }
    var data: String { prefix + "data/" }
    var records: String { data + "records/" }
    var sets: String { data + "sets/" }
    var workers: String { prefix + "workers/" }
    var sessionBlocks: String { prefix + "session-blocks/" }
    var drained: String { prefix + "drained/" }
    var assignments: String { prefix + "assignments/" }
    var spreads: String { prefix + "spreads/" }
    var replicas: String { prefix + "replicas" }
    var homes: String { prefix + "homes/" }
    var parts: String { prefix + "parts/" }
    var wanted: String { prefix + "wanted/" }
    var partPlacer: String { prefix + "part-placer" }
    var restore: String { prefix + "restore" }
    var requests: String { prefix + "requests/" }
    var answers: String { prefix + "answers/" }
    /// Beside the prefix, not below it: no follower needs to hear of every login.
    var connections: String { prefix.dropLast() + "-connections/" }

    func record(_ key: ControlKey) -> String { records + key.path }
    func set(_ dataset: TenantName) -> String { "\(sets)\(ControlKey.part(dataset.tenant))/\(ControlKey.part(dataset.name))" }
    func worker(_ name: String) -> String { workers + name }
    func home(_ tenant: String) -> String { homes + ControlKey.part(tenant) }
    func home(_ home: HomeID) -> String { home.part == nil ? self.home(home.tenant) : parts + Self.path(home) }
    func wanted(_ home: HomeID) -> String { wanted + Self.path(home) }
    private static func path(_ home: HomeID) -> String { "\(ControlKey.part(home.tenant))/\(home.part?.text ?? "")" }

    /// The part that a key below `prefix` is about; nil for another key, and for an unknown kind of part.
    static func part(_ key: String, after prefix: String) -> HomeID? {
        guard let fields = tail(key, after: prefix)?.split(separator: "/"), fields.count == 2 else { return nil }
        return HomePart(String(fields[1])).map { HomeID(name(fields[0]), $0) }
    }

    /// What follows a prefix of a key; nil for another's.
    static func tail(_ key: String, after prefix: String) -> String? {
        key.hasPrefix(prefix) ? String(key.dropFirst(prefix.count)) : nil
    }

    /// A name as it was before `ControlKey.part`.
    static func name(_ part: some StringProtocol) -> String {
        guard part.contains("%") else { return String(part) }
        return part.split(separator: "%2F", omittingEmptySubsequences: false).map { $0.split(separator: "%25", omittingEmptySubsequences: false).joined(separator: "%") }
            .joined(separator: "/")
    }
}
