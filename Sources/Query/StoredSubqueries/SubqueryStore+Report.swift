package import Caching
package import Columnar
package import DuckDBKit

extension SubqueryStore: MemoryHolder {
    package var ledgerEntries: [LedgerEntry] {
        records.flatMap { record -> [LedgerEntry] in
            let rows: LedgerEntry = LedgerEntry(
                .storedSubquery, relation: record.relations,
                name: String(record.number), bytes: record.size?.bytes ?? 0, entries: 1, hits: record.hits,
                savedNanos: record.savedNanos, spentNanos: record.cost.spentNanos + record.patches.nanos)
            return [
                rows, LedgerEntry(.statement, name: "with subqueries", bytes: record.statement.keptBytes, entries: 1),
            ]
        }
    }

    /// Those of leibrix.stored_subqueries.
    package static let columns: [DataType.Field] = [
        .init("id", .bigInt), .init("state", .varchar), .init("datasets", .varchar), .init("query", .varchar),
        .init("rows", .bigInt), .init("bytes", .bigInt), .init("hits", .bigInt), .init("saved_ms", .double),
        .init("spent_ms", .double), .init("statement", .varchar), .init("reason", .varchar),
        .init("unread_ms", .double), .init("patch_key", .varchar), .init("patches", .bigInt),
        .init("patched_keys", .bigInt), .init("patch_ms", .double), .init("rebuild_reason", .varchar),
    ]

    /// Those that were built or tried. Most of the others differ from each other in a literal.
    package var rows: [[Value]] {
        records.filter { $0.state != .learning }.sorted { $0.number < $1.number }.map { record -> [Value] in
            let state: String = record.state == .building && isPaused ? "PAUSED" : record.state.rawValue
            let texts: [Value] = [
                .string(state), .string(record.relations), record.sql.map(Value.string) ?? .null,
            ]
            let counts: [Value] = [record.size?.rows ?? 0, record.size?.bytes ?? 0, record.hits].map {
                .integer(Int64($0))
            }
            let times: [Value] = [record.savedNanos, record.cost.spentNanos].map { .double(Double($0) / 1e6) }
            let last: [Value] = [.string(record.statement.sql), record.reason.map(Value.string) ?? .null]
            let unread: [Value] = [.double(Double(record.cost.unreadNanos) / 1e6)]
            let first: [Value] = [Value.integer(Int64(record.number))] + texts
            let patches: [Value] = [
                record.patches.key.map(Value.string) ?? .null, .integer(Int64(record.patches.count)),
                .integer(Int64(record.patches.keys)), .double(Double(record.patches.nanos) / 1e6),
                record.rebuildReason.map(Value.string) ?? .null,
            ]
            return [first, counts, times, last, unread, patches].flatMap(\.self)
        }
    }

    /// For EXPLAIN ROUTE: how the statement's stored subqueries follow their inputs. Only administrators may see it.
    package func patchReport(of facts: QueryFacts) -> [(String, String)] {
        facts.subqueries.compactMap { record(of: $0.key) }.filter { $0.cost.buildNanos > 0 }.map { record in
            let patches: String? = record.patches.key.map {
                "key \($0), \(record.patches.count) patches of \(record.patches.keys) keys"
            }
            let reason: String = record.rebuildReason.map { "; a whole build was last needed because " + $0 } ?? ""
            return ("stored subquery \(record.number)", (patches ?? "no key") + reason)
        }
    }
}
