package import Base
internal import CDuckDB

extension Connection {
    /// Once for each instance, after the dialect.
    package func installFacts() throws(LeibrixError) {
        if let message = unsafe lbx_facts_install(handle) ?? lbx_acceleration_install(handle) {
            throw unsafe .taken(message)
        }
    }

    package func collectFacts() { unsafe lbx_connection_collect_facts(handle) }

    /// Runs `body`, and sets `facts` if it bound a query.
    package func noteFacts<T: ~Copyable>(
        in facts: inout QueryFacts?, by body: () throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        // Read first: a function that is replaced during the bind must invalidate it.
        let version = macroVersion
        unsafe lbx_facts_release(lbx_connection_take_facts(handle))
        defer {
            if let taken = unsafe lbx_connection_take_facts(handle) {
                facts = unsafe QueryFacts(taking: taken, of: self, macroVersion: version)
            }
        }
        return try body()
    }

    /// What a query reads and changes, through all its views and functions. nil if its parameters keep it from being
    /// bound, or if the instance gathers no facts.
    package func stateDependencies(of sql: String) throws(LeibrixError) -> StateDependencies? {
        collectFacts()
        var facts: QueryFacts?
        try noteFacts(in: &facts) { () throws(LeibrixError) in _ = try prepare(sql) }
        return facts?.dependsOn
    }

    /// Statements that DuckDB has bound since the last call.
    package func takeBinds() -> Int { unsafe Int(lbx_connection_take_binds(handle)) }

    /// Runs of DuckDB's optimizer since the last call.
    package func takeOptimizerRuns() -> Int { unsafe Int(lbx_connection_take_optimizer_runs(handle)) }

    /// Rows that the last statement has read from relations and rollups.
    package func takeScannedRows() -> Int { unsafe Int(clamping: lbx_connection_scanned_rows(handle)) }

    /// A generic plan that has given its first rows can no longer yield to another.
    package func liftGenericRowLimit() { unsafe lbx_generic_lift_row_limit(handle) }

    /// After `endQuery`.
    package func endGenericRun() { unsafe lbx_generic_end(handle) }

    /// Counts memory against the instance's limit, or gives it back if negative. False if there is no room. Any thread.
    package func reserveMemory(_ bytes: Int) -> Bool { unsafe lbx_connection_reserve(handle, Int64(bytes)) }
}
