// A plan may hold templates of its per-epoch aggregates, of which each execution has instances
// (AccelerationBasics/terms/templates.cpp).
package import Base
internal import CDuckDB

/// What a text is of a statement with one per-epoch aggregate.
package enum PlanPart: UInt32, Hashable, Sendable {
    case whole
    /// The statement with `filterMarker` as its WHERE clause.
    case template
    /// A count(*) with the statement's FROM and WHERE. It is never run.
    case filter

    package static let filterMarker: String = "lbx_statement_filter()"
}

extension Connection {
    /// Runs `body`, whose binds are of that part.
    package func binding<T: ~Copyable>(_ part: PlanPart, _ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T
    {
        guard part != .whole else { return try body() }
        unsafe lbx_connection_set_plan_part(handle, lbx_plan_part(rawValue: part.rawValue))
        defer { unsafe lbx_connection_set_plan_part(handle, LBX_PLAN_WHOLE) }
        return try body()
    }

    /// The facts of one execution of a plan with templates; nil if the filter does not fit it. Tables are read at the
    /// scan token, but not for a description, whose facts then still have templates.
    package func instantiate(_ facts: QueryFacts, filter: QueryFacts?, isDescription: Bool) throws(LeibrixError)
        -> QueryFacts?
    {
        guard let own = facts.native else { return nil }
        defer { extendLifetime((own, filter)) }
        var made: OpaquePointer?
        if let message = unsafe lbx_facts_instantiate(handle, own.handle, filter?.native?.handle, isDescription, &made)
        {
            unsafe lbx_facts_release(made)
            throw unsafe .taken(message)
        }
        return unsafe made.map { unsafe QueryFacts(taking: $0, of: self, macroVersion: own.macroVersion) }
    }

    /// The next statement runs with the instances of these facts, which must be kept until it has started.
    package func activate(_ facts: QueryFacts) {
        guard let own = facts.native else { return }
        withExtendedLifetime(own) { unsafe lbx_facts_activate(handle, own.handle) }
    }
}
