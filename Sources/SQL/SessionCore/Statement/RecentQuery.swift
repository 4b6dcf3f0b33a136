internal import Base
internal import SQLSyntax

/// The query text that a session received last. A short one is kept, so that a client which repeats it (a health
/// check, a poll) costs neither the lexer nor a look into the server's statement cache.
final class RecentQuery {
    private static let keptBytesMax = 256

    let sql: String
    let split: SplitText
    let statements: [StatementText]
    /// The settings are replaced whenever one of them, or the table catalog, changes.
    private var planned: (statement: PreparedStatement, settings: DerivedSettings, relations: UInt64)?

    init(_ sql: String) throws(LeibrixError) {
        self.sql = sql
        split = try SplitText(sql)
        statements = split.statements.map { StatementText(sql: $0.sql, offset: $0.offset) }
    }

    var isKept: Bool { sql.utf8.count <= Self.keptBytesMax }

    func statement(_ text: StatementText, _ settings: DerivedSettings, relations: UInt64) -> PreparedStatement? {
        guard let planned, planned.settings === settings, planned.relations == relations,
            planned.statement.text.offset == text.offset, planned.statement.text.sql.hasSameBytes(as: text.sql)
        else { return nil }
        return planned.statement
    }

    func keep(_ statement: PreparedStatement, _ settings: DerivedSettings, relations: UInt64) {
        planned = (statement, settings, relations)
    }
}
