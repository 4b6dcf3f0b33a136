// In a cluster that has taken over a directory of `leibrix up`, the default tenant's home does what `up` did while it
// ran: it follows the source's rights, and imports its new tables. Mirrors and datasets follow by themselves.
internal import Backups
internal import Base
internal import Catalog
package import ClusterStore
internal import ControlStore
internal import DatasetEngine
package import LeibrixServer
internal import Mirrors
internal import Platform
internal import Session

package final class HomeFollowing: Sendable {
    private struct Running {
        let home: TenantParts
        let tasks: [Task<Void, Never>]
    }

    private static let tickMS: Int = 500

    private let parts: ServerParts
    private let store: WorkerStore
    private let running = Lock<Running?>(nil)
    private let ticker = Lock<Ticker?>(nil)

    package init(_ parts: ServerParts, _ store: WorkerStore) {
        (self.parts, self.store) = (parts, store)
        let made = Ticker(name: "up-following", milliseconds: Self.tickMS) { [weak self] in self?.tick() }
        ticker.withLock { $0 = made }
    }

    package func stop() {
        ticker.withLock { $0.take() }?.stop()
        cancel()
    }

    private func cancel() { for task in running.withLock({ $0.take() })?.tasks ?? [] { task.cancel() } }

    private func tick() {
        let isHome: Bool = parts.tenants.homes?.serves(DropInServer.tenant) == true
        let home: TenantParts? = isHome ? parts.tenants.ready(TenantPlace(DropInServer.tenant)) : nil
        guard home !== running.withLock({ $0?.home }) else { return }
        cancel()
        guard let home, let state = try? definitions() else { return }
        let tasks: [Task<Void, Never>] = start(at: home, state)
        running.withLock { $0 = Running(home: home, tasks: tasks) }
    }

    /// After a restore the home may open before this worker has heard of the definitions. Blocks.
    private func definitions() throws(LeibrixError) -> ControlState {
        let known: ControlState = try store.load()
        return UpRecord.source.text(in: known) == nil ? try store.loadFromCluster() : known
    }

    private func start(at home: TenantParts, _ state: ControlState) -> [Task<Void, Never>] {
        guard UpRecord.source.text(in: state) != nil,
            state.catalogs[TenantName(DropInServer.tenant, ImportSettings.catalog)] != nil
        else { return [] }
        let settings: ImportSettings? = UpRecord.importing.text(in: state).flatMap { ImportSettings($0) }
        let run: RightsFollower.Run = { [parts] (sql) async throws(LeibrixError) in
            try await parts.rowsAsAdministrator(sql)
        }
        let server = DropInServer(parts: parts, home: home, catalog: ImportSettings.catalog)
        let rights: RightsFollower? = UpRecord.rights.text(in: state).map { _ in
            RightsFollower(
                server, directory: parts.tenants.directory, periodMS: settings?.periodMS ?? 10_000, run: run,
                say: { _ in })
        }
        var tasks: [Task<Void, Never>] = [Task { await rights?.follow() }]
        if let settings, !settings.isLive {
            tasks.append(Task { await Self.importNewTables(settings, server, rights, run) })
        }
        return tasks
    }

    /// Until the task is cancelled.
    private static func importNewTables(
        _ settings: ImportSettings, _ server: DropInServer, _ rights: RightsFollower?, _ run: RightsFollower.Run
    ) async {
        var watch = SourceWatch(server.parts.datasets, catalog: server.catalog, namespace: settings.namespace)
        while (try? await Task.sleep(for: .milliseconds(max(settings.periodMS, watch.pauseMS)))) != nil {
            watch.forget(server.home.mirrors?.takeDroppedViews(of: server.catalog) ?? [])
            do throws(LeibrixError) {
                let due: [[String]] = try await watch.tablesToImport()
                if due.isEmpty { continue }
                _ = try await run(settings.statement(for: due))
                watch.didImport()
                try await rights?.check()
            } catch {
                Log.warning("up.import", .text("error", error.description))
                if error.code == .undefinedCatalog { return }
            }
        }
    }
}
