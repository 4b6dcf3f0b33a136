internal import Base
internal import DuckDBKit
internal import Platform
package import SQLSyntax
package import TableEngine

/// When a session last committed a TRUNCATE, or attached, detached or dropped a partition. These may be carried out as
/// changes of rows, but users take them for definitions, so each counts as a write of every session.
package final class BulkChanges: Sendable {
    private let last: Lock<UInt64> = Lock(0)

    package init() {}

    var committedAt: UInt64 { last.withLock { $0 } }

    package func noteCommit() { last.withLock { $0 = Staleness.now } }
}

/// What decides whether a session's statements may be stale, beside its settings. One statement runs at a time, so it
/// needs no lock.
package final class StaleReads: @unchecked Sendable {
    /// How many statements are running a text of their own.
    package var enclosingStatements: Int = 0
    package var warnings: StaleDatasetWarnings = StaleDatasetWarnings()
    package var sourceWarnings: SourceWarnings = SourceWarnings()
    /// By the monotonic clock, after others could see the write.
    private var wroteAt: UInt64 = 0

    package init() {}

    /// For a client's statement, which is warned anew.
    package func beginStatement() {
        warnings.beginStatement()
        sourceWarnings.beginStatement()
    }

    package func noteWrite() { wroteAt = Staleness.now }

    /// After it has run. A statement on datasets, such as REFRESH, changes rows without a transaction on tables.
    package func noteEnd(of statement: Statement) {
        switch statement {
        case .query, .explain, .explainRoute, .show, .copy: break
        default: noteWrite()
        }
    }

    /// For a client's query outside a transaction block; nil for any other statement.
    package func staleness(
        of statement: Statement, limitMS: Int, tables: TableTransaction?, after bulkChanges: BulkChanges
    ) -> Staleness? {
        guard enclosingStatements == 0, tables?.hasWritten != true else { return nil }
        // The statements of one message share a transaction, whose snapshot may be older than the session's settings.
        guard tables?.isolation != .repeatableRead, tables?.isolation != .serializable else { return nil }
        switch statement {
        case .query, .explain, .explainRoute:
            return Staleness(limitMS: limitMS, wroteAt: max(wroteAt, bulkChanges.committedAt))
        default: return nil
        }
    }
}

extension EnginePlan {
    /// It has no effect, and is answered in this process. In a cluster a session's statements on one dataset may reach
    /// several workers, and none knows of a REFRESH that another has run.
    package func mayBeStale(isInCluster: Bool) -> Bool {
        guard let facts = description.datasetFacts else { return description.tableFacts != nil }
        return description.isCacheable && sourceNames.isEmpty && !isInCluster && !facts.isSharded
    }
}

extension Engine {
    package func refresh(
        _ served: RoutedQuery, _ request: EngineRequest, of plan: EnginePlan, timeoutMS: Int, tables: TableEngine?
    ) {
        let tables = plan.description.readsTables ? tables : nil
        refresh(served, request, columns: plan.columns, timeoutMS: timeoutMS) { read in
            guard let tables else { return read(0) }
            guard let transaction = try? tables.begin(.repeatableRead, readOnly: true) else { return }
            defer { transaction.rollback() }
            read(transaction.scanToken)
        }
    }
}
