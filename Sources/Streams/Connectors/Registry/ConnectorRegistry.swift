// Connectors by name. A program that embeds the library adds its own.
public import Base
public import Catalog
public import Columnar
internal import Platform

public final class ConnectorRegistry: Sendable {
    /// Makes a connector: takes its own options from the reader, and throws for values they cannot have.
    public typealias MakeSource = @Sendable (ConnectorSpec, ConnectorContext, RunnerSettings, inout OptionReader) throws(LeibrixError) -> any SourceConnector
    public typealias MakeSink = @Sendable (ConnectorSpec, ConnectorContext, inout OptionReader) throws(LeibrixError) -> any SinkConnector
    public typealias MakeLookup = @Sendable (ConnectorSpec, ConnectorContext, inout OptionReader) throws(LeibrixError) -> any LookupConnector
    public typealias MakeTransactionalSink =
        @Sendable (ConnectorSpec, ConnectorContext, inout OptionReader) throws(LeibrixError) -> any TransactionalSink
    /// Asks the other system for the columns of a source that names none. Blocks.
    public typealias InferColumns =
        @Sendable (ConnectorSpec, ConnectorContext, inout OptionReader) throws(LeibrixError) -> [DataType.Field]

    private struct Source {
        var options: [String]
        var make: MakeSource
        var defaults = RunnerSettings()
        var infer: InferColumns?
    }
    private struct Sink {
        var options: [String]
        var make: MakeSink
    }
    private struct Lookup {
        var options: [String]
        var isWhole: Bool
        var make: MakeLookup
    }
    private struct State {
        var lookups: [String: Lookup] = [:]
        var sources: [String: Source] = [:]
        var sinks: [String: Sink] = [:]
        var transactional: [String: (options: [String], make: MakeTransactionalSink)] = [:]
    }

    private let state = Lock(State())

    /// With the connectors of this library: FILES (or FILE) both ways, GENERATOR.
    public init() {
        for name in ["files", "file"] {
            addSource(name, options: FileConnectors.sourceOptions, FileConnectors.makeSource)
            addSink(name, options: FileConnectors.sinkOptions, FileConnectors.makeSink)
        }
        addSource("generator", options: GeneratorConnector.options, GeneratorConnector.make)
    }

    /// `options` are the names the connector takes, beside those of every source; one that ends in a dot takes any rest.
    public func addSource(_ kind: String, options: [String], _ make: @escaping MakeSource) {
        state.withLock { $0.sources[kind.lowercased()] = Source(options: options, make: make) }
    }

    /// The same with the connector's own defaults for the options of every source, and a way to find its columns.
    public func addSource(
        _ kind: String, options: [String], defaults: RunnerSettings, infer: InferColumns?, _ make: @escaping MakeSource
    ) {
        let source = Source(options: options, make: make, defaults: defaults, infer: infer)
        state.withLock { $0.sources[kind.lowercased()] = source }
    }

    /// A sink that `addSink` has added under the same name takes precedence.
    public func addTransactionalSink(_ kind: String, options: [String], _ make: @escaping MakeTransactionalSink) {
        state.withLock { $0.transactional[kind.lowercased()] = (options, make) }
    }

    public func addSink(_ kind: String, options: [String], _ make: @escaping MakeSink) {
        state.withLock { $0.sinks[kind.lowercased()] = Sink(options: options, make: make) }
    }

    /// `isWhole`: a table whose strategy is not said is read as a whole.
    public func addLookup(_ kind: String, options: [String], isWhole: Bool = false, _ make: @escaping MakeLookup) {
        state.withLock { $0.lookups[kind.lowercased()] = Lookup(options: options, isWhole: isWhole, make: make) }
    }

    /// Adds another registry's sources and transactional sinks. A program's own of the same name stay.
    package func addMissing(from other: ConnectorRegistry) {
        let added = other.state.withLock { $0 }
        state.withLock { state in
            state.sources.merge(added.sources) { own, _ in own }
            state.transactional.merge(added.transactional) { own, _ in own }
        }
    }

    public var lookupKinds: [String] { state.withLock { $0.lookups.keys.map { $0.uppercased() }.sorted() } }
    public var sourceKinds: [String] { state.withLock { $0.sources.keys.map { $0.uppercased() }.sorted() } }
    public var sinkKinds: [String] {
        state.withLock { Set($0.sinks.keys).union($0.transactional.keys).map { $0.uppercased() }.sorted() }
    }

    /// A runner for a source's connector, not yet started. Everything the statement says is checked here, nothing is read yet.
    public func makeSource(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> SourceRunner {
        guard let source = state.withLock({ $0.sources[spec.kind.lowercased()] }) else {
            throw Self.unknown("source", spec.kind, sourceKinds)
        }
        var options = try OptionReader(try spec.expanded(context), subject: "\(spec.kind.uppercased()) source", code: .streamConfiguration)
        let settings = try RunnerSettings.take(from: &options, defaults: source.defaults)
        let connector = try source.make(spec, context, settings, &options)
        try options.finish(allowed: source.options + RunnerSettings.options)
        let letters = context.deadLetterFolder.map { $0 + "/" + Self.fileName(spec.name) + ".jsonl" }
        let runner = SourceRunner(
            spec.name, connector, kind: spec.kind.uppercased(), settings: settings, deadLetterPath: letters,
            clock: context.clock)
        runner.access = ConnectorAccess(spec, context)
        runner.shard = context.shard
        return runner
    }

    /// The columns of a source that names none. Blocks.
    public func inferColumns(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> [DataType
        .Field]
    {
        guard let source = state.withLock({ $0.sources[spec.kind.lowercased()] }) else {
            throw Self.unknown("source", spec.kind, sourceKinds)
        }
        var options = try OptionReader(try spec.expanded(context), subject: "source", code: .streamConfiguration)
        let columns = try source.infer?(spec, context, &options) ?? []
        guard (1...ConnectorLimits.inferredColumnsMax).contains(columns.count) else {
            let message = columns.isEmpty ? "a source has at least one column" : "the records have too many columns"
            throw LeibrixError(.streamConfiguration, message, hint: "CREATE SOURCE \(spec.name) (column type, …)")
        }
        return columns
    }

    /// nil where the connector is no transactional one. Nothing is connected yet.
    public func makeTransactionalSink(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> (
        any TransactionalSink
    )? {
        let kind = spec.kind.lowercased()
        guard let sink = state.withLock({ $0.sinks[kind] == nil ? $0.transactional[kind] : nil }) else { return nil }
        var options = try sinkOptions(spec, context).own
        _ = try BatchBuilder(spec.columns.map(\.type), capacity: 1)
        let connector = try sink.make(spec, context, &options)
        try options.finish(allowed: sink.options + pacingOptions(spec))
        return connector
    }

    /// A sink for the engine, or for a host that reads streams by itself.
    public func makeSink(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> ConnectedSink {
        guard let sink = state.withLock({ $0.sinks[spec.kind.lowercased()] }) else { throw Self.unknown("sink", spec.kind, sinkKinds) }
        var options = try sinkOptions(spec, context).own
        let connector = try sink.make(spec, context, &options)
        try options.finish(allowed: sink.options + pacingOptions(spec))
        return try ConnectedSink(connector, columns: spec.columns)
    }

    /// What a sink's options say of retries, its circuit breaker and its rate.
    package func makePacing(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> SinkPacing {
        try sinkOptions(spec, context).pacing
    }

    /// The options of every sink, but for those that the connector declares itself.
    private func pacingOptions(_ spec: ConnectorSpec) -> [String] {
        let kind = spec.kind.lowercased()
        let own = state.withLock { $0.sinks[kind]?.options ?? $0.transactional[kind]?.options ?? [] }
        return SinkPacing.options.filter { !own.contains($0) }
    }

    private func sinkOptions(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> (
        own: OptionReader, pacing: SinkPacing
    ) {
        let subject = "\(spec.kind.uppercased()) sink"
        var own = try OptionReader(try spec.expanded(context), subject: subject, code: .streamConfiguration)
        let given = pacingOptions(spec).compactMap { own.take($0) }
        return (own, try SinkPacing(given, subject: subject))
    }

    /// A lookup table's connector, of which nothing is read yet, and how its rows are to be kept.
    public func makeLookup(_ spec: ConnectorSpec, _ context: ConnectorContext) throws(LeibrixError) -> (connector: any LookupConnector, settings: LookupSettings) {
        guard let lookup = state.withLock({ $0.lookups[spec.kind.lowercased()] }) else { throw Self.unknown("lookup", spec.kind, lookupKinds) }
        var options = try OptionReader(try spec.expanded(context), subject: "\(spec.kind.uppercased()) lookup table", code: .streamConfiguration)
        var settings = try LookupSettings.take(lookup.isWhole ? .replicated : .onDemand, from: &options)
        if settings.strategy == .onDemand { settings.bytesMax = min(settings.bytesMax, context.memory.bytesMax) }
        let connector = try lookup.make(spec, context, &options)
        try options.finish(allowed: lookup.options + LookupSettings.options)
        return (connector, settings)
    }

    private static func unknown(_ what: String, _ kind: String, _ kinds: [String]) -> LeibrixError {
        LeibrixError(
            .streamConnector, "there is no \(what) connector \(kind.uppercased())", hint: "There are: \(kinds.joined(separator: ", ")).", sqlState: "0A000")
    }

    static func fileName(_ name: String) -> String {
        var result = ""
        for scalar in name.unicodeScalars { result += scalar == "/" || scalar == "." || scalar.value < 32 ? "_" : String(scalar) }
        return result
    }
}
