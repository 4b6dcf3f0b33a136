// Databases open when somebody asks for them, but an archive needs each to have been open: a primary's may have commits
// from before a crash, or be a copy of a template, and a follower's must be loaded before its first client comes. So
// this opens every database once. It also hands a follower's new definitions to the engines.
internal import Archive
internal import Backups
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import DatasetEngine
internal import Platform
internal import ServerConfiguration
internal import Session

final class ArchiveKeeper: Sendable {
    private struct State {
        var isStopped = false
        var begunTenants: Set<String> = []
        /// Places that could not be opened, with the time of the next attempt.
        var retryNanos: [TenantPlace: UInt64] = [:]
    }

    private static let retryNanos: UInt64 = 10_000_000_000

    private let parts: ServerParts
    private let archiving: Archiving
    private let state = Lock(State())
    private let tickers = Lock<[Ticker]>([])

    init(_ parts: ServerParts, _ archiving: Archiving, follower: FollowerStore?) {
        (self.parts, self.archiving) = (parts, archiving)
        let options = archiving.settings.options
        var made = [
            Ticker(name: "archive-open", milliseconds: min(options.pollMS, 1_000)) { [weak self] in
                self?.openDatabases()
            }
        ]
        if let follower {
            noteCommits(follower.settings)
            // On a thread of its own: a revoked password must not wait for a database to load.
            made.append(
                Ticker(name: "follow-control", milliseconds: options.pollMS) { [weak self] in
                    self?.apply(follower.poll(), of: follower)
                })
        }
        tickers.withLock { [made] in $0 = made }
    }

    /// No database is being opened by this when it returns.
    func stop() {
        tickers.withLock { $0 = [] }
        state.withLock { $0.isStopped = true }
    }

    private func openDatabases() {
        let service = parts.tenants
        for tenant in parts.principals.tenants {
            let record = service.homes?.view.map.homes[tenant.name]
            guard parts.serves(tenant.name) else {
                if record?.isForgotten == true { parts.processes?.keepRunning(tenant.name, evenIfSuspended: true) }
                beginProcess(of: tenant.name)
                continue
            }
            // Only a home uploads shared views, or that the tables are forgotten. Who opens them becomes that.
            if let record, record.isForgotten || record.primary == nil && record.views != nil {
                let place = TenantPlace(tenant.name)
                // An earlier attempt, while the home was lost, does not count.
                openOnce(place, wasAsked: service.opened(place) != nil)
            }
            // A database with a home of its own is opened with that.
            guard service.homes?.serves(tenant.name) ?? true else { continue }
            let databases = tenant.databases.filter { service.homes == nil || $0.homeID == nil }.map(\.name)
            let known = Set(service.places(of: tenant.name))
            for place in [TenantPlace(tenant.name)] + databases.map({ TenantPlace(tenant.name, database: $0) }) {
                openOnce(place, wasAsked: known.contains(place))
            }
        }
    }

    private func openOnce(_ place: TenantPlace, wasAsked: Bool) {
        let (service, now) = (parts.tenants, Clock.system.monotonicNanos())
        state.withLock { state in
            guard !state.isStopped, state.retryNanos[place].map({ $0 <= now }) ?? !wasAsked else { return }
            // Most tenants of a large server may never have had a table.
            guard archiving.isFollower || service.homes != nil || place.database != nil || hasFiles(place.tenant) else {
                return
            }
            do throws(LeibrixError) {
                _ = try service.open(place)
                state.retryNanos[place] = nil
            } catch {
                Log.warning("archive.open", .text("tenant", place.tenant), .text("error", error.description))
                state.retryNanos[place] = now + Self.retryNanos
            }
        }
    }

    private func hasFiles(_ tenant: String) -> Bool {
        Files.exists(DataLayout.folder(of: tenant, archiving.directory))
    }

    /// That process opens its databases in the same way. A worker starts those of its homes anyway.
    private func beginProcess(of tenant: String) {
        guard let processes = parts.processes, processes.worker == nil,
            state.withLock({ !$0.isStopped && $0.begunTenants.insert(tenant).inserted }), hasFiles(tenant)
        else { return }
        processes.beginInTurn(tenant)
    }

    // MARK: A follower's definitions

    private func apply(_ change: FollowerStore.Change, of follower: FollowerStore) {
        if !change.writes.isEmpty {
            let before = databases
            let gates: [CommitGate] = parts.principals.tenants.map { parts.principals.gate(of: $0.name) }
            for gate in gates { gate.close() }
            parts.follow(change.writes)
            noteCommits(follower.settings)
            for gate in gates { gate.open() }
            for name in before.subtracting(databases) { drop(name) }
        }
        parts.datasets.notePrimaryMarks(change.refreshed)
        var outdated = Set(change.refreshed.keys)
        for case .put(.dataset(let record)) in change.writes where record.flippedMicros == nil {
            outdated.insert(record.spec.key)
        }
        // A failure shows in leibrix.datasets.
        for key in outdated {
            Task { try? await parts.datasets.refreshDataset(tenant: key.tenant, name: key.name, wait: false) }
        }
    }

    /// See `CommitIntents.followedCommit`.
    private func noteCommits(_ settings: [String: String]) {
        for tenant in parts.principals.tenants {
            let prefix: String = CommitIntent.prefix(of: tenant.name)
            let own: [String: String] = settings.filter { $0.key.hasPrefix(prefix) }
            parts.principals.gate(of: tenant.name).followedSettings.withLock { $0 = own }
        }
    }

    private var databases: Set<DatabaseName> { Set(parts.principals.tenants.flatMap(DatabaseName.all)) }

    private func drop(_ name: DatabaseName) {
        parts.tenants.closeEngines(at: [TenantPlace(name.tenant, database: name.database)])
        archiving.statuses.remove(name)
        try? Files.removeTree(archiving.cache + "/" + name.folder)
    }
}
