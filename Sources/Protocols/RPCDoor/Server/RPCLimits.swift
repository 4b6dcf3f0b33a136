/// Every bound of the door in one place.
enum RPCLimits {
    static let connectionsMax = 1_000
    /// Calls at a time of one connection.
    static let callsMax = 100
    static let requestBytesMax = 4 << 20
    /// Bytes of answers that a call may have waiting for its client.
    static let waitingBytesMax = 64 << 20
    /// How far bulk data may be ahead of its client.
    static let aheadBytes = 2 << 20
    /// How far a client may be ahead of a service that has begun to read its stream.
    static let windowBytes: Int32 = 1 << 20
    static let readBytes = 64 << 10
    /// Calls of all clients that are answered at a time, and those that go on until their client ends them.
    static let threads = 16
    static let watchersMax = 64
    static let queuedMax = 1_000
    /// How long a connection may be without a call, and how long one may take to begin.
    static let idleNanos: UInt64 = 600_000_000_000
    static let beginningNanos: UInt64 = 10_000_000_000
}
