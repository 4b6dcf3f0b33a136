// Tables of other SQL engines: see lbx_remote.h.
public import Base
internal import CDuckDB
internal import Glibc

private final class RemoteCall {
    let read: Connection.RemoteRead
    var failure: LeibrixError?

    init(_ read: @escaping Connection.RemoteRead) { self.read = read }
}

extension Connection {
    /// The query that gives here, in these types, what `sql` gives at an engine. It must not use the connection.
    public typealias RemoteRead = (_ engine: String, _ sql: String, _ types: [String]) throws(LeibrixError) -> String

    /// Once an instance.
    public func installRemoteTables() { unsafe lbx_remote_install(handle) }

    /// Runs a query of this connection's that reads `lbx_remote`. Its result streams.
    public func execute(_ query: borrowing PreparedQuery, reading read: @escaping RemoteRead) throws(LeibrixError) -> QueryResult {
        let call = RemoteCall(read)
        let callback: lbx_remote_read = { context, engine, sql, types, count in
            let call = unsafe Unmanaged<RemoteCall>.fromOpaque(context!).takeUnretainedValue()
            let names = (0..<count).map { unsafe String(cString: types![$0]!) }
            do throws(LeibrixError) { return unsafe strdup(try call.read(String(cString: engine!), String(cString: sql!), names)) } catch {
                call.failure = error
                return nil
            }
        }
        unsafe lbx_remote_set(handle, callback, Unmanaged.passUnretained(call).toOpaque())
        defer { unsafe lbx_remote_set(handle, nil, nil) }
        do throws(LeibrixError) { return try query.execute(streaming: true) } catch { throw call.failure ?? error }
    }
}
