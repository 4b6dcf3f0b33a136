// The side of stages that asks: lbx_stages.h's dispatcher and gather.
public import Base
internal import CDuckDB
internal import Glibc

/// A stage that a statement waits for. Any thread.
@safe
public final class StageGather: @unchecked Sendable {
    /// For a `StageRun` at each shard.
    public let request: [UInt8]
    public let shards: Int
    /// The only shard keys that it reads, as `lbx_stage_request` has them; empty if it may read any. Of a spread
    /// relation, the periods that it reads.
    public let keys: [UInt64]
    /// The `RelationShards.version` of each relation that it reads, and what `ReplicaLookup` gave for its replicas.
    public let versions: Set<String>
    private let handle: OpaquePointer?

    fileprivate init(_ stage: lbx_stage_request, taking handle: OpaquePointer?) {
        request = unsafe Array(UnsafeBufferPointer(start: stage.bytes, count: stage.size))
        shards = unsafe Int(stage.shards)
        keys = unsafe Array(UnsafeBufferPointer(start: stage.keys, count: stage.key_count))
        versions = unsafe Set((0..<stage.version_count).map { unsafe String(cString: stage.versions[$0]!) })
        unsafe self.handle = unsafe handle
    }

    deinit { unsafe lbx_gather_release(handle) }

    /// The next piece of a shard's answer. False when the statement wants no more.
    public func add(_ piece: ArraySlice<UInt8>, shard: Int) -> Bool {
        unsafe piece.withUnsafeBufferPointer { unsafe lbx_gather_add(handle, UInt32(shard), $0.baseAddress, $0.count) }
    }

    /// Forgets a shard's pieces, before another copy is asked.
    public func reset(shard: Int) { unsafe lbx_gather_reset(handle, UInt32(shard)) }

    /// A waiting statement notices an interrupt only by this. False when it wants no more.
    public func poll() -> Bool { unsafe lbx_gather_poll(handle) }

    /// All shards have answered, or the statement is to fail. The first call counts.
    public func finish(_ error: LeibrixError? = nil) {
        guard let error else { return unsafe lbx_gather_finish(handle, nil, false) }
        // The holder lacks the memory, or cannot read the stage.
        let mayReplan: Bool = error.sqlState == "53200" || error.sqlState == "XX000" && error.code != .brokenInvariant
        let code: String = error.code.rawValue
        unsafe lbx_gather_finish(handle, "\(code)/\(error.sqlState)" + error.codedText.dropFirst(code.count), mayReplan)
    }
}

/// The version of a dataset that every holder of a sharded relation has, as this worker loaded it at that time. It is
/// empty while they do not agree, and nil if a holder is not to have the dataset.
public typealias ReplicaLookup = @Sendable (_ sharded: String, _ dataset: String, _ loadedMicros: Int64) -> String?

private final class StageDispatcher: Sendable {
    let dispatch: @Sendable (StageGather) -> Void
    let workers: @Sendable (String, [Int64]) -> String
    let replica: ReplicaLookup

    init(
        _ dispatch: @escaping @Sendable (StageGather) -> Void,
        _ workers: @escaping @Sendable (String, [Int64]) -> String, _ replica: @escaping ReplicaLookup
    ) {
        (self.dispatch, self.workers, self.replica) = (dispatch, workers, replica)
    }
}

extension Connection {
    /// Has the instance plan what reads sharded relations as stages. `dispatch` must not wait, and must see each stage finished. A stage may send
    /// `exchangeBytesMax`, and receive as much. Once an instance. `workers` tells EXPLAIN who would be asked for some
    /// periods of a spread relation.
    public func installStages(
        exchangeBytesMax: Int,
        workers: @escaping @Sendable (_ version: String, _ periods: [Int64]) -> String = { _, _ in "its workers" },
        replica: @escaping ReplicaLookup = { _, _, _ in nil },
        dispatch: @escaping @Sendable (StageGather) -> Void
    ) {
        var calls = unsafe lbx_dispatcher()
        unsafe calls.context = unsafe Unmanaged.passRetained(StageDispatcher(dispatch, workers, replica)).toOpaque()
        unsafe calls.dispatch = { context, request, gather in
            unsafe Unmanaged<StageDispatcher>.fromOpaque(context!).takeUnretainedValue().dispatch(StageGather(request!.pointee, taking: gather))
        }
        unsafe calls.workers = { context, version, keys, count in
            let dispatcher = unsafe Unmanaged<StageDispatcher>.fromOpaque(context!).takeUnretainedValue()
            let periods = unsafe UnsafeBufferPointer(start: keys, count: count).map { Int64(bitPattern: $0) }
            return unsafe strdup(dispatcher.workers(String(cString: version!), periods))
        }
        unsafe calls.replica = { context, version, name, loadedMicros in
            let dispatcher = unsafe Unmanaged<StageDispatcher>.fromOpaque(context!).takeUnretainedValue()
            let found: String? = unsafe dispatcher.replica(
                String(cString: version!), String(cString: name!), loadedMicros)
            return unsafe found.flatMap { unsafe strdup($0) }
        }
        unsafe calls.release = { context in unsafe Unmanaged<StageDispatcher>.fromOpaque(context!).release() }
        unsafe calls.exchange_bytes_max = UInt64(exchangeBytesMax)
        unsafe lbx_stages_install(handle, &calls)
    }
}
