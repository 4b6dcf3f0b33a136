internal import Base
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension SQLSession {
    /// A cursor over rows that are locked, all of them when it is declared.
    func declareLocking(
        _ plan: LockingPlan, _ parameters: [Value], _ name: Identifier, isScroll: Bool, isHold: Bool
    ) async throws(LeibrixError) -> SQLExecution {
        try requireRoom(for: name, isHold: isHold)
        guard !isHold else {
            throw LeibrixError(
                .notSupported, "DECLARE CURSOR WITH HOLD ... FOR UPDATE is not supported",
                detail: "Holdable cursors must be READ ONLY.",
                hint: "Leave WITH HOLD out.", position: name.position)
        }
        var rows: [RowID] = []
        let execution = try await LockingHandler(context).lockRows(plan, parameters, isCursor: true, noting: &rows)
        let cursor = Cursor(
            name: name.name, text: plan.text.sql, createdMicros: server.clock.wallMicros(), columns: plan.columns,
            isHold: false, isScroll: isScroll,
            execution: execution)
        cursor.lockedRows = rows
        if isScroll { try await cursor.takeAll(bytesMax: server.configuration.heldRowsBytesMax) }
        cursors[name.name] = cursor
        return SQLExecution(tag: .fixed("DECLARE CURSOR"))
    }
}
