/// The limits of the MySQL protocol and of its SQL.
enum MySQLLimits {
    /// A packet before the login has ended; it may hold a token.
    static let loginPacketBytesMax = 32 << 10
    static let loginNanos: UInt64 = 60_000_000_000
    /// A command, and so a statement. Clients see it as `max_allowed_packet`.
    static let packetBytesMax = 1 << 20
    /// Levels of parentheses, subqueries, joins and chained operators other than AND and OR.
    static let depthMax = 200
    static let tablesMax = 64
    static let columnsMax = 4_096
    /// The work of one translation: bytes of SQL written, where each level counts, and names compared.
    static let translationWorkMax = 32 << 20
    /// Prepared statements of a connection, and the bytes of their texts and long data.
    static let statementsMax = 1_000
    static let statementBytesMax = 16 << 20
    /// Translations and column lists that a connection keeps, and how long a column list is trusted.
    static let cacheBytesMax = 512 << 10
    static let columnsFreshNanos: UInt64 = 1_000_000_000
    static let outputBytes = 128 << 10
    static let idleBufferBytes = 16 << 10
}
