package import Base
package import Catalog
internal import Platform

/// When a drop-in server last found its rights within those of its source.
package struct RightsCheck: Sendable {
    /// On the monotonic clock.
    let atNanos: UInt64
    /// For how long that is recent enough.
    let patienceMS: Int64
    /// Why the checks since have failed.
    package var failure: String?

    package init(atNanos: UInt64, patienceMS: Int64) { (self.atNanos, self.patienceMS) = (atNanos, patienceMS) }
}

/// Warns each statement of each mirror that it reads while that has lost its source, and a session once in each outage
/// of rights that cannot be checked. A cause can quote values and addresses, so only administrators get it.
package struct SourceWarnings {
    /// Those that the client's current statement was warned of.
    private var mirrors: Set<TableID> = []
    /// The time that identifies the outage which the session knows of.
    private var rights: UInt64?

    mutating func beginStatement() { if !mirrors.isEmpty { mirrors = [] } }

    package mutating func take(of table: TableDefinition, _ administration: any MirrorAdministration, showsCause: Bool)
        -> LeibrixError?
    {
        guard let cause = administration.outage(of: table), mirrors.insert(table.id).inserted else { return nil }
        let name = DatasetName(schema: table.schema, name: table.name)
        return LeibrixError(
            .notReady, "mirror \"\(name)\" may be stale: it does not follow its source",
            detail: showsCause ? cause : nil, hint: "leibrix.mirrors shows its state.", sqlState: "01000")
    }

    package mutating func take(of check: RightsCheck, showsCause: Bool) -> LeibrixError? {
        let ageMS = Int64((Clock.system.monotonicNanos() - check.atNanos) / 1_000_000)
        guard ageMS > check.patienceMS, exchange(&rights, with: check.atNanos) != check.atNanos else { return nil }
        return LeibrixError(
            .notReady,
            "grants and policies may be stale: they have not been checked against the source for "
                + StaleDatasetWarnings.age(seconds: ageMS / 1_000),
            detail: showsCause ? check.failure : nil, hint: "They are checked again each refresh period.",
            sqlState: "01000")
    }
}
