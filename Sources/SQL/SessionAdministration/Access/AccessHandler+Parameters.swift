internal import Base
internal import Catalog
internal import ControlStore
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions

extension AccessHandler {
    /// GRANT and REVOKE of SET ON PARAMETER.
    func perform(_ grant: GrantStatement, on parameter: Identifier, revokes: Bool, _ parsed: ParsedQuery)
        async throws(LeibrixError) -> SQLExecution
    {
        let statement: AdministrationStatement = revokes ? .revoke(grant) : .grant(grant)
        let (handler, tag) = (AdministrationHandler(context), revokes ? "REVOKE" : "GRANT")
        guard parameter.name == TokenIdentity.settingName, !grant.isOption else {
            throw LeibrixError(
                .notSupported, "of parameters only \(TokenIdentity.settingName) is granted, without a grant option",
                hint: "Other parameters need no grant, or an administrator.", position: parameter.position)
        }
        guard context.users.user(context.user.name)?.isAdministrator == true else {
            throw LeibrixError(
                .permissionDenied, "permission denied for parameter \(parameter.name)",
                hint: "Ask an administrator: SHOW USERS lists them.")
        }
        try handler.requireOwnTenant(statement)
        let names = try grant.users.map { (name) throws(LeibrixError) in try context.privileges.existingUser(name) }
        return try await context.administering(parsed, tag: tag) { () async throws(LeibrixError) in
            for name in names { try await handler.make(.alter(name) { $0.maySetClaims = !revokes }) }
            return []
        }
    }
}
