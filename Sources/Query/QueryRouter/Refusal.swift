package import Base

/// Why a query is not answered from memory. Its sources may answer instead.
package struct Refusal: Sendable {
    package enum Cause: Sendable {
        /// A dataset has no READY epochs.
        case notReady
        /// Epochs are evicted, or shards do not answer.
        case unavailable
        /// It exceeds max_scan_rows, max_cpu_time or the tenant's memory.
        case limit
    }

    package let cause: Cause
    /// What the client gets if no source answers.
    package let error: LeibrixError

    package init(_ cause: Cause, _ error: LeibrixError) { (self.cause, self.error) = (cause, error) }
}

/// What is known of a query whose sources may answer it.
package struct Fallback: Sendable {
    /// The epochs in its time range, of datasets that are partly evicted; nil if it reads none of those.
    package var epochs: (resident: Int, evicted: Int)?
    /// Resident epochs can stand in for part of the source's rows.
    package var canSplit: Bool = false
    /// A dataset whose source turned out to have lost the snapshot of its epochs.
    var outdatedDataset: String?

    package init() {}

    static func reason(outdated name: String) -> String {
        "the source of dataset \"\(name)\" no longer has the snapshot of its epochs"
    }
}
