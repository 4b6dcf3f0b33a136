// The lock of the whole project: Synchronization's Mutex, which a debug build watches (LockWatch).
//
// What runs under a lock is short and its own: no call of somebody else's closure, no log line, no call into DuckDB. Values that may be
// the last of their kind are moved out and end after the lock: a `deinit` may want locks, this one too.
public import Synchronization

/// A value behind a lock.
public struct Lock<Value: ~Copyable>: ~Copyable, Sendable {
    @usableFromInline let mutex: Mutex<Value>
    @usableFromInline let watch: LockWatch

    @inlinable
    public init(_ value: consuming sending Value, file: StaticString = #fileID, line: UInt = #line) {
        mutex = Mutex(value)
        watch = LockWatch(file: file, line: line)
    }

    /// Calls `body` with the value, alone. Waits for whoever has it.
    @inlinable
    public borrowing func withLock<Result: ~Copyable, E: Error>(
        file: StaticString = #fileID, line: UInt = #line, _ body: (inout sending Value) throws(E) -> sending Result
    ) throws(E) -> sending Result {
        watch.willTake(file: file, line: line)
        defer { watch.didGive() }
        return try mutex.withLock(body)
    }
}
