// What operators are told of a cluster, read from its store.
public import Base
internal import Catalog
package import ClusterStore
internal import Coordination
package import EtcdClient
public import ServerConfiguration

public struct ClusterReport: Sendable {
    private let view: ClusterView
    private let members: [EtcdMemberStatus]

    package init(_ view: ClusterView, members: [EtcdMemberStatus]) {
        self.view = view
        self.members = members
    }

    /// Asks the store that a configuration names. Blocks.
    public init(_ configuration: Configuration) throws(LeibrixError) {
        let client = try configuration.cluster.client()
        self.init(try Self.read(client), members: client.statuses())
    }

    package static func read(_ client: EtcdClient) throws(LeibrixError) -> ClusterView {
        do throws(EtcdError) { return try ClusterView(client) } catch { throw error.asLeibrixError }
    }

    /// Without the names and addresses of anything.
    package var summary: JSON {
        [
            "has_leader": .bool(view.leader != nil), "generation": .integer(view.generation),
            "store_answers": .bool(view.silentSinceMS == nil), "worker_count": .integer(Int64(view.workers.count)),
            "datasets": .integer(Int64(view.datasets.count)), "home_count": .integer(Int64(view.homes.count)),
        ]
    }

    /// What /status tells a user, or without a login: all to the cluster's administrators and on loopback.
    package func status(on address: ListenAddress, for user: String? = nil) -> JSON {
        let record = user.flatMap { view.users[$0] }
        let seesAll =
            address.isLoopback || record?.isAdministrator == true && record?.tenant == TenantRecord.defaultName
        guard seesAll else { return summary }
        let all = json
        return .object((all.members ?? []) + (summary.members ?? []).filter { all[$0.name] == nil })
    }

    package var json: JSON {
        [
            "leader": .optional(view.leader), "generation": .integer(view.generation), "store_answers": .bool(view.silentSinceMS == nil),
            "workers": .array(
                view.workers.map { worker in
                    [
                        "name": .string(worker.name), "address": .string(worker.address), "draining": .bool(worker.isDraining),
                        "used_bytes": .integer(worker.usedBytes), "capacity_bytes": .integer(worker.capacityBytes), "datasets": .integer(Int64(worker.serving.count)),
                        "zone": .optional(worker.zone),
                    ]
                }),
            "datasets": .integer(Int64(view.datasets.count)),
            "homes": .array(
                homes.map { home in
                    [
                        "tenant": .string(home.tenant), "state": .string(home.state), "worker": .optional(home.worker),
                        "standby": .optional(home.standby), "term": .integer(home.term),
                        "database": .optional(home.database),
                        "task": .optional(home.task), "moving_to": .optional(home.destination),
                    ]
                }),
        ]
    }

    /// Tables, each with its heading.
    public var tables: [(title: String, columns: [String], rows: [[String]])] {
        [
            ("leader", ["master", "generation"], [[view.leader ?? "none", String(view.generation)]]),
            (
                "store", ["member", "state", "size", "version"],
                members.map {
                    [
                        $0.address.description, $0.sizeBytes == nil ? "away" : $0.isLeader ? "leads" : "follows", $0.sizeBytes.map { ByteSize.spelled($0) } ?? "",
                        $0.version,
                    ]
                }
            ),
            (
                "workers", ["worker", "address", "state", "tenants", "datasets", "memory", "of", "version", "zone"],
                view.workers.map { worker in
                    let tenants = view.tenants(at: worker.name).count
                    return [
                        worker.name, worker.address, worker.isDraining ? "draining" : "serving", String(tenants), String(worker.serving.count),
                        ByteSize.spelled(worker.usedBytes), ByteSize.spelled(worker.capacityBytes), worker.version,
                        worker.zone ?? "",
                    ]
                }
            ),
            (
                "datasets", ["tenant", "dataset", "state", "epochs", "rows", "copies", "workers"],
                view.listedDatasets.filter { !view.isSpreadShard($0) }.compactMap { dataset -> [String]? in
                    guard let ready = view.datasets[dataset] else { return nil }
                    let holders = view.holders(of: dataset)
                    return [
                        dataset.tenant, view.label(dataset), ready.token == 0 ? "LOADING" : "READY",
                        String(ready.epochs), String(ready.rows), String(holders.count),
                        view.assigned(dataset).joined(separator: " "),
                    ]
                }
            ),
            (
                "homes", ["tenant", "state", "worker", "standby", "term", "database or task", "moving to"],
                homes.map { home -> [String] in
                    let place = [home.worker ?? "none", home.standby ?? "none", String(home.term)]
                    return [home.tenant, home.state] + place + [
                        home.database ?? home.task ?? "", home.destination ?? "",
                    ]
                }
            ),
        ] + Self.spreadTables(view) + keptCopies + refusedWorkers
    }

    private var refusedWorkers: [(title: String, columns: [String], rows: [[String]])] {
        let rows: [[String]] = view.releaseRefusals.map { [$0.message, $0.hint ?? ""] }
        return rows.isEmpty ? [] : [("refused workers", ["reason", "what to do"], rows)]
    }

    /// None while there is nothing to decide.
    private var keptCopies: [(title: String, columns: [String], rows: [[String]])] {
        let rows = view.keptCopies.map { home, worker, mark -> [String] in
            let role = mark.primary == mark.id ? "primary" : mark.primary == nil ? "backup" : "standby"
            let folder = HomeFolder(home, in: "").relativePath(mark.id)
            return [home.tenant, worker, String(mark.term), role, folder, home.part?.name ?? ""]
        }
        return rows.isEmpty
            ? [] : [("kept copies", ["tenant", "worker", "term", "was", "folder", "database or source"], rows)]
    }

    package var homes: [HomeStatus] { HomeStatus.all(in: view) }
}
