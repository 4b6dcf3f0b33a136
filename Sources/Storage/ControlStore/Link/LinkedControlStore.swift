// The control store of a process that serves one tenant: the server reads and writes it, and this process asks.
//
//   calls   store.load, store.commit, store.version, principals.load, principals.commit
//   note    principals.changed: every change of a user or tenant, with the number that the directory has after it
//
// The server sends a change before it answers who made it, so that a change that was accepted is seen here by then (`CallLink`).
public import Base
internal import Platform
public import ProcessLink

public final class LinkedControlStore: ControlStore {
    /// Commits are the server's, and under the server's fence.
    public let fence: Int64 = 0
    private let link: CallLink
    private struct Changes {
        /// What came before anybody followed.
        var early: [([ControlWrite], UInt64)] = []
        var follower: (@Sendable ([ControlWrite], UInt64) -> Void)?
    }

    private let changes = Lock(Changes())

    public init(_ link: CallLink) { self.link = link }

    public func load() throws(LeibrixError) -> ControlState { try load(ControlScope()) }

    public func load(_ scope: ControlScope) throws(LeibrixError) -> ControlState {
        let answer = try link.call("store.load", .bool(scope.hasEpochs))
        var state = ControlState()
        state.revision = answer["revision"]?.integer ?? 0
        for json in answer["records"]?.array ?? [] {
            guard case .put(let record)? = ControlWrite(json: json) else { throw LeibrixError(.io, "the server sent a record that cannot be read") }
            state.add(record)
        }
        return state
    }

    @discardableResult
    public func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 {
        try link.call("store.commit", .array(writes.map(\.json))).integer ?? 0
    }

    public func nextVersion() throws(LeibrixError) -> Int64 { try link.call("store.version").integer ?? 0 }

    /// The store stays open for the server, whose it is.
    public func close() {}

    /// A note of the server's: call in the order they come.
    public func heard(_ change: JSON) {
        guard let version = change["version"]?.integer else { return }
        let writes: [ControlWrite] = (change["writes"]?.array ?? []).compactMap { ControlWrite(json: $0) }
        let follower = changes.withLock { changes in
            if changes.follower == nil { changes.early.append((writes, UInt64(version))) }
            return changes.follower
        }
        follower?(writes, UInt64(version))
    }
}

extension LinkedControlStore: PrincipalSource {
    func principals() throws(LeibrixError) -> (records: [ControlRecord], version: UInt64) {
        let answer = try link.call("principals.load")
        let records = (answer["records"]?.array ?? []).compactMap { json -> ControlRecord? in
            if case .put(let record)? = ControlWrite(json: json) { record } else { nil }
        }
        return (records, UInt64(answer["version"]?.integer ?? 0))
    }

    func follow(_ follower: @escaping @Sendable ([ControlWrite], UInt64) -> Void) {
        // Notes come on one thread: those that came before are told first, and later ones wait.
        changes.withLock { changes in
            for (writes, version) in changes.early { follower(writes, version) }
            changes.early = []
            changes.follower = follower
        }
    }

    func commit(_ writes: [ControlWrite], basis: UInt64) throws(LeibrixError) -> Bool {
        let argument: JSON = ["writes": .array(writes.map(\.json)), "basis": .integer(Int64(basis))]
        return try link.call("principals.commit", argument).bool ?? false
    }
}
