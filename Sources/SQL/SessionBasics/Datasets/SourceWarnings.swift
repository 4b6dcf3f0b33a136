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

/// Warns a session once in each outage: of each mirror that it reads while that has lost its source, and of rights that
/// cannot be checked. A cause can quote values and addresses, so only administrators get it.
package struct SourceWarnings {
    /// The times that identify the outages which the session knows of.
    private var mirrors: [TableID: UInt64] = [:]
    private var rights: UInt64?

    package mutating func take(of table: TableDefinition, _ administration: any MirrorAdministration, showsCause: Bool)
        -> LeibrixError?
    {
        guard let outage = administration.outage(of: table) else {
            if !mirrors.isEmpty { mirrors[table.id] = nil }
            return nil
        }
        guard mirrors.updateValue(outage.sinceNanos, forKey: table.id) != outage.sinceNanos else { return nil }
        let name = DatasetName(schema: table.schema, name: table.name)
        return LeibrixError(
            .notReady, "mirror \"\(name)\" may be stale: it does not follow its source",
            detail: showsCause ? outage.cause : nil, hint: "leibrix.mirrors shows its state.", sqlState: "01000")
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
