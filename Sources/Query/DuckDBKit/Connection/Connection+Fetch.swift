public import Base
internal import CDuckDB
internal import Glibc

extension Connection {
    /// Has an ADBC driver, a library in the file `driver`, run a query at another server, and keeps its rows in a temporary table that is not there
    /// yet. Blocks. Throws `sourceUnavailable` with what the driver or the server says.
    public func fetch(_ query: String, into table: String, driver: String, options: [(name: String, value: String)]) throws(LeibrixError) {
        let texts: [UnsafePointer<CChar>?] = unsafe options.flatMap { unsafe [UnsafePointer(strdup($0.name)), UnsafePointer(strdup($0.value))] }
        defer { for index in unsafe texts.indices { unsafe free(UnsafeMutablePointer(mutating: texts[index])) } }
        let message = unsafe texts.withUnsafeBufferPointer { unsafe lbx_adbc_fetch(handle, driver, $0.baseAddress, options.count, query, table) }
        guard let message = unsafe message else { return }
        defer { unsafe free(message) }
        throw LeibrixError(.sourceUnavailable, unsafe String(cString: message))
    }
}
