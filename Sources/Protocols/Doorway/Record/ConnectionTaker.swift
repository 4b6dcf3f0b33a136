public import Base
public import Reactor

/// Another process that serves a client who has logged in here.
public protocol ConnectionTaker: AnyObject, Sendable {
    /// Gives it the client's connection, or the far end of a relay to the client. Takes `descriptor`, whatever happens. `farewell` makes the client's last
    /// message, should the process end before the client. Never waits. Throws `tooManyConnections`, and `cancelled` where the process has just ended.
    @discardableResult
    func take(
        _ record: ConnectionRecord, _ descriptor: Int32, farewell: @escaping @Sendable (LeibrixError) -> [UInt8]
    ) throws(LeibrixError) -> KeptConnection
}
