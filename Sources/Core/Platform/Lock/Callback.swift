/// A function that is kept behind a lock.
///
/// A bare function must not be a lock's value. Swift converts it to the generic calling convention and back on each
/// `withLock`, and stores the result: every access adds two stack frames to each later call, until the stack overflows.
public struct Callback<Function: Sendable>: Sendable {
    public let call: Function

    public init(_ call: Function) { self.call = call }
}
