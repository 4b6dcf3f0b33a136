// At the home: decides where a new source, stream, view or sink runs, and refuses what tasks cannot do.
//
//   streams and Kafka sinks that need no other task's rows    whole in each task; the rows stay there
//   all others                                                cut; the rows end up at the home
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

struct ShardPlanner {
    private static let groupNameBytesMax = 100

    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    private static func refusal(_ message: String, _ hint: String) -> LeibrixError {
        LeibrixError(.streamNotSupported, message, hint: hint)
    }

    // MARK: Sources

    /// Checks a new source that has its columns, and asks the broker for its partitions. Changes nothing. Blocks.
    func prepare(_ source: inout StreamObject) throws(LeibrixError) {
        guard let sharding = source.sharding else { return }
        guard source.connector?.lowercased() == "kafka" else { throw Self.needsKafka }
        guard host.configuration.taskRole?.registry != nil else {
            throw Self.refusal(
                "option \"shards\" needs a cluster", "Leave it out: one server spreads keyed streams over its cores.")
        }
        guard source.eventTime?.key == nil, source.eventTime?.partition == nil else {
            throw Self.refusal(
                "a sharded source cannot have watermark_key or partition",
                "Leave it out: each task keeps the event time of its own partitions.")
        }
        if let key = sharding.key, ![.smallInt, .integer, .bigInt, .varchar].contains(source.keyType) {
            throw LeibrixError(
                .streamConfiguration, "shard_by names an integer or text column of the source, not \"\(key.column)\"",
                hint: "It is the column by which producers choose a record's partition.")
        }
        guard let count = try host.makeRunner(source)?.partitionCount() else { throw Self.needsKafka }
        guard count >= sharding.group.count else {
            throw LeibrixError(
                .streamConfiguration, "the topic has \(count) partitions, too few for \(sharding.group.count) shards",
                hint: "Each task reads whole partitions: say shards = \(count), or a divisor of it.")
        }
        source.sharding?.partitionCount = count
    }

    static var needsKafka: LeibrixError {
        refusal("only a source FROM KAFKA can have shards", "Write the rows into a topic, and read that.")
    }

    private func chooseGroup(of source: inout StreamObject) throws(LeibrixError) {
        guard let sharding = source.sharding else { return }
        guard let registry = host.configuration.taskRole?.registry, sharding.partitionCount > 0 else {
            throw Self.needsKafka
        }
        let peer = host.objects.first { $0.kind == .source && $0.name != source.name && $0.isSpread(like: source) }
        if let group = peer?.sharding?.group {
            source.sharding?.group = group
            return
        }
        var name = source.name
        while name.utf8.count > Self.groupNameBytesMax { name.removeLast() }
        let group = ShardGroup(name: name, id: Value.hexadecimal(Random.bytes(8)), count: sharding.group.count)
        // First, so that no source is ever without tasks. Tasks without a source are dropped by `TaskHome`.
        try registry.cluster.declare(group)
        source.sharding?.group = group
    }

    // MARK: Queries

    /// The object with its `sharding`. While definitions are locked, unless it follows tables.
    func placed(_ wanted: StreamObject) throws(LeibrixError) -> StreamObject {
        var object = wanted
        if object.kind == .source { try chooseGroup(of: &object) } else { try placeQuery(of: &object) }
        return object
    }

    private func placeQuery(of object: inout StreamObject) throws(LeibrixError) {
        let inputs = try inputs(of: object)
        guard let first = inputs.first(where: \.runsInTasks), let group = first.sharding?.group else { return }
        try checkInputs(inputs, of: object, sharded: first)
        var sharding = Sharding(group: group)
        for input in inputs { sharding.inputs[input.name.lowercased()] = input.taskRelation }
        let connector = object.connector?.lowercased()
        let mayStay = object.kind == .stream || object.kind == .sink && connector == "kafka"
        if object.query == nil, !mayStay { object.query = "SELECT * FROM \(sqlIdentifier(first.name))" }
        if object.query != nil { try plan(object, mayStay: mayStay, into: &sharding) }
        if sharding.output != nil, ["file", "files", "websocket"].contains(connector) {
            throw Self.refusal(
                "tasks of a sharded source cannot write into \(connector?.uppercased() ?? "")",
                "Sink into Kafka, or from a materialized view, whose rows are in one place.")
        }
        object.sharding = sharding
    }

    private func inputs(of object: StreamObject) throws(LeibrixError) -> [StreamObject] {
        guard host.objects.contains(where: \.runsInTasks) else { return [] }
        let names =
            object.query == nil
            ? [object.input].compactMap(\.self)
            : try host.parser.read(object).relations.filter(\.isInPublic).map(\.name)
        return names.compactMap { host.object($0) ?? host.object($0.lowercased()) }.filter { $0.kind != .lookup }
    }

    private func checkInputs(_ inputs: [StreamObject], of object: StreamObject, sharded: StreamObject)
        throws(LeibrixError)
    {
        let subject = "a query over \"\(sharded.name)\", which is sharded,"
        if let table = object.tables.first {
            throw Self.refusal(
                "\(subject) cannot follow table \"\(table.name)\"",
                "Look its rows up: JOIN \(table.name) FOR SYSTEM_TIME AS OF PROCTIME().")
        }
        if let other = inputs.first(where: { !$0.runsInTasks || $0.sharding?.group != sharded.sharding?.group }) {
            throw Self.refusal(
                "\(subject) cannot read \"\(other.name)\" too",
                "Both need the same shards, key_format, partitioner and number of partitions. "
                    + "Otherwise aggregate the sharded rows in a materialized view, and read that.")
        }
        if let function = host.tables?.catalog.functions(calledBy: object.query ?? "").first {
            throw Self.refusal(
                "\(subject) cannot call the user's function \(function.name)()",
                "Write its expression into the query, or call it in a query over a materialized view.")
        }
        guard object.lateName == nil else {
            throw Self.refusal("\(subject) cannot have LATE DATA TO", "Raise the watermark's delay, or ALLOW LATENESS.")
        }
    }

    private func plan(_ object: StreamObject, mayStay: Bool, into sharding: inout Sharding) throws(LeibrixError) {
        // Its lookups must be known to the engine meanwhile, beside those of an object that it replaces.
        var trial = object
        trial.name += "\u{1}planned"
        defer {
            host.dropSources(trial)
            host.dropLibrary(trial)
        }
        try host.atRest { () throws(LeibrixError) in try host.makeSources(trial) }
        let query = try host.following(trial, host.parser.read(trial))
        let (options, library, inputs) = (StreamHost.options(trial), host.library(trial), sharding.inputs)
        sharding.output = try host.engine.taskRelation(of: query, options, library: library, inputs: inputs)
        if mayStay, sharding.output != nil { return }
        sharding.cuts = try host.engine.cuts(of: query, options, library: library, inputs: inputs)
    }

    // MARK: What sharded objects refuse

    static func insertion(into source: StreamObject) -> LeibrixError {
        refusal(
            "source \"\(source.name)\" is sharded, and takes rows from its topic alone", "Produce them to the topic.")
    }

    static func subscription(to stream: StreamObject) -> LeibrixError {
        refusal(
            "the rows of \"\(stream.name)\" stay in the tasks of a sharded source",
            "Subscribe to a materialized view over it, or sink it into Kafka.")
    }

    func requireRestorable() throws(LeibrixError) {
        guard let source = host.objects.first(where: { $0.sharding != nil }) else { return }
        throw LeibrixError(
            .streamNotSupported, "source \"\(source.name)\" is sharded, and its tasks do not go back",
            hint: "Create it again, with start = 'a timestamp'. \(StreamHost.readersLossWarning)", sqlState: "55000")
    }
}

extension StreamObject {
    private var keyColumn: Int? { columns.firstIndex { $0.name == sharding?.key?.column } }
    fileprivate var keyType: DataType? { keyColumn.map { columns[$0].type } }

    fileprivate var taskRelation: TaskRelation? {
        kind == .source ? TaskRelation(keys: keyColumn.map { [$0] } ?? [], isAggregated: false) : sharding?.output
    }

    /// Whether equal keys of both sources are in partitions of the same number.
    fileprivate func isSpread(like other: StreamObject) -> Bool {
        guard let own = sharding, let theirs = other.sharding else { return false }
        return own.group.count == theirs.group.count && own.partitionCount == theirs.partitionCount
            && own.key?.format == theirs.key?.format && own.key?.partitioner == theirs.key?.partitioner
            && (own.key?.format != .binary || keyType == other.keyType)
            && (own.key?.format != .json || own.key?.column == theirs.key?.column)
    }
}
