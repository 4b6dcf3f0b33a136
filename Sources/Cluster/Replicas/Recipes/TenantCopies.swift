internal import ClusterStore
internal import Coordination
internal import QueryChecks
internal import Recipes
internal import SQLSyntax

/// Where a tenant's statements can run. When it changes, gateways may prefer other workers for them.
struct TenantCopies: Sendable, Equatable {
    /// The preferred worker and the next two, so that a recipe outlasts the loss of two.
    private static let receiversMax: Int = 3

    let tenant: String
    let home: String?
    let standby: String?
    /// By dataset. Assignments count, and not READY sets, so that a refresh changes nothing here.
    let holders: [String: Set<String>]
    /// By worker. One that has restarted usually has another link.
    let links: [String: String]
    /// The datasets that this worker can read.
    let loaded: Set<String>

    init(_ tenant: String, _ view: ClusterView, loaded: Set<String>) {
        let record: HomeRecord? = view.map.homes[tenant]
        (self.tenant, self.loaded, home, standby) = (tenant, loaded, record?.primary?.worker, record?.standby?.worker)
        holders = Dictionary(view.datasetNames(of: tenant).map { ($0, view.activeWorkers(assignedTo: $0)) }) { $1 }
        let workers: Set<String> = Set(holders.values.joined()).union(record?.workers ?? [])
        links = Dictionary(workers.compactMap { name in view.map.workers[name]?.link.map { (name, $0) } }) { $1 }
    }

    /// Those that may get the statement next. Its literals go to no worker that lacks its rows.
    func receivers(of recipe: Recipe, from worker: String, _ view: ClusterView) -> [String] {
        let replicas: [String] = recipe.readsOnlyDatasets ? ranked(for: datasets(of: recipe, view), view) : []
        return replicas.prefix(Self.receiversMax) + (home == worker ? [standby].compactMap(\.self) : [])
    }

    /// Whether gateways send the statement to this worker, which has the rows for it.
    func isServed(_ recipe: Recipe, by worker: String, _ view: ClusterView) -> Bool {
        guard recipe.readsOnlyDatasets else { return false }
        let named: [String] = datasets(of: recipe, view)
        return ranked(for: named, view).first == worker
            && (named.isEmpty ? isLoaded(at: worker) : loaded.isSuperset(of: named))
    }

    /// Whether this worker has all that it is assigned, and that is something.
    func isLoaded(at worker: String) -> Bool {
        !loaded.isEmpty && holders.allSatisfy { loaded.contains($0.key) || !$0.value.contains(worker) }
    }

    /// By its words, as a gateway finds them. None stands for any.
    private func datasets(of recipe: Recipe, _ view: ClusterView) -> [String] {
        guard let text = try? SQLText(String(recipe.name.text)) else { return [] }
        return view.datasets(of: tenant, among: Set(text.tokens.compactMap { text.name($0)?.lowercased() }))
    }

    private func ranked(for named: [String], _ view: ClusterView) -> [String] {
        let able: [String] = links.keys.filter { worker in
            named.isEmpty
                ? holders.values.contains { $0.contains(worker) }
                : named.allSatisfy { holders[$0]?.contains(worker) == true }
        }
        return view.affinity(of: tenant, datasets: named).ranked(able)
    }
}
