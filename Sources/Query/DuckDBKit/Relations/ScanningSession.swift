package import Base
internal import CDuckDB

/// What a relation's callback can learn about the statement that reads it.
package enum ScanningSession {
    /// The session whose statement scans the relation, 0 for a connection without one. nil outside a scan.
    package static var number: Int32? {
        let number = lbx_scanning_session()
        return number < 0 ? nil : number
    }

    /// For a live relation that waits for its rows: whether the statement was cancelled or has timed out.
    package static var isInterrupted: Bool { lbx_scan_is_interrupted() }

    package static func checkInterrupt() throws(LeibrixError) {
        if isInterrupted { throw LeibrixError(.cancelled, "the statement was interrupted") }
    }
}
