package import Analyzer
package import Base
package import Caching
package import SQLSyntax

/// A statement's text, lexed, parsed and rewritten once for all sessions that send it.
package final class ParsedQuery: Sendable {
    package let sql: String
    package let text: SQLText
    package let statement: Statement
    package let fingerprint: Fingerprint
    /// The fingerprint's hash in hexadecimal.
    package let shape: String
    /// The same statement with queries that lock rows in front: nil where none is inside of another.
    package let withLockingItems: String?
    /// The text for leibrix.queries. Passwords and what else is secret do not appear in it.
    package let shownText: String
    /// What its types are in one session at one moment, while it is planned there.
    package let analysis: Analysis?

    package init(_ sql: String) throws(LeibrixError) {
        let parsed = try ParsedStatement(sql)
        self.sql = sql
        analysis = nil
        text = parsed.text
        statement = parsed.statement
        fingerprint = Fingerprint(parsed.text)
        shape = fingerprint.hexadecimal
        shownText = Self.shown(sql, parsed, fingerprint)
        switch parsed.statement {
        case .query, .change, .combined, .locking: withLockingItems = parsed.text.withLockingItems()
        default: withLockingItems = nil
        }
    }

    /// The same statement with another text for the engine.
    package init(_ other: ParsedQuery, _ text: SQLText, analysis: Analysis? = nil) {
        self.analysis = analysis
        (sql, statement, fingerprint, shape) = (other.sql, other.statement, other.fingerprint, other.shape)
        (withLockingItems, shownText) = (other.withLockingItems, other.shownText)
        self.text = text
    }

    /// A text with parameters, which the query log and the checks of answers count as the client's statement.
    package init(_ lifted: ParsedQuery, standingFor original: ParsedQuery) {
        (sql, text, statement, withLockingItems) = (lifted.sql, lifted.text, lifted.statement, lifted.withLockingItems)
        (fingerprint, shape, shownText, analysis) = (original.fingerprint, original.shape, original.shownText, nil)
    }

    private static func shown(_ sql: String, _ parsed: ParsedStatement, _ fingerprint: Fingerprint) -> String {
        switch parsed.statement {
        case .administration(.createUser), .administration(.alterUser), .show(.changes): fingerprint.text
        case .administration(.createCatalog), .administration(.dataset), .stream: shortened(parsed.text.withoutSecrets)
        default: shortened(sql)
        }
    }

    package static func shortened(_ sql: String) -> String {
        guard sql.utf8.count > SessionLimits.shownTextBytesMax else { return sql }
        return String(decoding: sql.utf8.prefix(SessionLimits.shownTextBytesMax), as: UTF8.self) + "…"
    }
}

/// Parsed statements by text, shared by all sessions.
package final class ParsedQueries: Sendable {

    package init() {}
    package let cache: VersionedCache<Bytewise, ParsedQuery> = KeptStatements.parsed.makeCache(
        countMax: SessionLimits.parsedStatementsMax)

    package func parse(_ sql: String) throws(LeibrixError) -> ParsedQuery {
        if let parsed = cache.value(for: Bytewise(wrappedValue: sql)) { return parsed }
        let parsed = try ParsedQuery(sql)
        if sql.utf8.count <= SessionLimits.parsedBytesMax {
            cache.insert(parsed, for: Bytewise(wrappedValue: sql), bytes: KeptStatements.parsed.bytes(ofText: sql))
        }
        return parsed
    }
}
