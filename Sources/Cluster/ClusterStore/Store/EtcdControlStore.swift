// The control store in etcd. Every write is a transaction that first compares the generation and the leader's key: whoever was the leader and
// is not any more writes nothing, however late it wakes.
//
// The epochs of a dataset are one record, so that a set of any size becomes READY by one write; etcd takes 128 operations a transaction.
public import Base
internal import Catalog
public import ControlStore
public import Coordination
public import EtcdClient
internal import Platform

public final class EtcdControlStore: ControlStore {
    /// etcd's own bound, unless it was told another. It applies to a transaction and a nested one together.
    private static let flatOperationsMax: Int = 128
    private static let groupSize: Int = flatOperationsMax / 2
    static let operationsMax: Int = groupSize * groupSize
    /// Ours of them: the note of who committed last.
    private static let ownOperations = 1

    public let right: Fence
    let client: EtcdClient
    let keys: ClusterKeys
    /// A commit reads the sets that it changes: one at a time.
    private let commits = Lock<Int64>(0)
    /// Tells our commits from those of another leader with the same revision in another store.
    private let name = Base64.encode(Random.bytes(9))

    /// The store as the leader with this fence writes it.
    public init(_ client: EtcdClient, keys: ClusterKeys = ClusterKeys(), right: Fence) {
        self.client = client
        self.keys = keys
        self.right = right
    }

    public var fence: Int64 { right.packed }

    /// A revision above those of all earlier generations.
    func revision(_ revision: Int64) -> Int64 { Fence(generation: right.generation, revision: revision).packed }

    public func load() throws(LeibrixError) -> ControlState {
        let (entries, read) = try asking { () throws(EtcdError) in try client.get(.prefix(keys.data)) }
        return try ControlState(entries, keys, revision: entries.isEmpty ? 0 : revision(read))
    }

    @discardableResult
    public func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 { try commit(writes, []) }

    public func nextVersion() throws(LeibrixError) -> Int64 {
        // The revision of a write is nobody else's.
        try commit([], [.put(keys.version, "")])
    }

    public func close() {}

    /// All writes and operations, or none. Throws `cancelled` when what was `given` is not so.
    func commit(_ writes: [ControlWrite], _ others: [EtcdOperation], given: [EtcdCompare] = []) throws(LeibrixError) -> Int64 {
        let result: Result<Int64, LeibrixError> = commits.withLock { count in
            count += 1
            let note = "\(name)/\(count)"
            return Self.caught { () throws(LeibrixError) in try self.commit(writes, others, given, note) }
        }
        return try result.get()
    }

    private func commit(_ writes: [ControlWrite], _ others: [EtcdOperation], _ given: [EtcdCompare], _ note: String) throws(LeibrixError) -> Int64 {
        while true {
            let change = try SetChange(writes, keys) { (key) throws(LeibrixError) in
                try self.asking { () throws(EtcdError) in try self.client.get(.key(key)) }.entries.first
            }
            let operations = change.operations + others + [.put(keys.last, note)]
            guard operations.count <= Self.operationsMax else {
                throw LeibrixError(
                    .limitExceeded,
                    "\(change.operations.count) records cannot be changed in one step: the cluster's store takes \(Self.operationsMax - Self.ownOperations)",
                    hint: "Do it in smaller steps.")
            }
            let compares: [EtcdCompare] = [.value(keys.generation, String(right.generation)), .createRevision(keys.leader, right.revision)]
            if let done = try attempt(compares + change.compares + given, Self.grouped(operations), note) {
                return revision(done)
            }
            // A set can be read again and changed; what was given cannot.
            guard given.isEmpty else { throw LeibrixError(.cancelled, "what the change was for is gone") }
        }
    }

    private static func grouped(_ operations: [EtcdOperation]) -> [EtcdOperation] {
        guard operations.count > flatOperationsMax else { return operations }
        return stride(from: 0, to: operations.count, by: groupSize).map {
            .group(Array(operations[$0...].prefix(groupSize)))
        }
    }

    /// The revision; nil when a set was changed meanwhile by an earlier commit whose answer was lost. Throws `directoryLocked` for a leader that is none any more.
    private func attempt(_ compares: [EtcdCompare], _ operations: [EtcdOperation], _ note: String) throws(LeibrixError) -> Int64? {
        let outcome: EtcdOutcome
        do throws(EtcdError) {
            outcome = try client.transact(if: compares, operations, else: [.get(.key(keys.leader)), .get(.key(keys.generation))])
        } catch {
            guard error.kind == .outcomeUnknown else { throw error.asLeibrixError }
            // Only the leader writes, one commit at a time: if ours was done, its note is still there.
            let last = try asking { () throws(EtcdError) in try client.get(.key(keys.last)) }.entries.first
            guard let last, last.value == note else { throw error.asLeibrixError }
            return last.modRevision
        }
        if outcome.succeeded { return outcome.revision }
        let leader = outcome.found.first?.first
        guard leader?.createRevision == right.revision, outcome.found.last?.first?.value == String(right.generation) else {
            throw LeibrixError(
                .directoryLocked, "another master leads the cluster", detail: leader.map { "\($0.value)" }, hint: "Ask again: the change goes to the one that leads now.")
        }
        return nil
    }

    func asking<T>(_ body: () throws(EtcdError) -> T) throws(LeibrixError) -> T {
        do throws(EtcdError) { return try body() } catch { throw error.asLeibrixError }
    }

    static func caught<T>(_ body: () throws(LeibrixError) -> T) -> Result<T, LeibrixError> {
        do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
    }
}
