package import Base
package import Catalog
package import Columnar

/// What a refresh has done to one dataset.
public struct RefreshReceipt: Sendable {
    package static let columns: [DataType.Field] = [
        .init("dataset", .varchar), .init("snapshot_id", .varchar), .init("rows_before", .bigInt),
        .init("rows_after", .bigInt), .init("epochs_changed", .bigInt), .init("duration_ms", .bigInt),
        .init("refreshed_at", .timestampTZ), .init("warning", .varchar),
    ]

    package let dataset: DatasetName
    package let rowsBefore: Int64
    package let rowsAfter: Int64
    /// Those that were loaded, loaded again or removed.
    package let epochsChanged: Int
    package var snapshotID: String?
    package var durationMS: Int64 = 0
    /// When the dataset's READY set was published.
    package var refreshedMicros: Int64?
    package var warning: LeibrixError?

    /// `before` and `after` are its READY epochs.
    package init(_ dataset: DatasetName, before: [EpochRecord], after: [EpochRecord]) {
        self.dataset = dataset
        (rowsBefore, rowsAfter) = (before.reduce(0) { $0 + $1.rows }, after.reduce(0) { $0 + $1.rows })
        let old: [String: Int64] = Dictionary(before.map { ($0.epochID, $0.version) }, uniquingKeysWith: max)
        let new: [String: Int64] = Dictionary(after.map { ($0.epochID, $0.version) }, uniquingKeysWith: max)
        epochsChanged = Set(old.keys).union(new.keys).count { old[$0] != new[$0] }
    }

    /// In the order of `columns`.
    package var row: [Value] {
        [
            .string(dataset.description), snapshotID.map(Value.string) ?? .null, .integer(rowsBefore),
            .integer(rowsAfter), .integer(Int64(epochsChanged)), .integer(durationMS),
            refreshedMicros.map(Value.timestampTZ) ?? .null, warning.map { .string($0.message) } ?? .null,
        ]
    }

    /// A row that a client has read as texts, as an object.
    package static func json(ofTexts row: [String?]) -> JSON {
        .object(
            zip(columns, row).map { column, text in
                JSON.Member(
                    column.name, column.type == .bigInt ? .optional(text.flatMap { Int64($0) }) : .optional(text))
            })
    }
}

extension LeibrixError {
    /// A cancel or timeout, a conflict, a snapshot that was passed, and a violated key, check or `max_shrink`.
    private static let statesWithoutValues: Set<String> = ["57014", "40001", "72000", "23502", "23505", "23514"]

    /// An error or warning of a refresh, for a user who may not read all its rows. A source's own errors and the
    /// notes on its files can quote any value, so only their codes are left.
    package func withoutValues(_ summary: String) -> LeibrixError {
        let isOwn: Bool = code == .constraint && sqlState == "01000" || Self.statesWithoutValues.contains(sqlState)
        if isOwn { return LeibrixError(code, message, hint: hint, sqlState: sqlState) }
        return LeibrixError(
            code, summary, hint: "The cause may quote values. An administrator finds it in leibrix.datasets.",
            sqlState: sqlState)
    }
}
