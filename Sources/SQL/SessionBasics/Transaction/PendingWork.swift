package import Base
package import Catalog
package import Columnar

/// Rows that wait for the commit.
package struct PendingRows: Sendable {
    package var source: String
    package var batches: [Batch]
    package var bytes: Int

    package init(source: String, batches: [Batch], bytes: Int) {
        (self.source, self.batches, self.bytes) = (source, batches, bytes)
    }
}

package struct DeferredKeys {
    /// By foreign key: values of its columns.
    package var values: [TableID: Set<[Value]>] = [:]
    /// What SET CONSTRAINTS has said in this transaction.
    package var chosen = Chosen()

    package init() {}

    package struct Chosen: Sendable {
        /// Of all, and of single ones.
        package var all: Bool?
        package var single: [TableID: Bool] = [:]

        package init(all: Bool? = nil, single: [TableID: Bool] = [:]) {
            (self.all, self.single) = (all, single)
        }
    }
}

/// Outside a block, new streams, databases and tenants are stored at once, since the later statements of their message
/// may depend on that. These steps take them back if the message fails.
package struct PendingUndo {
    /// In the order of their statements.
    package var steps: [() async throws -> Void] = []
    package var hasDroppedStreams: Bool = false
    /// The sources and streams among them.
    package var newStreams: Set<String> = []
    /// Run before the commit, since nothing is locked: they throw if others have changed what a statement relied on.
    package var checks: [() async throws -> Void] = []

    package init() {}

    package func runChecks() async throws(LeibrixError) {
        for check in checks {
            do { try await check() } catch { throw error as? LeibrixError ?? LeibrixError(.internal, "\(error)") }
        }
    }
}

/// Whether a definition is made again from its text instead of tried again as it is.
package enum DefinesAnew { case ifChanged, now }

/// ON COMMIT of a temporary table, where it is not PRESERVE ROWS.
package enum OnCommit: Sendable { case drop, deleteRows }

/// What a transaction has said of channels. It takes effect with the commit.
package struct PendingNotifications {
    package enum Listening {
        case begin(String)
        case end(String?)
    }

    package var sent: [Notification] = []
    package var listening: [Listening] = []

    package init() {}

    package var isEmpty: Bool { sent.isEmpty && listening.isEmpty }
    package var mark: (sent: Int, listening: Int) { (sent.count, listening.count) }

    package mutating func rollBack(to mark: (sent: Int, listening: Int)) {
        sent.removeSubrange(min(mark.sent, sent.count)...)
        listening.removeSubrange(min(mark.listening, listening.count)...)
    }
}
