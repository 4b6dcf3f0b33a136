package import Base
package import Catalog
package import Columnar
package import SQLSyntax
package import TableEngine

/// A cursor made by DECLARE. Its rows are pulled from the engine as they are fetched, except a SCROLL cursor's, which
/// are all in memory (within a bound), and a WITH HOLD cursor's once its transaction has ended. Without SCROLL or NO SCROLL it
/// remembers the first rows that it has given, and turns into a SCROLL cursor when it is moved back while it has them all.
package final class Cursor {
    package let name: String
    /// The DECLARE.
    package let text: String
    package let createdMicros: Int64
    package let columns: [ResultColumn]
    package let isHold: Bool
    /// Whether the transaction that declared it has committed. Later rollbacks then leave it open.
    package var isCommitted: Bool = false
    /// The row that was last updated through it, and so has another id by now.
    package var updatedRow: RowID?
    /// Whether it can still be moved back.
    package private(set) var isScroll: Bool
    package let execution: SQLExecution
    /// Of the first relation that FOR UPDATE locks, a row id a row.
    package var lockedRows: [RowID]?
    /// Until it is first read, if its rows depend on the user.
    package var origin: CursorOrigin?
    private var current: Batch?
    private var consumed = 0
    /// From the first on, while it can be moved back.
    private var rows: [Batch] = []
    private var rowBytes = 0
    private var hasAll = false
    private var isPastEnd = false
    private var rowCount = 0
    /// 0 before the first row, `rowCount + 1` after the last: PostgreSQL's position.
    private var position = 0
    /// The `current_user` that its rows are computed for, if they may depend on that.
    package var computedFor: String?

    package init(
        name: String, text: String, createdMicros: Int64, columns: [ResultColumn], isHold: Bool, isScroll: Bool?, execution: SQLExecution
    ) {
        self.name = name
        self.text = text
        self.createdMicros = createdMicros
        self.columns = columns
        self.isHold = isHold
        self.isScroll = isScroll ?? true
        self.execution = execution
    }

    /// What WHERE CURRENT OF names; nil before the first row and behind the last.
    package func currentRow(of rows: [RowID]) -> RowID? {
        position >= 1 && position <= rows.count ? rows[position - 1] : nil
    }

    package func takeAll(bytesMax: Int) async throws(LeibrixError) {
        try await execution.materialize(bytesMax: bytesMax)
        while let batch = try await execution.next() {
            rows.append(batch)
            rowCount += batch.rowCount
        }
        hasAll = true
    }

    package func fetch(_ direction: CursorDirection, bytesMax: Int) async throws(LeibrixError) -> [Batch] {
        if hasAll { return scroll(direction) }
        switch direction {
        case .forward(let count) where count ?? 1 > 0: return try await forward(count)
        case .forward(0) where position == 0 || isPastEnd: return []
        case .relative(let count) where count > 0:
            _ = try await forward(count - 1)
            return try await forward(1)
        case .absolute(let count) where count > position:
            _ = try await forward(count - position - 1)
            return try await forward(1)
        case .first where position == 0: return try await forward(1)
        case _ where isScroll:
            try await takeAll(bytesMax: bytesMax)
            return scroll(direction)
        default:
            throw LeibrixError(
                .objectInUse, "cursor can only scan forward", hint: "Declare it with SCROLL option to enable backward scan.",
                sqlState: "55000")
        }
    }

    private func forward(_ count: Int?) async throws(LeibrixError) -> [Batch] {
        var wanted = count ?? Int.max
        var result: [Batch] = []
        while wanted > 0 {
            if current == nil {
                current = try await execution.next()
                consumed = 0
                if isScroll, let current { remember(current) }
            }
            guard let batch = current else {
                if !isPastEnd { position += 1 }
                isPastEnd = true
                break
            }
            let take = min(wanted, batch.rowCount - consumed)
            result.append(batch.slice(consumed..<consumed + take))
            consumed += take
            wanted -= take
            position += take
            if consumed == batch.rowCount { current = nil }
        }
        return result
    }

    private func remember(_ batch: Batch) {
        rowBytes += batch.compactBytes
        rowCount += batch.rowCount
        isScroll = rowBytes <= SessionLimits.cursorMemoryBytes
        if isScroll { rows.append(batch.slice(0..<batch.rowCount)) } else { rows = [] }
    }

    private func scroll(_ direction: CursorDirection) -> [Batch] {
        switch direction {
        case .forward(0), .backward(0): return single(position)
        case .forward(let count):
            let count = count.map { min($0, rowCount + 1) }
            let end = count.map { min(position + $0, rowCount) } ?? rowCount
            let first = min(position + 1, rowCount + 1)
            position = count.map { position + $0 > rowCount } ?? true ? rowCount + 1 : end
            return slice(first, end)
        case .backward(let count):
            let count = count.map { min($0, rowCount + 1) }
            let last = position - 1
            let first = max(count.map { last - $0 + 1 } ?? 1, 1)
            position = count.map { last - $0 < 0 } ?? true ? 0 : first
            return reversed(first, last)
        case .absolute(let number): return single(number >= 0 ? number : rowCount + 1 + number)
        case .relative(let count): return single(position + min(count, rowCount + 1))
        case .first: return single(1)
        case .last: return single(rowCount)
        }
    }

    private func single(_ row: Int) -> [Batch] {
        position = min(max(row, 0), rowCount + 1)
        return row >= 1 && row <= rowCount ? slice(row, row) : []
    }

    private func reversed(_ first: Int, _ last: Int) -> [Batch] {
        guard first <= last else { return [] }
        return (first...last).reversed().flatMap { slice($0, $0) }
    }

    /// Rows `first` to `last`, counted from 1.
    private func slice(_ first: Int, _ last: Int) -> [Batch] {
        guard first <= last else { return [] }
        var start = 0
        var result: [Batch] = []
        for batch in rows {
            let low = max(first - 1 - start, 0)
            let high = min(last - start, batch.rowCount)
            if low < high { result.append(batch.slice(low..<high)) }
            start += batch.rowCount
        }
        return result
    }
}

/// What starts a cursor's query again.
package struct CursorOrigin {
    package let plan: EnginePlan
    package let parameters: [Value]
    package let user: UserRecord
    package let isScroll: Bool?
    package let view: TableTransaction.KeptView?

    package init(
        plan: EnginePlan, parameters: [Value], user: UserRecord, isScroll: Bool?, view: TableTransaction.KeptView?
    ) {
        (self.plan, self.parameters, self.user, self.isScroll, self.view) = (plan, parameters, user, isScroll, view)
    }
}

extension Cursor {
    /// Whether a query may read `current_user`, also inside a view or function.
    package static func readsUser(_ plan: EnginePlan, _ catalog: TableCatalog) -> Bool {
        plan.rewritten.references.contains(.currentUser)
            || catalog.reaches(["current_user", "current_role"], from: plan.parsed.sql)
    }

    /// PostgreSQL would compute the remaining rows for the new user.
    package func requireUser(_ user: String) throws(LeibrixError) {
        guard let computedFor, computedFor != user, !isCommitted else { return }
        throw LeibrixError(
            .notSupported, "cursor \"\(name)\" may depend on current_user, which is no longer \"\(computedFor)\"",
            hint: "Fetch its rows before the role changes, or declare it afterwards.")
    }
}
