// As in PostgreSQL, a cursor has the privileges and policies of the user who declared it, but `current_user` is who reads
// it. Its query starts at DECLARE, so it starts again if the role has changed before the first FETCH.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

/// What starts a cursor's query again.
struct CursorOrigin {
    let plan: EnginePlan
    let parameters: [Value]
    let user: UserRecord
    let isScroll: Bool?
    let view: TableTransaction.KeptView?
}

extension SQLSession {
    /// The value of `current_user`.
    var currentUserName: String { nesting.cursorReader ?? user.name }

    /// nil if the rows do not depend on the user, or the query has effects that must not be repeated.
    func origin(of plan: EnginePlan, _ parameters: [Value], isScroll: Bool?) -> CursorOrigin? {
        let (references, text) = (plan.rewritten.references, plan.parsed.text)
        guard references.contains(.currentUser) || !profile.rowPolicies.isEmpty else { return nil }
        for reference in references {
            switch reference {
            case .sequence, .setConfig: return nil
            default: break
            }
        }
        let writers = tableCatalog.functions.filter { $0.runsStatements && $0.volatility == "VOLATILE" }.map(\.name)
        guard Set(writers).isDisjoint(with: text.tokens.compactMap { text.name($0) }) else { return nil }
        return CursorOrigin(
            plan: plan, parameters: parameters, user: user, isScroll: isScroll,
            view: tables.map { TableTransaction.KeptView($0) })
    }

    /// The cursor to read from: this one, or its replacement for the current role.
    func followingRole(_ cursor: Cursor) async throws(LeibrixError) -> Cursor {
        guard let origin = cursor.origin.take(), origin.user.name != user.name else { return cursor }
        let (outer, reader) = (nesting, user)
        (nesting.isLent, nesting.cursorReader) = (true, reader.name)
        user = origin.user
        defer {
            nesting = outer
            user = reader
        }
        await cursor.execution.close().finished()
        func start() async throws(LeibrixError) -> SQLExecution {
            try await query(origin.plan, origin.parameters, tag: .rows("FETCH"), isCursor: true)
        }
        // If it fails, no closed cursor is left that would look empty.
        cursors[cursor.name] = nil
        let execution = if let view = origin.view { try await view.scanning(start) } else { try await start() }
        let replacement = Cursor(
            name: cursor.name, text: cursor.text, createdMicros: cursor.createdMicros, columns: cursor.columns,
            isHold: cursor.isHold, isScroll: origin.isScroll, execution: execution)
        if origin.isScroll == true { try await replacement.takeAll(bytesMax: server.configuration.heldRowsBytesMax) }
        cursors[cursor.name] = replacement
        return replacement
    }
}
