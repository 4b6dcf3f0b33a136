internal import Audit
package import Base
internal import Catalog
internal import ControlStore
internal import SQLSyntax

extension SQLSession {
    func audit(_ kind: AuditEvent.Kind, statement: String? = nil, error: LeibrixError? = nil) {
        guard let log = server.audit, !isOfSink else { return }
        var event = AuditEvent(kind, tenant: login.tenant, user: login.name, transport: door, peer: peer)
        (event.role, event.statement, event.error) = (
            user.name == login.name ? nil : user.name, statement, error?.message
        )
        log.record(event)
    }

    func auditIfDenied(_ error: LeibrixError, _ sql: String) {
        guard error.code == .permissionDenied else { return }
        // The shown text has no secrets.
        audit(.denied, statement: (try? server.parsed.parse(sql))?.shownText, error: error)
    }

    /// `perform`, with a record of what defines or administers something.
    func performAudited(_ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        switch parsed.statement {
        case .table(.maintenance), .table(.lock): return try await perform(parsed)
        case .administration, .table, .stream, .extensions: break
        default: return try await perform(parsed)
        }
        var failure: LeibrixError?
        defer { audit(.ddl, statement: parsed.shownText, error: failure) }
        do throws(LeibrixError) { return try await perform(parsed) } catch {
            failure = error
            throw error
        }
    }
}

extension SQLSession: ToolCallRecording {
    package func recordToolCall(_ call: String, error: LeibrixError?, ranStatement: Bool) {
        audit(.toolCall, statement: call, error: error)
        if let error, !ranStatement { server.queries.noteRefusal(of: call, error, identity, server.clock) }
        // The usage has a failed call from the end of its transaction.
        if error == nil, !ranStatement { usage.begin(.other, application: application).map(usage.endInPlace) }
    }

    package func setResultLimit(isOn: Bool) { usage.limitsResults = isOn }

    /// A read-only transaction may still signal, notify and lock. An agent's call affects no other session.
    func refuseInToolCall(_ command: String) throws(LeibrixError) {
        guard door == SessionOpening.mcpProtocol else { return }
        throw LeibrixError(.readOnlyTransaction, "cannot execute \(command) through MCP", hint: "Its tools only read.")
    }
}

extension SQLServer {
    public func loginFailed(_ opening: SessionOpening) {
        let tenant = principals.user(opening.user)?.tenant
        audit?.record(
            AuditEvent(.loginFailed, tenant: tenant, user: opening.user, transport: opening.door, peer: opening.peer))
    }
}
