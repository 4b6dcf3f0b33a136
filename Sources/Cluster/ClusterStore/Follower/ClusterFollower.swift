// The cluster's keys as they are, and every change after that, on a thread of its own, for ever: a store that does not answer is asked again,
// and one that lost its past (it was compacted, or restored) is read anew from the beginning.
//
// Masters that start on an empty store found a new cluster, whose admin has no password. Its secret tells it from the
// one that was followed. Whoever authenticates users or holds data treats it as unavailable until `cluster load`.
internal import Base
public import EtcdClient
internal import Platform

public enum ClusterNews: Sendable {
    /// Everything, at one revision: what was known before and is not in it is gone.
    case all([EtcdEntry], revision: Int64)
    case changes([EtcdChange], revision: Int64)
    /// The store has not answered since this steady time. What is known stays.
    case silent(sinceMS: Int64, reason: String)
}

public enum FollowedCluster: Sendable {
    case any
    /// The first one that the store holds, or one that `cluster load` has put in its place.
    case first
    case withSecret(String)
}

/// Ends when it is let go of or stopped.
public final class ClusterFollower: Sendable {
    private struct State {
        var watch: EtcdWatch?
        var isStopped = false
    }

    /// Without news for so long, the store is asked whether it is the one that is followed.
    private static let silenceMS = 5_000
    private static let retryMS = 300

    private let core: Core

    /// `news` is called on one thread, in order. Without a prefix, of all keys.
    public init(
        _ client: EtcdClient, keys: ClusterKeys, below prefix: String? = nil, cluster: FollowedCluster = .any,
        news: @escaping @Sendable (ClusterNews) -> Void
    ) {
        core = Core(client: client, keys: keys, prefix: prefix ?? keys.prefix, news: news)
        let core = core
        pool.start { core.run(cluster) }
    }

    private let pool = BlockingPool(name: "cluster-news", threads: 1)

    deinit { core.stop() }

    /// No news after the one that is being told.
    public func stop() { core.stop() }

    private final class Core: Sendable {
        let client: EtcdClient
        let keys: ClusterKeys
        let prefix: String
        let news: @Sendable (ClusterNews) -> Void
        let state = Lock(State())

        init(client: EtcdClient, keys: ClusterKeys, prefix: String, news: @escaping @Sendable (ClusterNews) -> Void) {
            self.client = client
            self.keys = keys
            self.prefix = prefix
            self.news = news
        }

        var isStopped: Bool { state.withLock { $0.isStopped } }

        func stop() {
            let watch = state.withLock { state in
                state.isStopped = true
                return state.watch
            }
            watch?.stop()
        }

        func run(_ cluster: FollowedCluster) {
            var secret: String?
            var seen: (revision: Int64, generation: String)?
            var silentSince: Int64?
            while !isStopped {
                do throws(EtcdError) {
                    let known = try begin(seen, cluster, &secret)
                    seen = known
                    silentSince = nil
                    try follow(known.revision) { seen?.revision = $0 }
                    seen = nil
                } catch {
                    if error.kind == .compacted { seen = nil }
                    // A watch that fell silent is asked again at once; news of an outage are for stores that do not answer that.
                    guard !isStopped, !error.isSilentWatch || silentSince != nil || seen == nil else { continue }
                    let now = Int64(Clock.system.monotonicNanos() / 1_000_000)
                    if silentSince == nil { silentSince = now }
                    news(.silent(sinceMS: silentSince ?? now, reason: error.reason))
                    Pause.milliseconds(Self.retry)
                }
            }
        }

        private static let retry = ClusterFollower.retryMS

        /// From where to go on. A store of another generation, or one that is behind what was seen, is not the one that was followed.
        private func begin(
            _ seen: (revision: Int64, generation: String)?, _ cluster: FollowedCluster, _ followed: inout String?
        ) throws(EtcdError) -> (revision: Int64, generation: String) {
            let identity = try client.transact([.get(.key(keys.generation)), .get(.key(keys.secret))])
            let generation = identity.found.joined().map(\.value).joined(separator: " ")
            if let seen, seen.generation == generation, identity.revision >= seen.revision { return seen }
            let (entries, read) = try client.get(.prefix(prefix))
            let secret = entries.first { $0.key == keys.secret }?.value
            let isRestored = entries.contains { $0.key == keys.generation && $0.value != "1" }
            switch cluster {
            case .withSecret(let own) where secret != own: throw .foreignCluster
            case .first where followed != nil && secret != followed && !isRestored: throw .foreignCluster
            default: followed = secret ?? followed
            }
            news(.all(entries, revision: read))
            return (read, generation)
        }

        /// Returns when the store may have become another cluster's.
        private func follow(_ revision: Int64, _ saw: (Int64) -> Void) throws(EtcdError) {
            let watch = try client.watch(prefix, from: revision + 1, silenceMS: ClusterFollower.silenceMS)
            state.withLock { $0.watch = watch }
            while !isStopped {
                let (changes, revision) = try watch.next()
                guard !changes.isEmpty else { continue }
                if changes.contains(where: { $0.key == keys.secret }) { return }
                news(.changes(changes, revision: revision))
                saw(revision)
            }
        }
    }
}

extension EtcdError {
    static let foreignCluster = EtcdError(
        .unavailable, "it is empty or holds another cluster; restore this one with leibrix cluster load")
}
