public import Base
internal import ControlStore
public import EtcdClient
internal import Platform

/// A worker's view of the cluster. The worker follows the store once, and forwards to each tenant's process only the
/// keys that concern it: no users, and no other tenant's records.
public final class ClusterFeed: Sendable {
    private struct State {
        var view = ClusterView()
        var values: [String: String] = [:]
        var subscribers: [String: @Sendable (JSON) -> Void] = [:]
    }

    private let keys = ClusterKeys()
    private let state = Lock(State())
    private let follower = Lock<ClusterFollower?>(nil)

    /// For a tenant's process, which calls `receive`.
    public init() {}

    /// Blocks for a first read. The view stays unknown while the store is unavailable.
    public init(following client: EtcdClient) {
        if let (entries, revision) = try? client.get(.prefix(keys.prefix)) { hear(.all(entries, revision: revision)) }
        let made = ClusterFollower(client, keys: keys) { [weak self] in self?.hear($0) }
        follower.withLock { $0 = made }
    }

    public var view: ClusterView { state.withLock { $0.view } }

    /// Sends the present state, then every change. Replaces the tenant's previous subscriber. `send` must not wait.
    public func subscribe(_ tenant: String, send: @escaping @Sendable (JSON) -> Void) {
        state.withLock { state in
            state.subscribers[tenant] = send
            if state.view.isKnown, let all = message(state.values.keys, isAll: true, tenant, state) { send(all) }
        }
    }

    public func unsubscribe(_ tenant: String) { _ = state.withLock { $0.subscribers.removeValue(forKey: tenant) } }

    public func receive(_ message: JSON) {
        state.withLock { state in
            if message["all"]?.bool == true { state.view = ClusterView() }
            state.view.isKnown = true
            for entry in message["values"]?.members ?? [] { state.view.apply(entry.name, entry.value.string, keys) }
        }
    }

    private func hear(_ news: ClusterNews) {
        state.withLock { state in
            state.view.hear(news, keys: keys)
            let (changes, isAll): ([EtcdChange], Bool) =
                switch news {
                case .all(let entries, _): (entries.map { .put($0) }, true)
                case .changes(let changes, _): (changes, false)
                case .silent: ([], false)
                }
            if isAll { state.values = [:] }
            for change in changes {
                state.values[change.key] = if case .put(let entry) = change { entry.value } else { nil }
            }
            for (tenant, send) in state.subscribers {
                if let message = message(changes.map(\.key), isAll: isAll, tenant, state) { send(message) }
            }
        }
    }

    private func message(_ changed: some Sequence<String>, isAll: Bool, _ tenant: String, _ state: State) -> JSON? {
        let name = ControlKey.part(tenant)
        let exact = [keys.replicas, keys.home(tenant), keys.assignments + name]
        let prefixes = [
            keys.workers, keys.drained, "\(keys.assignments)\(name)/", "\(keys.sets)\(name)/",
            "\(keys.parts)\(name)/", "\(keys.wanted)\(name)/", "\(keys.spreads)\(name)/",
            "\(keys.records)tenants/\(name)/datasets/",
        ]
        let visible = Set(changed.filter { exact.contains($0) || prefixes.contains(where: $0.hasPrefix) }).sorted()
        guard isAll || !visible.isEmpty else { return nil }
        return ["all": .bool(isAll), "values": .object(visible.map { JSON.Member($0, .optional(state.values[$0])) })]
    }
}
