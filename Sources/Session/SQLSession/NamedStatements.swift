/// A session's prepared statements and portals, by name.
struct NamedStatements {
    /// Those of PREPARE.
    var named: [String: PreparedStatement] = [:]
    /// Names of the door's statements.
    var protocolStatements: Set<String> = []
    /// What pg_prepared_statements and pg_cursors say of all of them, and of the door's portals.
    var statementNotes: [String: StatementNote] = [:]
    var portalNotes: [String: StatementNote] = [:]
    /// What the door has not yet been told to forget.
    var forgotten = Forgotten.nothing
}
