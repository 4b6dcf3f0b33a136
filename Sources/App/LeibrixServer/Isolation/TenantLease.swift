package import Base
package import Doorway
package import Reactor

/// Keeps a tenant's process from being suspended or given up, from when a login has found it until it has the connection.
package final class TenantLease: ConnectionTaker {
    let process: TenantProcess

    /// `TenantProcess.lease` has counted it.
    init(_ process: TenantProcess) { self.process = process }

    deinit { process.endLease() }

    package func take(
        _ record: ConnectionRecord, _ descriptor: Int32, farewell: @escaping @Sendable (LeibrixError) -> [UInt8]
    ) throws(LeibrixError) -> KeptConnection {
        defer { extendLifetime(self) }
        return try process.take(record, descriptor, farewell: farewell)
    }

    /// Blocks.
    func call(_ name: String, _ argument: JSON = .null, milliseconds: Int? = nil) throws(LeibrixError) -> JSON {
        defer { extendLifetime(self) }
        return try process.call(name, argument, milliseconds: milliseconds)
    }
}
