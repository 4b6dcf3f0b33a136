internal import CLinux

#if DEBUG
/// Ends the process when a thread takes a lock that it has, or two locks in another order than was seen before: both are hangs that need
/// only the right moment. Locks that are made at one place in the code are one to it. Nothing at all in a release build.
public struct LockWatch: Sendable {
    private let number: UInt64
    private let kind: UInt32

    public init(file: StaticString = #fileID, line: UInt = #line) {
        number = lbx_lock_number()
        kind = unsafe lbx_lock_kind(UnsafeRawPointer(file.utf8Start).assumingMemoryBound(to: CChar.self), UInt32(line))
    }

    /// Before the calling thread waits for the lock.
    public func willTake(file: StaticString = #fileID, line: UInt = #line) {
        let name = unsafe UnsafeRawPointer(file.utf8Start).assumingMemoryBound(to: CChar.self)
        guard let problem = unsafe lbx_lock_taking(number, kind, name, UInt32(line)) else { return }
        preconditionFailure(unsafe String(cString: problem))
    }

    /// After it gave the lock back.
    public func didGive() { lbx_lock_given(number) }
}
#else
public struct LockWatch: Sendable {
    @inlinable
    public init(file: StaticString = #fileID, line: UInt = #line) {}
    @inlinable
    public func willTake(file: StaticString = #fileID, line: UInt = #line) {}
    @inlinable
    public func didGive() {}
}
#endif
