internal import CDuckDB

/// The rows of a dataset that a connection may see.
package struct RowPolicy: Sendable, Hashable {
    package let schema: String
    package let name: String
    /// The engine's text of an expression in PostgreSQL's dialect.
    package let condition: String

    package init(schema: String, name: String, condition: String) {
        (self.schema, self.name, self.condition) = (schema, name, condition)
    }
}

/// A column of a dataset that a statement reads.
package struct ScannedColumn: Sendable, Hashable {
    package let schema: String
    package let dataset: String
    /// Empty for the scan itself.
    package let column: String
    package let isBehindView: Bool
}

extension Connection {
    /// For what is planned from now on.
    package func setRowPolicies(_ policies: [RowPolicy], trust: Trust) {
        unsafe lbx_connection_clear_policies(handle)
        for policy in policies {
            unsafe lbx_connection_add_policy(handle, policy.schema, policy.name, policy.condition)
        }
        unsafe (trust.views?.lines ?? "").withCString { views in
            let coded: lbx_trust = unsafe lbx_trust(
                has_trusted_sql: trust.hasTrustedSQL, has_published_keys: trust.hasPublishedKeys,
                has_published_measures: trust.hasPublishedMeasures, views: views)
            unsafe lbx_connection_set_trust(handle, coded)
        }
    }

    /// Inside `namesAsked`.
    func listScans(into scans: inout Set<ScannedColumn>) {
        unsafe withUnsafeMutablePointer(to: &scans) { scans in
            unsafe lbx_connection_list_scans(handle, scans) { receiver, schema, name, column, isBehindView in
                guard let schema = unsafe schema, let name = unsafe name, let column = unsafe column else { return }
                let scan = unsafe ScannedColumn(
                    schema: String(cString: schema), dataset: String(cString: name), column: String(cString: column),
                    isBehindView: isBehindView)
                unsafe receiver?.assumingMemoryBound(to: Set<ScannedColumn>.self).pointee.insert(scan)
            }
        }
    }
}
