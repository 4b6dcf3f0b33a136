// Where a worker keeps the statements that it has learned from. They are this worker's own, whether it is the tenant's
// home or a replica, and a home's folder holds only what its standby has too.
//
//   recipes/T/learned     T is the tenant's name in hexadecimal
internal import Base
internal import Catalog
package import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import Replicas
package import Session

package struct WorkerRecipes: RecipeTenants {
    package let tenants: TenantService
    package let homes: HomeKeeper
    let serves: @Sendable (String) -> Bool

    package static func folder(of tenant: String, in directory: String) -> String {
        directory + "/recipes/" + Hexadecimal.encode(tenant.utf8)
    }

    /// Those of dropped tenants, whose names others may get. Blocks.
    package static func removeAll(in directory: String, except tenants: [String]) {
        let kept: Set<String> = Set(tenants.map { Hexadecimal.encode($0.utf8) })
        for entry in (try? Files.list(directory + "/recipes")) ?? [] where !kept.contains(entry.name) {
            try? Files.removeTree(directory + "/recipes/" + entry.name)
        }
    }

    package var names: [String] { tenants.principals.tenants.map(\.name).filter(serves) }

    func openServer(of tenant: String) -> SQLServer? { tenants.ready(place(of: tenant))?.sql }

    package func server(of tenant: String) -> SQLServer? {
        guard homes.view.home(of: tenant) != homes.member.name else {
            return homes.serves(tenant) ? openServer(of: tenant) : nil
        }
        return (try? tenants.open(place(of: tenant)))?.sql
    }

    func hasSavedRecipes(_ tenant: String) -> Bool {
        Files.exists(Self.folder(of: tenant, in: tenants.directory) + "/learned")
    }

    private func place(of tenant: String) -> TenantPlace {
        TenantPlace(tenant, isReplica: homes.view.home(of: tenant) ?? homes.member.name != homes.member.name)
    }
}
