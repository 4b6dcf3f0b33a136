// For an engine without tables whose views and schemas are a copy of definitions that several engines share.
package import Base
package import Catalog
internal import Platform

extension TableEngine {
    /// Commits whatever makes the views and schemas those of `wanted`. Blocks.
    /// Throws `serializationFailure` while an open transaction has changed one of the same.
    package func replaceViews(with wanted: TableCatalog) throws(LeibrixError) {
        func require(_ outcome: WriteOutcome) throws(LeibrixError) {
            guard outcome != .done else { return }
            throw LeibrixError(
                .serializationFailure, "a view or schema was changed at another worker meanwhile",
                hint: "Run the transaction again.")
        }
        for id in wanted.views.map(\.id) + wanted.schemas.map(\.id) { raiseNextID(id.rawValue + 1) }
        let transaction = try begin()
        let old = transaction.catalog
        do throws(LeibrixError) {
            // Removals come first, because a name may have passed to another object.
            for view in old.views where wanted.view(view.id) != view { try require(transaction.drop(view.id)) }
            for schema in old.schemas where wanted.schema(schema.name)?.id != schema.id {
                try require(transaction.dropSchema(schema.name))
            }
            for schema in wanted.schemas where old.schema(schema.name) != schema {
                try require(transaction.put(schema))
            }
            for view in wanted.views where old.view(view.id) != view { try require(transaction.put(view)) }
        } catch {
            transaction.rollback()
            throw error
        }
        try transaction.commitBlocking()
    }

    /// `makeID` returns nothing smaller from now on.
    package func skipIDs(below id: UInt32) { raiseNextID(id) }
}

extension TableTransaction {
    /// The definitions that a commit would leave now.
    package func catalogAfterCommit() -> TableCatalog {
        adopt(engine.newest().1)
        return catalog
    }

    /// `commit` for a thread that may block. It waits for room in the log, which has none before its first commit.
    package func commitBlocking() throws(LeibrixError) {
        let done = Doorbell()
        final class Outcome: Sendable { let failure = Lock<LeibrixError?>(nil) }
        let outcome = Outcome()
        Task {
            do throws(LeibrixError) { try await commit() } catch { outcome.failure.withLock { $0 = error } }
            done.ring()
        }
        done.wait()
        if let error = outcome.failure.withLock({ $0 }) { throw error }
    }
}
