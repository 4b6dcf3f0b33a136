package import Base
internal import CDuckDB
internal import Platform

/// The session's values in the conditions of its row policies, as a generic plan takes them.
package struct PolicyValues: Sendable {
    private let texts: [CChar]
    private let count: Int

    /// No value has a zero byte.
    package init(_ values: [String] = []) { (texts, count) = (values.flatMap(\.utf8CString), values.count) }

    fileprivate func withCValue<T>(_ body: (lbx_policy_values) -> T) -> T {
        unsafe texts.withUnsafeBufferPointer { unsafe body(lbx_policy_values(texts: $0.baseAddress, count: count)) }
    }
}

/// See lbx_generic.h. The parameters are bound before each call.
extension PreparedQuery {
    /// Returns why the statement cannot have a generic plan, or nil.
    package func makeGeneric(_ policyValues: PolicyValues, reference: QueryFacts?, isSmall: Bool) -> String? {
        watch.willTake()
        defer { withExtendedLifetime(reference) { watch.didGive() } }
        return unsafe policyValues.withCValue {
            unsafe lbx_generic_make(handle, $0, reference?.native?.handle, isSmall).map { unsafe String(cString: $0) }
        }
    }

    /// The facts of one run of a plan that is not small. nil if that does not suit the values, or `isOutdated`.
    package func instantiateGeneric(
        _ facts: QueryFacts, _ policyValues: PolicyValues, on connection: Connection, isOutdated: inout Bool
    ) -> QueryFacts? {
        guard let own = facts.native else { return nil }
        watch.willTake()
        defer { withExtendedLifetime(facts) { watch.didGive() } }
        let kept: OpaquePointer? = unsafe facts.readsOnlyDatasets ? facts.dependencies.handle : nil
        let made: OpaquePointer? = unsafe policyValues.withCValue {
            unsafe lbx_generic_instantiate(handle, own.handle, kept, $0, &isOutdated)
        }
        return unsafe made.map { unsafe QueryFacts(taking: $0, of: connection, macroVersion: own.macroVersion) }
    }

    package var fitsGenericPlan: Bool { unsafe lbx_generic_fits(handle) }

    package func executeGeneric(_ dependencies: Dependencies, _ policyValues: PolicyValues) throws(LeibrixError)
        -> QueryResult
    {
        defer { extendLifetime(dependencies) }
        return unsafe try result { idle, result in
            unsafe policyValues.withCValue {
                unsafe lbx_generic_execute(handle, dependencies.handle, $0, idle, &result)
            }
        }
    }
}

extension Connection {
    /// Whether statement_timestamp() was computed since the last call.
    package func takeStatementStartRead() -> Bool { unsafe lbx_connection_take_statement_start_read(handle) }
}
