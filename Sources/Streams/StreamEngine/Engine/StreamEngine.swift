// The engine: sources, the streams over them, and who listens. Every entry passes one gate, so that a stream sees the rows
// of its sources in one order, whoever pushes; the gate is one uncontended atomic operation where one thread does.
public import Base
public import Columnar
public import Platform
public import SQLPlanning

public final class StreamEngine: @unchecked Sendable {
    let clock: Clock
    /// What evaluates expressions that the engine has no instructions for; set before streams are made.
    public var library: (any FunctionLibrary)?
    package let budget = StateBudget()
    private let gate = EngineGate()
    /// What system tables were told last.
    let reported = Lock(StreamEngineReport())
    var sources: [String: StreamSource] = [:]
    var streams: [String: StreamPipeline] = [:]
    var sinks: [String: Sink] = [:]
    var lookups: [String: LookupDefinition] = [:]
    /// Late rows that have a name, by it.
    var lates: [String: LateRows] = [:]
    var lastCheckpoint = 0
    /// What the last checkpoint consists of, and in which directory: none after one that failed.
    var lastWritten: (directory: String, contents: CheckpointStore.Contents)?
    /// One checkpoint at a time.
    let checkpointing = Lock(())
    let feeder = Lock<Feeder?>(nil)
    /// Sources with a buffer, by name.
    var buffered: [StreamSource] = []
    /// Streams in the order they were made: later ones may read earlier ones.
    var order: [String] = []
    /// Without one, every stream runs on the thread that pushes.
    var scheduler: TaskScheduler?

    public convenience init() { self.init(clock: .system) }

    /// Cores that keyed streams are spread over; with 1 everything runs where rows are pushed.
    public let cores: Int
    /// Whether filters and projections are compiled to machine code.
    let usesJIT: Bool

    /// With a clock of the caller's: a test's virtual one.
    public init(clock: Clock, cores: Int = 1, usesJIT: Bool = true) {
        self.usesJIT = usesJIT
        self.clock = clock
        self.cores = min(max(cores, 1), StreamLimits.coresMax)
    }

    deinit {
        feeder.withLock { $0 }?.cancel()
        gather()
    }

    /// Brings the cores to rest and what they have of one group together. Every entry but a push begins with it: what a push
    /// leaves on its way is seen by nobody.
    func gather() {
        for pipeline in streams.values where pipeline.task?.lane == nil { pipeline.gather() }
        for source in sources.values { source.release() }
    }

    /// For all but pushes.
    func withGate<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let result: Result<T, LeibrixError> = gate.withLock {
            gather()
            do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
        }
        return try result.get()
    }

    /// nil where somebody is inside.
    func tryGate<T>(_ body: () -> T) -> T? { gate.withLockIfFree(body) }

    @inline(__always)
    func enter<T>(_ body: () -> T) -> T { gate.withLock(body) }

    // MARK: definitions

    /// Makes a source. Its name is unique among sources and streams, without regard to case.
    public func createSource(_ definition: SourceDefinition) throws(LeibrixError) {
        try withGate { () throws(LeibrixError) in
            try checkName(definition.name)
            let source = try StreamSource(definition)
            sources[definition.name.lowercased()] = source
            if source.pending != nil {
                buffered.append(source)
                buffered.sort { $0.definition.name < $1.definition.name }
            }
        }
    }

    /// Makes a stream over sources and streams that are there. `late` is the name under which other streams read the rows that come too late
    /// for it, and `onLate` takes them too. `library` evaluates its expressions in the place of the engine's own.
    public func createStream(
        _ name: String, _ query: Query, _ options: StreamOptions = StreamOptions(), library: (any FunctionLibrary)? = nil, late lateName: String? = nil,
        onLate: ((borrowing StreamRows) -> Void)? = nil
    ) throws(LeibrixError) {
        try withGate { () throws(LeibrixError) in
            try checkName(name)
            let task = scheduler.map { StreamTask(name.lowercased(), $0) }
            let ownClock = task?.clock(clock) ?? clock
            let planned = try plan(query, options, library, clock: ownClock)
            // A new reader must not get the rows of earlier records.
            for input in Self.inputs(planned.node) {
                if let lane = producer(of: input)?.task?.lane { scheduler?.drain(lane) }
            }
            var late: LateRows?
            if let lateName {
                try checkName(lateName)
                late = try lateRows(lateName, of: name, planned.node)
                if let onLate { _ = late?.outlet.subscribe(onLate) }
                lates[lateName.lowercased()] = late
            }
            let pipeline = StreamPipeline(
                name, query, options, planned, late: late?.outlet, cores: cores, budget: budget, lateName: lateName,
                clock: ownClock)
            if let task { pipeline.schedule(as: task) { relation($0)?.node.kinds ?? [] } }
            startCompiling(pipeline)
            streams[name.lowercased()] = pipeline
            order.append(name.lowercased())
            for (input, head) in pipeline.heads { attach(head, to: input) }
        }
    }

    func plan(_ query: Query, _ options: StreamOptions, _ library: (any FunctionLibrary)?, clock: Clock? = nil)
        throws(LeibrixError) -> PlannedRelation
    {
        let clock = clock ?? self.clock
        let names = sources.values.map(\.definition.name) + streams.values.map(\.name) + lookups.values.map(\.name) + lates.values.map(\.name)
        return try StreamPlanner(lookUp: { self.relation($0) }, names: names.filter { !$0.contains("\u{1}") }, library: library ?? self.library, clock: clock, options: options).plan(query)
    }

    private func checkName(_ name: String) throws(LeibrixError) {
        let key = name.lowercased()
        guard sources[key] == nil, streams[key] == nil, lookups[key] == nil, lates[key] == nil else { throw LeibrixError(.streamDuplicate, "source or stream \"\(name)\" already exists") }
    }

    func relation(_ name: String) -> PlannedRelation? {
        sources[name]?.relation ?? streams[name]?.asInput ?? lookups[name].map(Self.relation) ?? lates[name]?.relation
    }

    private static func relation(_ lookup: LookupDefinition) -> PlannedRelation {
        PlannedRelation(
            node: PlanNode(kind: .input(lookup.name.lowercased()), types: lookup.columns.map(\.type)),
            columns: lookup.columns.map { Scope.Column(relation: lookup.name, name: $0.name, type: $0.type) }, times: [:], microsPerUnit: 1, changes: .append,
            lookup: lookup)
    }

    /// Makes rows by key known under a name: streams may join them (`FROM s JOIN name ON s.k = name.k`). Streams made over it keep
    /// `source` after `dropLookup`.
    public func createLookup(_ name: String, _ columns: [DataType.Field], _ source: any LookupSource) throws(LeibrixError) {
        try withGate { () throws(LeibrixError) in
            try checkName(name)
            for column in columns where column.type.laneKind == nil || column.type.isList {
                throw LeibrixError(.streamNotSupported, "a lookup's column \"\(column.name)\" cannot be of type \(column.type)", hint: "Leave the column out.")
            }
            lookups[name.lowercased()] = LookupDefinition(name: name, columns: columns, source: source)
        }
    }

    public func dropLookup(_ name: String) throws(LeibrixError) {
        try withGate { () throws(LeibrixError) in
            guard lookups.removeValue(forKey: name.lowercased()) != nil else { throw LeibrixError(.streamUndefined, "lookup \"\(name)\" does not exist") }
        }
    }

    private func attach(_ head: Operator, to input: String) {
        sources[input]?.attach(head)
        streams[input]?.outlet.attach(head)
        lates[input]?.outlet.attach(head)
    }

    private func detach(_ pipeline: StreamPipeline) {
        abandonBacklog(of: pipeline)
        for (input, head) in pipeline.heads {
            sources[input]?.detach(head)
            guard let outlet = streams[input]?.outlet ?? lates[input]?.outlet else { continue }
            if let task = producer(of: input)?.task {
                task.perform { outlet.detach(head) }
            } else {
                outlet.detach(head)
            }
        }
    }

    /// Frees the state of the streams that the budget has stopped. They keep their names, columns and inputs.
    package func unloadStopped() {
        enter {
            for key in order.reversed() {
                guard let pipeline = streams[key], pipeline.account.isStopped, !pipeline.isUnloaded else { continue }
                gather()
                detach(pipeline)
                streams[key] = pipeline.unloaded()
            }
        }
    }

    static func inputs(_ node: PlanNode) -> [String] {
        switch node.kind {
        case .input(let name): [name]
        case .filter(let child, _), .project(let child, _), .group(let child, _, _), .window(let child, _, _, _), .top(let child, _), .lookup(let child, _), .over(let child, _), .arrival(let child, _): inputs(child)
        case .union(let children): children.flatMap(inputs)
        case .join(let left, let right, _): inputs(left) + inputs(right)
        }
    }

    /// Drops a source or a stream. With `cascade` also the streams that read it; without, those are an error.
    public func drop(_ name: String, cascade: Bool = false) throws(LeibrixError) {
        try withGate { () throws(LeibrixError) in
            let key = name.lowercased()
            guard sources[key] != nil || streams[key] != nil else {
                throw LeibrixError(.streamUndefined, "source or stream \"\(name)\" does not exist")
            }
            try dropNow(key, cascade)
        }
    }

    private func dropNow(_ key: String, _ cascade: Bool) throws(LeibrixError) {
        let late = lates.first { $0.value.stream == key }?.key
        let readers = order.filter { reader in streams[reader]?.heads.contains { $0.input == key || $0.input == late } ?? false }
        if !readers.isEmpty && !cascade {
            throw LeibrixError(
                .streamInUse, "\"\(key)\" is read by other streams", detail: readers.joined(separator: ", "), hint: "Drop those first, or say CASCADE.")
        }
        for reader in readers where streams[reader] != nil { try dropNow(reader, true) }
        if let pipeline = streams.removeValue(forKey: key) {
            detach(pipeline)
            order.removeAll { $0 == key }
        }
        if let late { lates[late] = nil }
        buffered.removeAll { $0.definition.name.lowercased() == key }
        sources[key] = nil
    }

    /// The sources and streams that a stream reads, by their names in lower case; none for another name.
    public func inputs(of name: String) -> [String] { enter { Array(Set(streams[name.lowercased()]?.heads.map(\.input) ?? [])).sorted() } }

    /// Whether the rows of a source or stream stand, are taken back, or replace each other.
    public func changes(of name: String) -> RowChanges? { enter { relation(name.lowercased())?.changes } }

    /// The event time a stream has come to, in units of its source's time column; nil before the first row.
    public func watermark(of name: String) -> Int64? {
        let reached = enter { streams[name.lowercased()]?.snapshot.watermark }
        return reached == Int64.min ? nil : reached
    }

    // MARK: rows in and out

    /// A handle to push rows with.
    public func source(_ name: String) throws(LeibrixError) -> SourceHandle {
        try withGate { () throws(LeibrixError) in
            guard let source = sources[name.lowercased()] else { throw LeibrixError(.streamUndefined, "source \"\(name)\" does not exist") }
            return SourceHandle(self, source)
        }
    }

    /// The columns of a source or stream.
    public func columns(of name: String) throws(LeibrixError) -> [DataType.Field] {
        try withGate { () throws(LeibrixError) in
            guard let relation = relation(name.lowercased()) else { throw LeibrixError(.streamUndefined, "source or stream \"\(name)\" does not exist") }
            return relation.columns.map { DataType.Field($0.name, $0.type) }
        }
    }

    /// Calls `body` with every row that leaves a stream, on the thread that pushed it. `body` must not call the engine.
    public func subscribe(_ name: String, _ body: @escaping (borrowing StreamRows) -> Void) throws(LeibrixError) -> SubscriptionID {
        try withGate { () throws(LeibrixError) in
            guard let stream = streams[name.lowercased()] else { throw LeibrixError(.streamUndefined, "stream \"\(name)\" does not exist") }
            return SubscriptionID(stream: name.lowercased(), number: stream.outlet.subscribe(body))
        }
    }

    public func unsubscribe(_ id: SubscriptionID) { enter { streams[id.stream]?.outlet.unsubscribe(id.number) } }

    /// Tells every source the time: idle ones go on, and EMIT EVERY emits. Call it at least as often as the shortest interval.
    public func tick() {
        let now = clock.wallMicros()
        enter { for source in sources.values.sorted(by: { $0.definition.name < $1.definition.name }) { source.tick(now) } }
    }

    /// Says that these sources could not deliver rows since their last row or tick. That time is no idleness.
    package func interrupt(_ names: [String]) {
        let now: Int64 = clock.wallMicros()
        enter { for name in names.sorted() { sources[name.lowercased()]?.interrupt(until: now) } }
    }

    /// The input has ended: all that waits comes out, what is pending before it.
    public func finish() {
        feed()
        enter { for source in sources.values.sorted(by: { $0.definition.name < $1.definition.name }) { source.finish() } }
    }

    /// Counters of every operator, streams in the order they were made, operators from the input on.
    public var operators: [OperatorStatistics] {
        enter {
            gather()
            return order.flatMap { streams[$0]!.snapshot.operators }
        }
    }
}

/// Which subscription to end.
public struct SubscriptionID: Sendable, Hashable {
    let stream: String
    let number: Int
}
