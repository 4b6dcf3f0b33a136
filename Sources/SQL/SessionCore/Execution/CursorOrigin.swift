// As in PostgreSQL, a cursor has the privileges and policies of the user who declared it, but `current_user` is who reads
// it. Its query starts at DECLARE, so it starts again if the role has changed before the first FETCH.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    /// The value of `current_user`.
    var currentUserName: String { nesting.cursorReader ?? user.name }
}

extension CursorOrigin {
    /// nil if the rows do not depend on the user, or the query has effects that must not be repeated.
    init?(_ plan: EnginePlan, _ parameters: [Value], isScroll: Bool?, in session: SQLSession) {
        let (references, text) = (plan.rewritten.references, plan.parsed.text)
        guard references.contains(.currentUser) || !session.profile.rowPolicies.isEmpty else { return nil }
        for reference in references {
            switch reference {
            case .sequence, .setConfig: return nil
            default: break
            }
        }
        let writers = session.tableCatalog.functions.filter { $0.runsStatements && $0.volatility == "VOLATILE" }
        guard Set(writers.map(\.name) + ["set_config"]).isDisjoint(with: text.tokens.compactMap { text.name($0) })
        else { return nil }
        self.init(
            plan: plan, parameters: parameters, user: session.user, isScroll: isScroll,
            view: session.tables.map { TableTransaction.KeptView($0) })
    }
}

extension Cursor {
    /// The cursor to read from: this one, or its replacement for the session's current role.
    func followingRole(of session: SQLSession) async throws(LeibrixError) -> Cursor {
        guard let origin = origin.take(), origin.user.name != session.user.name else { return self }
        let (outer, reader) = (session.nesting, session.user)
        (session.nesting.isLent, session.nesting.cursorReader) = (true, reader.name)
        session.user = origin.user
        defer {
            session.nesting = outer
            session.user = reader
        }
        await execution.close().finished()
        func start() async throws(LeibrixError) -> SQLExecution {
            try await session.query(origin.plan, origin.parameters, tag: .rows("FETCH"), isCursor: true)
        }
        // If it fails, no closed cursor is left that would look empty.
        session.cursors[name] = nil
        let restarted = if let view = origin.view { try await view.scanning(start) } else { try await start() }
        let replacement = Cursor(
            name: name, text: text, createdMicros: createdMicros, columns: columns, isHold: isHold,
            isScroll: origin.isScroll, execution: restarted)
        replacement.computedFor = reader.name
        if origin.isScroll == true {
            try await replacement.takeAll(bytesMax: session.server.configuration.heldRowsBytesMax)
        }
        session.cursors[name] = replacement
        return replacement
    }
}
