internal import CDuckDB

/// For virtual relations whose rows depend on who reads them.
package enum ScanningSession {
    /// The session whose statement scans the relation, 0 for a connection without one. nil outside a scan.
    package static var number: Int32? {
        let number = lbx_scanning_session()
        return number < 0 ? nil : number
    }
}
