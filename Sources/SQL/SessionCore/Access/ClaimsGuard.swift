internal import Base
internal import Catalog
internal import ControlStore
internal import Platform
internal import SQLSyntax
internal import TableEngine

/// Whether a session may choose its own request.jwt.claims. It is asked when the value is read as well as when it is
/// set, so that no value set earlier passes a policy created later.
final class ClaimsGuard: Sendable {
    private let server: SQLServer
    private let login: String
    private let hasToken: Bool
    /// Whether anything reads the setting, as of these versions of the tables' catalog and of the datasets.
    private let known = Lock<(versions: [UInt64], isRead: Bool)?>(nil)

    init(_ server: SQLServer, login: String, hasToken: Bool) {
        (self.server, self.login, self.hasToken) = (server, login, hasToken)
    }

    var allowsSetting: Bool {
        let principals = server.principals
        if principals.roles(of: login).contains(where: { principals.user($0)?.maySetClaims == true }) { return true }
        return !hasToken && (principals.user(login)?.isAdministrator == true || !isRead)
    }

    private var isRead: Bool {
        let versions: [UInt64] = [server.tables?.catalogVersion ?? 0, server.datasets?.directoryVersion ?? 0]
        if let known = known.withLock({ $0 }), known.versions == versions { return known.isRead }
        let catalog = server.tables?.catalog ?? TableCatalog()
        let policies = (server.datasets?.directory.all ?? []).flatMap { $0.spec.access.conditions.values }
        let texts = policies.map(\.text) + catalog.views.map(\.definition) + catalog.functions.map(\.body)
        let ofTables = SecuredRelation.all(catalog) { _ in nil }.flatMap(\.security.policies.values)
        let isRead = (texts + ofTables.flatMap(\.conditions).map(\.text)).contains(where: Self.mayReadClaims)
        known.withLock { $0 = (versions, isRead) }
        return isRead
    }

    /// A setting's name that is computed may be this one.
    private static func mayReadClaims(_ sql: String) -> Bool {
        let lowered = sql.lowercased()
        guard lowered.contains("current_setting") || lowered.contains("show") else { return false }
        guard !lowered.contains(TokenIdentity.settingName), let text = try? SQLText(sql) else { return true }
        return text.tokens.indices.contains { place in
            guard text.name(text.tokens[place]) == "current_setting" else { return false }
            // pg_dump writes 'name'::text.
            let end = text.token(at: place + (text.token(at: place + 3).kind == .cast ? 5 : 3))
            return !text.token(at: place + 2).isString || ![.comma, .rightParen].contains(end.kind)
        }
    }
}
