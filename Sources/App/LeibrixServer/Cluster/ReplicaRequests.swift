internal import Base
internal import ClusterStore
internal import ControlStore
internal import Platform
internal import Replicas
internal import Session

/// Answers what anchors and replicas ask each other over links.
final class ReplicaRequests: Sendable {
    private let tenants: TenantService
    private let advice: AdviceExchange
    private let recipes: RecipeExchange
    /// Finding a tenant's engines waits while they open.
    private let pool = BlockingPool(name: "replica-requests", threads: 4)

    init(_ parts: ServerParts, _ homes: HomeKeeper) {
        tenants = parts.tenants
        advice = AdviceExchange(parts.datasets, homes)
        recipes = RecipeExchange(
            WorkerRecipes(tenants: parts.tenants, homes: homes, serves: parts.serves), parts.datasets, homes)
        _ = parts.principals.follow { [weak recipes] writes, _ in
            for case .delete(.tenant(let name)) in writes { recipes?.forget(name) }
        }
    }

    func answer(_ kind: ReplicaRequest, _ request: JSON) async throws(LeibrixError) -> JSON {
        let tenant = request["tenant"]?.string ?? ""
        switch kind {
        case .advice: return advice.receive(request)
        case .recipes: return try await pool.run { [recipes] in recipes.receive(request) }
        case .revoke:
            for isReplica in [true, false] { try await service(TenantPlace(tenant, isReplica: isReplica))?.revoke() }
            return true
        case .lease:
            guard let service = try await service(TenantPlace(tenant)) else {
                throw LeibrixError(.notReady, "tenant \"\(tenant)\" is not served here", hint: "Try again.")
            }
            return try await service.grant(request)
        }
    }

    private func service(_ place: TenantPlace) async throws(LeibrixError) -> ReplicaService? {
        try await pool.run { [tenants] in tenants.opened(place)?.replicas }
    }
}
