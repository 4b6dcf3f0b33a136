package import Base
package import Catalog
internal import Columnar
internal import Connectors
internal import StreamEngine
internal import TaskProtocol

/// The tasks that some sharded sources share. Sources whose keys are spread alike are in one group, and can be joined.
package struct ShardGroup: Sendable, Hashable {
    /// That of its first source, for operators.
    package var name: String
    package var id: String
    package var count: Int

    package init(name: String, id: String, count: Int) { (self.name, self.id, self.count) = (name, id, count) }
}

/// How a source, or a query over sharded sources, is spread over tasks.
package struct Sharding: Sendable, Hashable {
    /// What a task's copy of an object knows of the original at the home.
    struct Copy: Sendable, Hashable {
        var origin: String
        /// Grows with each ALTER.
        var revision = 0
        /// The cut that it computes and delivers to the home.
        var cut: Int?
        var isOfView = false
        var cachesLookups = true
    }

    package static let options = ["shards", "shard_by", "key_format", "partitioner"]

    var group: ShardGroup
    // A source's.
    var key: TopicKey?
    var partitionCount = 0
    // A query's. Without cuts it runs whole in each task, and its rows stay there.
    var inputs: [String: TaskRelation] = [:]
    var output: TaskRelation?
    var cuts: [TaskCut] = []
    /// nil at the home.
    var copy: Copy?

    init(group: ShardGroup) { self.group = group }

    /// From a source's options of these names.
    package init(_ given: [SpecOption]) throws(LeibrixError) {
        var options = try OptionReader(given, subject: "source", code: .streamConfiguration)
        guard let count = try options.integer("shards", in: 1...Int64(TaskLimits.shardsMax)) else {
            throw LeibrixError(
                .streamConfiguration, "option \"\(given[0].name)\" needs the option shards",
                hint: "WITH (shards = 6, shard_by = 'column')", position: given[0].position)
        }
        group = ShardGroup(name: "", id: "", count: Int(count))
        key = try options.text("shard_by").map(TopicKey.init)
        guard key != nil || !options.has("key_format") && !options.has("partitioner") else {
            throw LeibrixError(
                .streamConfiguration, "key_format and partitioner need the option shard_by",
                hint: "Name the column that is the records' key.")
        }
        key?.format = try options.choice("key_format", default: .text)
        key?.partitioner = try options.choice("partitioner", default: .murmur2)
    }
}

extension StreamObject {
    /// Names the object between the home and its tasks. Unlike its number it is never used again.
    var origin: String { sharding?.copy?.origin ?? "\(number)-\(createdMicros)" }

    /// At the home: its rows are in the tasks alone, and what is here only stands for it.
    var runsInTasks: Bool { sharding.map { $0.copy == nil && $0.cuts.isEmpty } ?? false }

    /// At the home: the sources through which its cuts are read. No client can write their names.
    var cutSources: [String] {
        guard let sharding, sharding.copy == nil else { return [] }
        return sharding.cuts.indices.map { "\(name)\u{1}cut\($0)".lowercased() }
    }

    func cutName(_ cut: Int) -> String { "\(origin)/\(cut)" }

    /// The part of its query that runs here, if not all of it does.
    var split: QuerySplit? {
        guard let sharding, !sharding.cuts.isEmpty else { return nil }
        return QuerySplit(
            inputs: sharding.inputs, side: sharding.copy?.cut.map { .task(cut: $0) } ?? .home(sources: cutSources))
    }

    /// A source's share of its topic. The home, which reads nothing, checks options as task 0 would.
    func shard(of task: Int?) -> SourceShard? {
        sharding.map {
            SourceShard(index: task ?? 0, count: $0.group.count, partitionCount: $0.partitionCount, key: $0.key)
        }
    }
}
