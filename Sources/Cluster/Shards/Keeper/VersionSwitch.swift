// Replaces a version of a dataset by one with a key of its own, in any layout.
//
//   1. The new version is stored as incoming. The leader places it, and workers load it, like any dataset.
//   2. When its running workers have served it, one commit gives it the name and makes the old one outgoing.
//   3. Each worker exchanges the two in one publication, so every statement reads one whole version.
//   4. The outgoing version is dropped when its statements have had their time.
//
// Whatever a statement leaves behind, because it failed or its worker ended, is dropped by `tick` at some worker.
package import Base
package import Catalog
internal import ClusterStore
internal import Coordination
package import DatasetEngine
internal import Platform
internal import Reactor

package final class VersionSwitch: Sendable {
    package typealias Check = @Sendable () throws(LeibrixError) -> Void

    private static let pollMS: Int = 50
    /// Workers are asked for their failures at every so-manieth poll.
    private static let pollsPerCheck: Int = 10
    /// How long stages may still come for the shards of an outgoing version.
    private static let graceNanos: UInt64 = 30_000_000_000

    /// The pause after a failed attempt to follow a migration.
    private static let retryNanos: UInt64 = 30_000_000_000

    private let configuration: ShardConfiguration
    private let member: any ClusterMember
    private let datasets: DatasetEngine
    private let client: ShardClient
    /// When this worker first saw each outgoing version, by the steady clock.
    private let outgoingSinceNanos = Lock<[TenantName: UInt64]>([:])

    /// By dataset: when this worker may next try to follow a migration. The largest number while it does.
    private let migrationDueNanos = Lock<[TenantName: UInt64]>([:])

    init(
        _ configuration: ShardConfiguration, _ member: any ClusterMember, _ datasets: DatasetEngine,
        _ client: ShardClient
    ) {
        (self.configuration, self.member, self.datasets, self.client) = (configuration, member, datasets, client)
    }

    /// Returns when no worker begins a statement on the old version any more.
    package func replace(by next: NextVersion, check: @escaping Check) async throws(LeibrixError) {
        let incoming: DatasetRecord = try await datasets.admitIncoming(next, worker: member.name)
        let key: TenantName = incoming.spec.key
        defer { datasets.endWait(for: key) }
        do throws(LeibrixError) {
            try await awaitCopies(of: incoming, check: check)
            try await datasets.makeCurrent(key, as: next)
        } catch {
            // A commit whose answer was lost may have been made. This worker has then heard of it, or will: the
            // leader refuses a drop of a record that has changed.
            await drop(key)
            throw error
        }
        // It is committed, so a cancel only ends the wait.
        while (try? check()) != nil, configuration.view().isServed(next.old.key, before: .max) { await pause() }
        if next.old.sharding == nil { await drop(next.old.key) }
    }

    /// Gives a sharded or spread dataset the columns that its source has now.
    package func followMigration(of key: TenantName, check: @escaping Check) async throws(LeibrixError) {
        try await replace(by: datasets.migratedVersion(of: key, check: check), check: check)
    }

    /// One worker does it: the tenant's home, or else the first that serves the dataset's statements.
    private func followMigrations(_ view: ClusterView, now: UInt64) {
        migrationDueNanos.withLock { $0 = $0.filter { $0.value > now } }
        for (record, _) in datasets.shardedDatasets where record.spec.isNamed {
            let key: TenantName = record.spec.key
            let chosen: String? = view.home(of: key.tenant) ?? view.assigned(key).first { view.map.workers[$0] != nil }
            guard datasets.failure(of: key)?.asksForNewVersion == true, chosen == member.name,
                migrationDueNanos.withLock({ $0[key] }) == nil
            else { continue }
            migrationDueNanos.withLock { $0[key] = .max }
            Task {
                do throws(LeibrixError) { try await followMigration(of: key) {} } catch {
                    Log.warning(
                        "dataset.follow", .text("tenant", key.tenant), .text("dataset", record.spec.name),
                        .text("error", error.description))
                }
                migrationDueNanos.withLock { $0[key] = Clock.system.monotonicNanos() + Self.retryNanos }
            }
        }
    }

    private func awaitCopies(of record: DatasetRecord, check: Check) async throws(LeibrixError) {
        let key: TenantName = record.spec.key
        // The periods of a spread dataset are all there once the dataset itself is READY.
        let parts: [TenantName] = [key] + (record.spec.isSpread ? [] : record.spec.shards.map(\.key))
        // A busy source may move on before all copies are of one load. Those that are behind then catch up as usual.
        var served: [TenantName: Set<String>] = [:]
        for poll in 0... {
            try check()
            guard datasets.record(key) != nil else {
                throw LeibrixError(
                    .cancelled, "dataset \"\(record.spec.name)\" was dropped while its new version loaded")
            }
            let view: ClusterView = configuration.view()
            func running(_ part: TenantName) -> [WorkerReport] {
                view.assigned(part).compactMap { view.map.workers[$0] }
            }
            for part in parts { served[part, default: []].formUnion(view.holders(of: part)) }
            let isDone: Bool = parts.allSatisfy { part in
                !running(part).isEmpty && running(part).allSatisfy { served[part]?.contains($0.name) == true }
            }
            if isDone { return }
            for worker in running(key) where poll.isMultiple(of: Self.pollsPerCheck) {
                let failure: LeibrixError? = await client.failure(of: ShardedVersion(record), at: worker)
                if let failure, !ShardKeeper.passes(failure) { throw failure }
            }
            await pause()
        }
    }

    /// Drops the versions that nobody needs, and follows migrations. To be called about once a second; it does not
    /// wait.
    func tick() {
        let (view, now): (ClusterView, UInt64) = (configuration.view(), Clock.system.monotonicNanos())
        guard view.isKnown, view.silentSinceMS == nil else { return }
        let known: [TenantName: UInt64] = outgoingSinceNanos.withLock { $0 }
        var outgoing: [TenantName: UInt64] = [:]
        for (record, isAwaited) in datasets.unnamedVersions {
            let key: TenantName = record.spec.key
            let isOver: Bool
            if case .incoming(let worker) = record.spec.binding.standing {
                isOver = worker == member.name ? !isAwaited : view.map.workers[worker] == nil
            } else {
                outgoing[key] = known[key] ?? now
                isOver = now - (known[key] ?? now) > Self.graceNanos
            }
            if isOver { Task { await drop(key) } }
        }
        outgoingSinceNanos.withLock { [outgoing] in $0 = outgoing }
        followMigrations(view, now: now)
    }

    /// Another worker may be faster. After any other failure the next tick tries again.
    private func drop(_ key: TenantName) async { try? await datasets.dropUnnamedVersion(key) }

    /// Between two looks at the cluster's records.
    package func pause() async {
        await Task(executorPreference: client.loop) { [client] in
            await client.loop.sleep(nanos: UInt64(Self.pollMS) * 1_000_000)
        }.value
    }
}
