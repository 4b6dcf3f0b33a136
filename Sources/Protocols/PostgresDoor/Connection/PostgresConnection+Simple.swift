// The simple query: statements one after the other in one implicit transaction. An error ends them all.
internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

extension PostgresConnection {
    func simpleQuery(_ sql: String) async throws(LeibrixError) {
        guard let session else { return }
        statements[""] = nil
        if let portal = portals.remove("") { await portal.close().finished() }
        var failed = false
        commandTagOffset = nil
        do throws(LeibrixError) {
            let texts = try session.split(sql)
            if texts.isEmpty { output.emptyQueryResponse() }
            for text in texts where !failed { failed = !(try await runStatement(text, session)) }
        } catch {
            try await report(failure: error)
            failed = true
        }
        if case .goesOn(let rest) = sync(failed: failed, tagOffset: failed ? nil : commandTagOffset) {
            try await rest()
        }
    }

    /// False when the statement failed, which the client has been told.
    private func runStatement(_ text: StatementText, _ session: any DoorSession) async throws(LeibrixError) -> Bool {
        var running: Portal?
        commandTagOffset = nil
        do throws(LeibrixError) {
            let statement = try await session.prepare(text, parameterTypes: [])
            guard statement.parameterTypes.isEmpty else {
                throw LeibrixError(.undefinedParameter, "there is no parameter $1", hint: "Use the extended protocol to send parameters.")
            }
            let portal = Portal(statement: statement, parameters: [], formats: textFormats(statement))
            running = portal
            if case .goesOn(let rest) = try run(portal, rowsMax: 0, describes: true) { try await rest() }
            if case .goesOn(let closing) = portal.close() { await closing() }
            return true
        } catch {
            await running?.close().finished()
            try await report(failure: error, offset: text.offset)
            await absorb()
            return false
        }
    }
}
