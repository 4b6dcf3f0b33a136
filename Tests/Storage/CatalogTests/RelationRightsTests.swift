import Base
import Catalog
import Testing

struct RelationRightsTests {
    private func stored(_ text: String) throws -> DatasetAccess { try #require(DatasetAccess(json: JSON.parse(text))) }

    private func columns(_ access: DatasetAccess, _ roles: String..., login: Set<String> = []) -> ColumnSet {
        access.rights.decide(.select, for: Requester(roles: Set(roles), loginRoles: login)).columns
    }

    @Test(arguments: [false, true])
    func ownersAreRestrictedOnlyByForce(isForced: Bool) {
        var security = RowSecurity()
        (security.isEnabled, security.isForced) = (true, isForced)
        let grant = PrivilegeGrant(grantee: "staff", privileges: [.select], grantor: "olga")
        let rights = RelationRights(owner: "olga", grants: [grant], security: security)
        #expect(rights.decide(.delete, for: Requester(roles: ["root"], isAdministrator: true)).allowsEverything)
        #expect(rights.allows(.delete, to: Requester(roles: ["olga"])))
        #expect(rights.decide(.select, for: Requester(roles: ["olga"])).filtersRows == isForced)
        let member = Requester(roles: ["ana", "staff"])
        #expect(rights.allows(.select, to: member) && !rights.allows(.delete, to: member))
        #expect(rights.decide(.select, for: member).filtersRows)
        #expect(!rights.allows(.select, to: Requester(roles: ["bob"])))
    }

    @Test func anEarlierRecordKeepsItsReaders() throws {
        let access = try stored(
            """
            {"version": 3, "revoked": ["guests"], "grants": {"bi": ["id"], "hr": ["pay"]}, "row_security": null,
             "policies": {"own": {"roles": ["public"], "restrictive": false, "using": "id = 1"}}}
            """)
        #expect(columns(access, "ana") == .all)
        #expect(columns(access, "gus", "guests") == .nothing)
        #expect(columns(access, "other", login: ["gus", "guests"]) == .nothing)
        #expect(columns(access, "gus", "guests", "bi", "hr") == .only(["id", "pay"]))
        #expect(access.filtersRows && access.conditions["own"]?.isBound == false)
        #expect(DatasetAccess(json: access.json) == access)
    }

    @Test func aGrantToPublicHasNoExceptions() throws {
        var access = try stored(#"{"version": 1, "revoked": ["public", "gus"], "row_security": false}"#)
        #expect(columns(access, "ana") == .nothing && access.isRowSecurityDisabled)
        access.grant(.all, to: PrivilegeGrant.everybody)
        access.revoke(.all, from: "gus", memberships: ["gus"], existing: [])
        #expect(columns(access, "gus") == .all)
        #expect(DatasetAccess(json: access.json) == access)
    }
}
