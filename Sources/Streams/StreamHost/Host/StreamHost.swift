// The host of streams: what CREATE made, its log, its checkpoints, and who reads the rows.
//
//   push -> log record (its number is the position) -> engine -> OutputBuffer of each stream, entries with that position
//        -> record durable -> views take the rows, subscriptions and sinks may read them -> push returns
//
// All that the engine is told goes through the log in one order, and the engine's clock is the record's time: what leaves is
// a function of the log. After a crash the last checkpoint is restored and the records behind it are told again; readers
// that keep their own position (sinks, clients that name an epoch) leave out what they had.
//
// Locks, outermost first: definitions (CREATE, DROP, checkpoints), order (log and engine), state. A buffer's own is innermost.
public import Base
public import Catalog
internal import CheckpointSegments
package import Confinement
public import ControlStore
public import DuckDBKit
public import Columnar
public import Connectors
public import Platform
public import TableEngine
internal import SQLPlanning
internal import StreamEngine
internal import Synchronization
internal import WriteAheadLog

public struct StreamHostConfiguration: Sendable {
    /// Where log and checkpoints lie; nil: nothing survives.
    public var directory: String?
    /// What the directory is written through: the machine's disk, or one that also feeds a standby.
    public var disk: any Disk = LinuxDisk()
    /// Whose streams they are: several hosts may share a control store.
    public var tenant = "default"
    public var checkpointMS = StreamHostLimits.checkpointMS
    public var cores = 1
    public var usesJIT: Bool = true
    /// How long a statement waits for a view to come to its snapshot.
    public var viewWaitMS = StreamHostLimits.viewWaitMS
    /// Whether what the engine is told is written to a log. Without it a crash takes back all since the last checkpoint: for hosts of which nothing is
    /// to survive. Sinks then begin anew with the host.
    public var keepsLog = true
    /// A new log takes no space before the first record.
    public var allocatesLogLate = false
    /// How long a stream may work on a record before it yields; 0: it never does.
    public var timeSliceMS = 0
    /// The sources and sinks that exist when the host opens stay away from their systems, which another server may use.
    package var suspendsConnectors = false
    /// Times the streams; tests have their own.
    package var taskClock: Clock = .system
    /// Connectors that CREATE SOURCE may name.
    public var connectors = ConnectorRegistry()
    /// Formats that files may have beside JSON and CSV, by name in lower case.
    public var tableFormats: [String: any TableFileFormat] = [:]
    /// What `${NAME}` stands for in options.
    public var variables: [String: String] = [:]
    /// The same in options that are secrets alone: what the tenant has of the server's just now.
    public var secrets: @Sendable () -> [String: String] = { [:] }
    /// Throws for places that the tenant's sources and sinks may not name; nil: they may name all.
    public var checkPlace: PlaceCheck?
    /// The addresses that their connectors may connect to at the moment; nil: all.
    package var addressPolicy: @Sendable () -> AddressPolicy? = { nil }
    /// The server's own AWS keys, by the names of a catalog's options, if the tenant may use them now. Blocks.
    package var awsCredentials: (@Sendable () throws(LeibrixError) -> [String: String])?
    /// Whether the tenant has this dataset, loaded or not.
    package var hasDataset: @Sendable (DatasetName) -> Bool = { _ in false }
    /// Tells the time; tests have their own.
    public var clock: Clock = .system
    /// nil outside a cluster.
    package var taskRole: TaskRole?
    /// Called at named steps; a test ends the process there.
    public var fault: @Sendable (String) -> Void = { _ in }

    public init(directory: String?) { self.directory = directory }
}

public final class StreamHost: @unchecked Sendable {
    struct State {
        var objects: [String: StreamObject] = [:]
        var handles: [String: SourceHandle] = [:]
        var buffers: [String: OutputBuffer] = [:]
        var outputs: [String: StreamOutput] = [:]
        var intakes: [String: SourceIntake] = [:]
        var views: [String: StreamView] = [:]
        var sinks: [String: SinkRunner] = [:]
        /// Why nothing runs until the next start; nil where all is well.
        var trouble: LeibrixError?
        /// Why sources take no more rows.
        var refusal: LeibrixError?
        /// Streams that are being made: their tables' rows are on the way.
        var loading: Set<String> = []
        var following = TableFollowing()
        var lookupTables: [String: LookupTable] = [:]
        /// Whether some stream joins a lookup.
        var asksLookups = false
        /// Streams whose rows go by the clock alone.
        var timed: Set<String> = []
        /// Numbers of the objects that follow tables and that a stream reads in the end, its own included.
        var roots: [String: Set<Int64>] = [:]
        var nextNumber: Int64 = 1
        /// Records told to the engine, and how many of them are durable.
        var position: Int64 = 0
        var durable: Int64 = 0
        /// Where the record of `position` ends.
        var logEnd = LSN.zero
        var checkpoints: [CheckpointRecord] = []
        var checkpointError: String?
        /// What the last checkpoint has of views and buffers, if the next may build on it.
        var rowSegments: SegmentIndex?
        /// What was wrong with checkpoints that a start passed over, by number.
        var damaged: [Int: String] = [:]
        /// Epochs that RESTORE took back, in their order.
        var voided: [VoidEpochs] = []
        var isClosed = false

        var hasStateTTL: Bool { objects.values.contains { $0.stateTTLMicros != nil } }

        /// Without the copies that sinks keep of their input.
        var namedViews: [String: StreamView] { views.filter { objects[$0.key]?.kind == .view } }
    }

    let configuration: StreamHostConfiguration
    let store: any ControlStore
    let parser: QueryReader
    let tables: TableEngine?
    /// While the host starts or restores: what was made once is not refused now.
    private let recovering = Atomic<Bool>(true)
    var isRecovering: Bool {
        get { recovering.load(ordering: .relaxed) }
        set { recovering.store(newValue, ordering: .relaxed) }
    }
    let moment = Moment()
    /// Replaced when the host starts and by RESTORE.
    private let currentEngine: Lock<StreamEngine>
    var engine: StreamEngine {
        get { currentEngine.withLock { $0 } }
        set { currentEngine.withLock { $0 = newValue } }
    }
    let state = Lock(State())
    /// CREATE, DROP and checkpoints, one at a time.
    let definitions = Lock(())
    /// The order of records: log and engine together.
    let order = Lock(())
    /// Streams that have rows nobody was told of. Guarded by `order`.
    let touched = TouchedList()
    /// Of `State.handles`: a port looks its source up again when this has changed. Guarded by `order`.
    var handlesVersion = 0
    var log: WriteAheadLog?
    var checkpointStore: CheckpointStore?
    /// Of sources with a connector.
    let runners = Lock<[String: SourceRunner]>([:])
    let relations = Lock<RelationCatalog?>(nil)
    let sinkStatements = Lock(SinkStatementsLink())
    /// Where calls from event loops run: they wait for the log. Rows have their own threads, since they may wait for a
    /// sink that is behind, and DDL must not.
    public let pool = BlockingPool(name: "streams", threads: 8)
    package let pushPool = BlockingPool(name: "stream-rows", threads: 8)
    let follower = TableFollower()
    let lookups = LookupRecorder()
    let connectorMemory = ConnectorMemory()
    let suspensions = ViewSuspensions()
    let rights = StreamRights()
    /// By the number of the source.
    let rejected = Lock<[Int64: RejectedRows]>([:])
    /// Of streams that know no session's settings.
    let functions: EngineFunctions
    let refusals: FunctionRefusals
    /// By the object's name and its time zone.
    private let libraries = Lock<[String: EngineFunctions]>([:])
    let database: Database
    let background = BlockingPool(name: "stream-tasks", threads: 1)
    let ticks: StreamTicks = StreamTicks()
    package let interruptions: SourceInterruptions = SourceInterruptions()
    let memoryWork = StreamMemory.Work()
    let tasks: StreamTasks.Shared

    /// Opens the directory, makes again what CREATE made, goes on from the newest whole checkpoint and tells the engine the
    /// records behind it. Blocks. `database` parses queries and evaluates what the engine has no instructions for.
    ///
    /// With `isWaiting` there is nothing until `open`: a database must have its functions before the streams that call them are made again.
    public init(
        _ configuration: StreamHostConfiguration, store: any ControlStore, database: Database, tables: TableEngine? = nil, isWaiting: Bool = false
    ) throws(LeibrixError) {
        self.configuration = configuration
        self.store = store
        self.tables = tables
        self.database = database
        parser = try QueryReader(database)
        refusals = FunctionRefusals(database)
        functions = EngineFunctions(database, refusals)
        let first = StreamEngine(clock: moment.clock, cores: configuration.cores, usesJIT: configuration.usesJIT)
        first.library = functions
        tasks = StreamTasks.Shared(configuration)
        first.schedule(by: tasks.scheduler)
        currentEngine = Lock(first)
        if !isWaiting { try open() }
    }

    /// Makes again what there was. Once, before anybody else has the host. What a stream lacks stops that stream alone. Blocks.
    public func open() throws(LeibrixError) {
        try recover()
        isRecovering = false
        if state.withLock({ $0.trouble == nil }) { resumeFollowing() }
    }

    /// What evaluates a stream's expressions that the engine has no instructions for.
    func library(_ object: StreamObject) -> EngineFunctions {
        libraries.withLock { libraries in
            if let known = libraries[Self.libraryKey(object)] { return known }
            let made = EngineFunctions(
                database, refusals, object.meaning, carriesEnums: object.carriesEnums,
                isUserDefined: { [weak tables] name in tables?.catalog.functions.contains { $0.name == name } == true },
                isCreating: { [weak self] in self?.isRecovering == false })
            libraries[Self.libraryKey(object)] = made
            return made
        }
    }

    func dropLibrary(_ object: StreamObject) { libraries.withLock { $0[Self.libraryKey(object)] = nil } }

    private static func libraryKey(_ object: StreamObject) -> String {
        let version = object.meaning?.planVersion ?? .first
        return "\(object.name)\u{1}\(object.meaning?.timeZone ?? "")\u{1}\(object.isExact)\(version)"
    }

    /// Makes views readable under their names, now and when they are made.
    public func attach(_ catalog: RelationCatalog) throws(LeibrixError) {
        relations.withLock { $0 = catalog }
        let views = state.withLock { $0.namedViews }
        let all =
            views.map { name, view in relation(name, view) }
            + objects.filter { $0.kind == .lookup }.compactMap(lookupRelation)
        do throws(LeibrixError) { try catalog.publish(all) } catch {
            // One that is in the way of another relation hides no others.
            for relation in all {
                do throws(LeibrixError) { try catalog.publish([relation]) } catch { Log.warning("streams.publish", .text("error", error.message)) }
            }
        }
    }

    func relation(_ name: String, _ view: StreamView) -> RelationChange {
        .live(schema: "public", name: name, columns: view.relationColumns, CheckedView(view, rightsCheck(of: name)))
    }

    /// Starts what runs by the clock, ticks and checkpoints, and the sources that read by themselves.
    public func start() {
        interruptions.noteStart()
        startRunners()
        background.start { [weak self] in self?.followMissing() }
        ticks.start(self)
    }

    /// Writes a last checkpoint and closes the log. Blocks.
    public func close() {
        ticks.stop()
        stopRunners()
        let isFirst = state.withLock { state in
            defer { state.isClosed = true }
            return !state.isClosed
        }
        guard isFirst else { return }
        closeFollower()
        StreamTasks(self).catchUp()
        ticks.dropLog.check(self)
        try? SinkProgress(self).requireCaughtUp()
        _ = try? defining(checkpointAlone)
        closeSinks()
        for buffer in state.withLock({ $0.buffers }).values { buffer.close() }
        log?.close()
    }

    // MARK: what there is

    public var objects: [StreamObject] { state.withLock { $0.objects.values.sorted { $0.number < $1.number } } }

    /// Those that users have named.
    package var namedObjects: [StreamObject] { objects.filter { $0.backing == nil } }

    public func object(_ name: String) -> StreamObject? { state.withLock { $0.objects[name] } }

    /// The columns of a source, stream or view. The engine is not asked: functions that it calls may want to know.
    public func columns(of name: String) -> [DataType.Field]? {
        guard let object = object(name) else { return nil }
        switch object.kind {
        case .source, .late, .lookup: return object.columns
        case .stream, .view: return state.withLock { $0.buffers[name] }?.columns
        case .sink: return nil
        }
    }

    /// The columns of rows that are subscribed to.
    public func subscribedColumns(of name: String) -> [DataType.Field]? { columns(of: name)?.map { DataType.Field($0.name, $0.type.carried) } }

    func required(_ name: String) throws(LeibrixError) -> StreamObject {
        if let object = object(name) { return object }
        throw LeibrixError(.streamUndefined, "source, stream or view \"\(name)\" does not exist", hint: "SHOW SOURCES and SHOW STREAMS list what there is.")
    }
}
