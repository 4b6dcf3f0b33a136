package import Base
internal import Platform

/// The memory that a tenant's connectors share for their buffers. Each reserves its part when it is made.
package final class ConnectorMemory: Sendable {
    /// Returns its bytes when it is released.
    package final class Reservation: Sendable {
        package let bytes: Int
        private let owner: String
        private let memory: ConnectorMemory

        fileprivate init(_ bytes: Int, _ owner: String, _ memory: ConnectorMemory) {
            (self.bytes, self.owner, self.memory) = (bytes, owner, memory)
        }

        deinit {
            memory.state.withLock { state in
                if let index = state.held[owner]?.firstIndex(of: bytes) { state.held[owner]?.remove(at: index) }
                if state.held[owner] == [] { state.held[owner] = nil }
            }
        }
    }

    /// An owner has two reservations while ALTER replaces its connector. Only one of them runs, so the larger counts.
    private let state = Lock((bytesMax: Int.max, held: [String: [Int]]()))

    package init() {}

    /// A change applies to later reservations.
    package var bytesMax: Int {
        get { state.withLock { $0.bytesMax } }
        set { state.withLock { $0.bytesMax = newValue } }
    }

    package func bytes(of owner: String) -> Int? { state.withLock { $0.held[owner]?.last } }

    fileprivate func reserve(_ range: ClosedRange<Int>, requested: Int?, owner: String, isNew: Bool)
        throws(LeibrixError) -> Reservation
    {
        try state.withLock { (state) throws(LeibrixError) in
            let own = state.held[owner]?.max() ?? 0
            let free = max(0, state.bytesMax - state.held.values.reduce(-own) { $0 + ($1.max() ?? 0) })
            let needed = requested ?? range.lowerBound
            guard !isNew || own > 0 || needed <= free else {
                throw LeibrixError(
                    .memoryBudget, "\"\(owner)\" needs a buffer of \(needed) bytes, and connectors have \(free) left",
                    hint: "Connectors share half of the tenant's memory. Raise it, or lower a connector's buffer.")
            }
            // A default leaves room for the connectors that come later.
            let wanted = requested.map { min($0, free) } ?? min(range.upperBound, free / 4)
            let bytes = max(wanted, min(needed, range.lowerBound))
            state.held[owner, default: []].append(bytes)
            return Reservation(bytes, owner, self)
        }
    }
}

extension ConnectorContext {
    /// `range` goes from the least that works to the default; `requested` is the user's own size. Throws `memoryBudget`
    /// for a new connector that does not fit. One that exists already shrinks instead.
    package func reserveBuffer(_ range: ClosedRange<Int>, requested: Int64? = nil, for spec: ConnectorSpec)
        throws(LeibrixError) -> ConnectorMemory.Reservation
    {
        let requested = requested.map { Int(min($0, ConnectorLimits.bufferBytesMax)) }
        return try memory.reserve(range, requested: requested, owner: spec.name, isNew: isNew)
    }
}
