internal import Base
internal import Catalog
internal import ControlStore
internal import Mirrors
internal import Platform
internal import StreamHost

/// A tenant's streams, sinks and datasets' policies, as its mirrors see them.
final class HostReaders: MirrorReaders {
    private static let checkMS = 50

    private let host: StreamHost
    private let tenant: String
    private let store: any ControlStore
    /// A sink's target may keep it from starting for long, and a mirror has to notice a shutdown meanwhile.
    private let resuming = BlockingPool(name: "mirror-readers", threads: 1)

    init(_ host: StreamHost, tenant: String, store: any ControlStore) {
        (self.host, self.tenant, self.store) = (host, tenant, store)
    }

    func queries(reading table: TableDefinition) -> [(name: String, query: String, searchPath: [String])] {
        TableReshaping.queries(reading: table, host)
    }

    func policy(using column: String, of table: TableDefinition) -> String? {
        guard let datasets = try? store.load(.definitions).datasets.values else {
            return "a policy that could not be read"
        }
        let policies = datasets.filter { $0.spec.tenant == tenant && $0.spec.isNamed }.flatMap(\.spec.access.conditions)
        return policies.first { $1.text.mayName(table.name) && $1.text.mayRead(column: column) }.map {
            "policy \($0.key)"
        }
    }

    private func reshaping(_ change: MirrorChange) -> TableReshaping {
        TableReshaping(
            host, from: change.old, to: change.new, in: change.catalog, keepsLayout: change.keepsLayout,
            replacesRows: change.replacesRows)
    }

    func obstacle(to change: MirrorChange) -> LeibrixError? { reshaping(change).obstacle }

    func requireReady(for change: MirrorChange) throws(LeibrixError) { try reshaping(change).requireReady() }

    func suspend(for change: MirrorChange) throws(LeibrixError) -> [String] { try reshaping(change).suspend() }

    func resume(_ names: [String], check: CancellationCheck) throws(LeibrixError) {
        let done = Doorbell()
        resuming.start { [host] in
            TableReshaping.resume(names, host)
            done.ring()
        }
        while !done.wait(milliseconds: Self.checkMS) { try check() }
        try TableReshaping.requireResumed(host)
    }
}
