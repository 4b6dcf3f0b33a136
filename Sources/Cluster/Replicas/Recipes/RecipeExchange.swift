// Sends each tenant's recipes to the workers that would get their statements next, since a lost worker cannot be asked.
// A receiver only keeps them. It runs one when the tenant's copies have just changed, and the statement is now its own:
// gateways prefer this worker for it, or it ran at the home that this worker has taken over.
package import Base
internal import Catalog
package import ClusterStore
internal import Coordination
package import DatasetEngine
internal import Platform
internal import QueryChecks
internal import QueryExecution
internal import Recipes
package import Session

/// The tenants of one process.
package protocol RecipeTenants: Sendable {
    var names: [String] { get }
    /// The first database's engines, as the tenant's home or as a replica. nil if they are not open.
    func openServer(of tenant: String) -> SQLServer?
    /// The same, which it opens unless they are a home's. Blocks.
    func server(of tenant: String) -> SQLServer?
    func hasSavedRecipes(_ tenant: String) -> Bool
}

package final class RecipeExchange: Sendable {
    private struct Progress {
        let copies: TenantCopies
        let changedMS: Int64
        /// The number of messages that had been received when they were last looked through.
        var examined: Int?
        /// Of the engines' recipes, when all workers last had them.
        var sentVersion: Int?
        var sent: [String: [Shape: Recipe.Stamp]] = [:]
    }

    private struct Inbox {
        var recipes: ReceivedRecipes = ReceivedRecipes()
        var messages: Int = 0
    }

    private static let tickMS: Int = 2_000
    /// How long after a change recipes are awaited. A later one ran elsewhere though this worker was there, as the
    /// statements of a transaction do, and would be built for nobody.
    private static let handOverMS: Int64 = 60_000

    private let tenants: any RecipeTenants
    private let datasets: DatasetEngine
    private let homes: HomeKeeper
    private let progress = Lock<[String: Progress]>([:])
    private let inboxes = Lock<[String: Inbox]>([:])
    private let ticker = Lock<Ticker?>(nil)

    package init(_ tenants: any RecipeTenants, _ datasets: DatasetEngine, _ homes: HomeKeeper) {
        (self.tenants, self.datasets, self.homes) = (tenants, datasets, homes)
        let made = Ticker(name: "recipes", milliseconds: Self.tickMS) { [weak self] in self?.tick() }
        ticker.withLock { $0 = made }
    }

    /// Answers a request of kind `recipes`: whether the tenant is this process's.
    package func receive(_ request: JSON) -> JSON {
        guard let tenant = request["tenant"]?.string, tenants.names.contains(tenant) else { return false }
        let now: Int = Int(Clock.system.wallMicros() / 1_000_000)
        inboxes.withLock { inboxes in
            inboxes[tenant, default: Inbox()].recipes.add(
                request["recipes"] ?? .null, ranAtHome: request["home"] == true, atSeconds: now)
            inboxes[tenant]?.messages += 1
        }
        Log.info("recipes.received", .text("tenant", tenant), .number("count", request["recipes"]?.array?.count ?? 0))
        return true
    }

    /// Before its name can be another tenant's.
    package func forget(_ tenant: String) { inboxes.withLock { $0[tenant] = nil } }

    /// Blocks.
    private func tick() {
        let (view, before) = (homes.view, progress.withLock { $0 })
        guard view.map.workers[homes.member.name]?.isStopping == false else { return }
        let loaded = Dictionary(grouping: datasets.published.map(\.dataset), by: \.tenant)
        var after: [String: Progress] = [:]
        for tenant in tenants.names {
            let copies = TenantCopies(tenant, view, loaded: Set((loaded[tenant] ?? []).map(ClusterView.name)))
            var own: Progress =
                before[tenant].flatMap { $0.copies == copies ? $0 : nil }
                ?? Progress(copies: copies, changedMS: steadyMS())
            if steadyMS() - own.changedMS < Self.handOverMS { takeOver(&own, view) }
            send(&own, view)
            after[tenant] = own
        }
        progress.withLock { [after] in $0 = after }
    }

    private func takeOver(_ progress: inout Progress, _ view: ClusterView) {
        let (copies, name) = (progress.copies, homes.member.name)
        let inbox: Inbox = inboxes.withLock { $0[copies.tenant] } ?? Inbox()
        guard progress.examined != inbox.messages else { return }
        let wanted: [Recipe] = inbox.recipes.recipes { recipe, ranAtHome in
            ranAtHome && copies.home == name || copies.isServed(recipe, by: name, view)
        }
        // A replica's engines, which run what it has saved, would otherwise wait for the first statement.
        if !wanted.isEmpty || copies.isLoaded(at: name) && tenants.hasSavedRecipes(copies.tenant) {
            guard let server = tenants.server(of: copies.tenant) else { return }
            // A replica gets the home's views with its first lease.
            if let home = copies.home, home != name {
                Task { _ = try? await server.configuration.replicas?.permit(from: home) }
            }
            server.engine.adopt(wanted)
        }
        progress.examined = inbox.messages
    }

    private func send(_ progress: inout Progress, _ view: ClusterView) {
        let (copies, name) = (progress.copies, homes.member.name)
        guard let engine = tenants.openServer(of: copies.tenant)?.engine, case let version = engine.recipesVersion,
            version != progress.sentVersion
        else { return }
        let recipes: [(recipe: Recipe, shape: Shape)] = engine.recipes.map { ($0, $0.name.shape) }
        let stamps: [Shape: Recipe.Stamp] = Dictionary(recipes.map { ($0.shape, $0.recipe.stamp) }) { $1 }
        let others: [WorkerReport] = copies.links.keys.compactMap { view.map.workers[$0] }.filter {
            $0.name != name && $0.version == view.map.workers[name]?.version && progress.sent[$0.name] != stamps
        }
        var due: [String: [Recipe]] = [:]
        for (recipe, shape) in recipes {
            let lacking: [String] = others.map(\.name).filter { progress.sent[$0]?[shape] != stamps[shape] }
            guard !lacking.isEmpty else { continue }
            for worker in Set(copies.receivers(of: recipe, from: name, view)).intersection(lacking) {
                due[worker, default: []].append(recipe)
            }
        }
        progress.sentVersion = version
        for worker in others {
            if due[worker.name].map({ deliver($0, copies, to: worker) }) ?? true {
                progress.sent[worker.name] = stamps
            } else {
                progress.sentVersion = nil
            }
        }
    }

    private func deliver(_ recipes: [Recipe], _ copies: TenantCopies, to worker: WorkerReport) -> Bool {
        let request: JSON = [
            "kind": .string(ReplicaRequest.recipes.rawValue), "tenant": .string(copies.tenant),
            "home": .bool(copies.home == homes.member.name), "recipes": ReceivedRecipes.message(recipes),
        ]
        return homes.ask([worker], request)[worker.name]?.bool == true
    }
}
