internal import Base

/// One line of the audit log, without its time.
package struct AuditEvent: Sendable, Hashable {
    package enum Kind: String, Sendable {
        case login, ddl, denied
        case loginFailed = "login_failed"
        case toolCall = "tool_call"
        /// Events came faster than they could be written.
        case overflow
    }

    static let names = ["event", "tenant", "user", "role", "protocol", "host", "statement", "error"]
    private static let textBytesMax = 4_096

    package var kind: Kind
    /// nil for a user that does not exist.
    package var tenant: String?
    /// Who logged in.
    package var user: String?
    /// Whose rights counted, where that is another.
    package var role: String?
    package var transport: String?
    package var host: String?
    package var statement: String?
    package var error: String?

    package init(_ kind: Kind) { self.kind = kind }

    /// `peer` is host:port.
    package init(_ kind: Kind, tenant: String?, user: String, transport: String, peer: String) {
        (self.kind, self.tenant, self.user, self.transport) = (kind, tenant, user, transport)
        host = String(peer[..<(peer.lastIndex(of: ":") ?? peer.endIndex)])
    }

    func line(micros: Int64) -> String {
        let values = [kind.rawValue, tenant, user, role, transport, host, statement, error]
        let members = zip(Self.names, values).compactMap { name, value in
            value.map { JSON.Member(name, .string(String(decoding: $0.utf8.prefix(Self.textBytesMax), as: UTF8.self))) }
        }
        return JSON.object([JSON.Member("micros", .integer(micros))] + members).text() + "\n"
    }
}
