/// The bounds of the SQL layer. Those a deployment may want to change are in `SQLServerConfiguration`.
package enum SessionLimits {
    /// Sessions kept for administrators of the server, at most a quarter of all.
    package static let sessionsKept = 8
    /// Statements a session may keep by PREPARE.
    package static let namedStatementsMax = 1_000
    /// Calls on settings that one query answers from an equal call. Each keeps 8 bytes outside the tenant's memory.
    package static let repeatedCallsMax: Int = 4_000_000
    /// Cursors a session may keep open.
    package static let cursorsMax = 256
    /// Tokens of a statement that an index answers: a list of as many keys as are looked up. And of one that is evaluated for each row of a small table.
    package static let pointTokensMax = 25_000
    package static let fewRowsTokensMax = 400
    /// Savepoints inside one another.
    package static let savepointsMax = 1_000
    /// Settings of the form a.b that a session may make up, and bytes of each.
    package static let customSettingsMax = 256
    static let settingBytesMax = 16_384
    /// Parsed statements kept for all sessions, and the longest text kept.
    static let parsedStatementsMax = 2_048
    package static let parsedBytesMax = 64 << 10
    /// Entries of the `StatementCache`. A new text has up to three, and its shape two.
    static let keptStatementsMax: Int = 8_192
    /// About what parsing and planning a statement take, for each byte and for each token of its text.
    static let plannedBytesPerTextByte: Int = 10
    static let plannedBytesPerToken: Int = 500
    /// Bytes of a statement's text shown in leibrix.queries.
    static let shownTextBytesMax = 4_096
    /// Bytes of rows that a cursor without SCROLL may have given and still be moved back.
    package static let cursorMemoryBytes = 4 << 20
    /// Bytes of rows that one statement may write or change.
    package static let changeBytesMax = 2 << 30
    /// Rows that CREATE TABLE AS and INSERT … SELECT fetch before they store them.
    package static let portionBytes = 4 << 20
    /// How often such a statement starts again because its plan was outdated after the first rows.
    package static let portionRestartsMax = 3
    /// Distinct values of foreign and deferrable keys that it keeps for the check at its end.
    package static let lateKeysMax = 16 << 20
    /// Rows that are written in place of being handed to a thread of their own.
    package static let rowsInPlaceMax = 256
    /// Rows given to the engine as one parameter.
    package static let valuesPerQueryMax = 2_048
    /// Pieces of the text for a column of which an UPDATE assigns one part after the other.
    package static let assignedPartsMax = 20_000
    /// Foreign keys whose actions set off others.
    package static let cascadesMax = 64
    /// Things that one transaction may notify of, and bytes of notifications that a session's client may leave untaken.
    package static let notificationsMax = 10_000
    static let notificationBytesMax = 8 << 20
    /// Advisory locks that all sessions hold.
    static let advisoryLocksMax = 100_000
    /// Finished statements remembered for leibrix.queries.
    static let finishedQueriesMax = 1_000
    /// Parts of that memory, a power of two.
    static let queryLogParts = 8
    /// Point statements gathered before the counters are told; whoever reads these has them told at once.
    static let tallyMax = 64
}
