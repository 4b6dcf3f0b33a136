public import Base
internal import CDuckDB
internal import Synchronization

/// A stage at one shard. Its calls block and come one at a time, `interrupt` aside; so does letting go of one that has not ended.
@safe
public final class StageRun: @unchecked Sendable {
    /// What a name in a stage stands for.
    public struct Relation: Sendable {
        /// In the catalog's schema public.
        public let listedName: String
        /// The build of a stored subquery has none, and reads what the catalog has.
        public let rows: RelationSnapshot?

        public init(listedName: String, rows: RelationSnapshot?) { (self.listedName, self.rows) = (listedName, rows) }
    }

    /// A piece of a bound plan, which the holder plans by preparing `partSQL`.
    package struct Part: Sendable {
        /// Equal only for the same request over the same rows.
        package let key: String
        /// Equal for parts that differ only in their constants.
        package let shape: Int

        /// Equal for requests that differ only in their values; nil for one without any.
        package var keyWithoutValues: String? { key.firstIndex(of: " ").map { String(key[...$0]) } }
    }

    package static let partSQL: String = LBX_PART_SQL

    private let connection: Connection
    private let handle: OpaquePointer?
    /// Until it starts.
    private var request: [UInt8]?
    private var isRunning = false
    private let wasInterrupted = Atomic<Bool>(false)
    private let reuse: @Sendable (Connection) -> Void

    /// `catalog` is one of the connection's database. `reuse` gets the connection back if the stage has run to its end.
    public init(
        _ request: [UInt8], over relations: [String: Relation], _ connection: Connection,
        _ catalog: RelationCatalog, reuse: @escaping @Sendable (Connection) -> Void
    ) {
        (self.request, self.connection, self.reuse) = (request, connection, reuse)
        unsafe handle = unsafe lbx_stage_make(connection.handle, catalog.handle)
        connection.revive()
        for (name, relation) in relations {
            unsafe lbx_stage_bind(handle, name, relation.listedName, relation.rows?.handle)
        }
    }

    deinit {
        let isClean = isFinished && !wasInterrupted.load(ordering: .acquiring)
        connection.endQuery()
        unsafe lbx_stage_release(handle)
        if isClean { reuse(connection) }
    }

    public func interrupt() {
        wasInterrupted.store(true, ordering: .releasing)
        connection.interrupt()
    }

    /// Whether `next` has given the last piece.
    public var isFinished: Bool { unsafe lbx_stage_is_finished(handle) }

    /// Known after `plan`.
    package var part: Part? {
        var shape: UInt64 = 0
        guard let key = unsafe lbx_stage_part(handle, &shape) else { return nil }
        return unsafe Part(key: String(cString: key), shape: Int(truncatingIfNeeded: shape))
    }

    /// The CPU time of the pieces so far.
    package var cpuNanos: Int { unsafe Int(lbx_stage_nanos(handle)) }

    /// Starts the plan of its part, before the first piece.
    package func execute(part query: borrowing PreparedQuery) throws(LeibrixError) {
        isRunning = true
        if let message = unsafe lbx_stage_execute_part(handle, query.handle) { throw unsafe .taken(message) }
    }

    /// Reads the plan, once, and returns the aggregates that it computes per epoch.
    package func plan(admitting admission: AggregateAdmission?) throws(LeibrixError) -> [EpochAggregate] {
        guard let request = request.take() else { return [] }
        var facts: QueryFacts?
        connection.setAdmission(admission)
        try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
            if let message = unsafe lbx_stage_start(handle, request, request.count) { throw unsafe .taken(message) }
        }
        return facts?.aggregates ?? []
    }

    /// The next piece of the answer; nil at its end.
    public func next() throws(LeibrixError) -> [UInt8]? {
        _ = try plan(admitting: nil)
        if !exchange(&isRunning, with: true), let message = unsafe lbx_stage_execute(handle) {
            throw unsafe .taken(message)
        }
        var bytes: UnsafePointer<UInt8>?
        var count = 0
        if let message = unsafe lbx_stage_next(handle, &bytes, &count) { throw unsafe .taken(message) }
        return unsafe count == 0 ? nil : Array(UnsafeBufferPointer(start: bytes, count: count))
    }
}
