// Which tenants have a process of their own. What was answered of a tenant once holds until it is dropped or the server ends: its files have one owner.
internal import Base
internal import Catalog
package import ControlStore
internal import Platform
package import ServerConfiguration

package final class TenantIsolation: Sendable {
    private let principals: PrincipalDirectory
    private let standard: Isolation
    /// nil: this program cannot be started as a tenant's process.
    package let program: String?
    private let decided = Lock<[String: Bool]>([:])

    package init(_ configuration: Configuration, _ principals: PrincipalDirectory) {
        self.principals = principals
        standard = configuration.isolation
        program = configuration.tenantProgram
    }

    /// The first tenant is the server's own.
    package func applies(to tenant: String) -> Bool {
        guard program != nil, tenant != TenantRecord.defaultName else { return false }
        let record = principals.tenant(tenant)
        let wanted = (record?.isolation ?? standard) == .process
        return decided.withLock { decided in
            if let known = decided[tenant] { return known }
            if record != nil { decided[tenant] = wanted }
            return wanted
        }
    }

    /// The same for a record that may not be stored yet. Decides nothing.
    func willApply(to tenant: TenantRecord) -> Bool {
        guard program != nil, tenant.name != TenantRecord.defaultName else { return false }
        return decided.withLock { $0[tenant.name] } ?? ((tenant.isolation ?? standard) == .process)
    }

    package func forget(_ tenant: String) { _ = decided.withLock { $0.removeValue(forKey: tenant) } }
}
