public import Base
public import Doorway
public import Reactor

/// Brings statements and rows to a door on another machine, for a process that has no sessions of its own.
public protocol RequestForwarder: Sendable {
    func authentication(user: String, isLoopback: Bool) throws(LeibrixError) -> Authentication
    /// Writes the answer to the client; false when it broke off. Throws what the client can still be told. `sql` is nil for rows.
    func forward(_ request: [UInt8], sql: String?, _ opening: SessionOpening, from client: Socket) async throws(LeibrixError) -> Bool
}
