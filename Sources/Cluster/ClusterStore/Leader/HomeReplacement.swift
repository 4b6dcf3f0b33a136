// Among its definitions a request may have a tenant's home record: see `ViewsCommit`. Workers write that record
// themselves too, so the leader compares it in the store, and not in its memory.
internal import Base
internal import ControlStore
internal import EtcdClient

extension LeaderRequest.Definition {
    fileprivate static let homePrefix: String = "homes/"

    /// `was` is the revision of the record that it replaces.
    init?(home write: ControlWrite) {
        guard let (tenant, revision, home) = write.homeReplacement else { return nil }
        self.init(path: Self.homePrefix + tenant, value: home, was: revision)
    }
}

extension LeaderRecords {
    /// Throws `serializationFailure` when somebody else was faster. Blocks.
    func define(withHomes all: [LeaderRequest.Definition], _ store: EtcdControlStore) throws(LeibrixError) -> Change {
        let prefix: String = LeaderRequest.Definition.homePrefix
        var change: Change = try define(all.filter { !$0.path.hasPrefix(prefix) }, store.keys)
        for definition in all {
            guard let tenant = ClusterKeys.tail(definition.path, after: prefix) else { continue }
            let key: String = store.keys.homes + tenant
            let found = try store.asking { () throws(EtcdError) in try store.client.get(.key(key)) }
            let revision: Int64 = found.entries.first?.modRevision ?? 0
            guard let home = definition.value, definition.was == String(revision) else { throw StoredHome.moved }
            change.operations.append(.put(key, home))
            change.conditions.append(.modRevision(key, revision))
        }
        return change
    }
}
