/// A session's prepared statements and portals, by name.
package struct NamedStatements {
    /// Those of PREPARE.
    package var named: [String: PreparedStatement] = [:]
    /// The door's. To a client both kinds are one.
    package var protocolStatements: [String: PreparedStatement] = [:]
    /// What pg_prepared_statements and pg_cursors say of all of them, and of the door's portals.
    package var statementNotes: [String: StatementNote] = [:]
    package var portalNotes: [String: StatementNote] = [:]
    /// What the door has not yet been told to forget.
    package var forgotten = Forgotten.nothing

    package init() {}

    package subscript(name: String) -> PreparedStatement? { named[name] ?? protocolStatements[name] }
}
