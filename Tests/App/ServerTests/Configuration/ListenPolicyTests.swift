import Catalog
import Testing

@testable import Leibrix
@testable import ServerConfiguration

@Suite struct ListenPolicyTests {
    @Test func onlyAdminNeedsAPassword() {
        var admin = UserRecord(name: UserRecord.adminName, tenant: TenantRecord.defaultName)
        let later = UserRecord(name: "later", tenant: "acme")
        #expect(!ListenPolicy.adminHasPassword(among: [admin, later]))
        admin.password = PasswordVerifier(iterations: 1, salt: [], storedKey: [], serverKey: [])
        #expect(ListenPolicy.adminHasPassword(among: [admin, later]))
        #expect(!ListenPolicy.adminHasPassword(among: [UserRecord]()))
    }
}
