/// A session's prepared statements and portals, by name.
struct NamedStatements {
    /// Those of PREPARE.
    var named: [String: PreparedStatement] = [:]
    /// The door's. To a client both kinds are one.
    var protocolStatements: [String: PreparedStatement] = [:]
    /// What pg_prepared_statements and pg_cursors say of all of them, and of the door's portals.
    var statementNotes: [String: StatementNote] = [:]
    var portalNotes: [String: StatementNote] = [:]
    /// What the door has not yet been told to forget.
    var forgotten = Forgotten.nothing

    subscript(name: String) -> PreparedStatement? { named[name] ?? protocolStatements[name] }
}
