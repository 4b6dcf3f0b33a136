// System tables whose rows are gathered from other workers. One that does not answer in time is left out.
internal import Base
internal import Catalog
internal import ClusterStore
package import Columnar
internal import Coordination
internal import RelationDescriptions
internal import Session

struct ClusterTables: Sendable {
    /// Tables of which each database's engine has its own rows.
    private static let ofEngines: Set<String> = ["stored_subqueries", "memory", "learning"]
    private static let gathered: Set<String> = ofEngines.union([
        "sessions", "queries", "audit", "archive", "rollups", "dataset_indexes", "epochs", "loads", "query_shapes",
        "query_shapes_by_day", "usage",
    ])

    let homes: HomeKeeper
    /// nil for the default tenant, whose users see all.
    private let tenant: String?
    /// nil for the tenant's first.
    private let database: String?

    init(_ homes: HomeKeeper, tenant: String, database: String?) {
        (self.homes, self.database) = (homes, database)
        self.tenant = tenant == TenantRecord.defaultName ? nil : tenant
    }

    /// Adds cluster_NAME for each gathered table and unreachable_workers, and completes datasets and usage.
    func extending(_ tables: [SystemTable]) -> [SystemTable] {
        let gathered = tables.filter { Self.gathered.contains($0.name) }.map(ofAllWorkers)
        let whole: [SystemTable] = tables.map {
            $0.name == "datasets" ? completed($0) : $0.name == "usage" ? ofCluster($0) : $0
        }
        return whole + gathered + [unreachableWorkers]
    }

    private func ofCluster(_ table: SystemTable) -> SystemTable {
        SystemTable(schema: table.schema, name: table.name, columns: table.columns) {
            rows(of: table, at: homes.view.workers).map(\.row)
        }
    }

    /// The other side of `rows(of:at:)`. Blocks.
    static func answer(_ request: JSON, _ parts: ServerParts) throws(LeibrixError) -> JSON {
        let name: String = request["table"]?.string ?? ""
        let own: TenantParts? = ofEngines.contains(name) ? engines(for: request, parts) : nil
        guard let table = (own ?? parts.home).systemTable(name) else { return [] }
        guard let column = table.position(of: "tenant") else { return own == nil ? [] : try table.coded() }
        let rows = try table.coded().array ?? []
        guard let tenant = request["tenant"]?.string else { return .array(rows) }
        return .array(rows.filter { $0.array?[column].string == tenant })
    }

    /// Those that run the asking database's queries here, if they are open.
    private static func engines(for request: JSON, _ parts: ServerParts) -> TenantParts? {
        let tenant: String = request["tenant"]?.string ?? TenantRecord.defaultName
        let database: String? = request["database"]?.string
        let isReplica: Bool = database == nil && parts.tenants.homes?.isReplica(of: tenant) == true
        return parts.tenants.ready(TenantPlace(tenant, database: database, isReplica: isReplica))
    }

    /// Workers whose rows the gathered tables lack now: those that do not answer, and lost ones that still have datasets.
    private var unreachableWorkers: SystemTable {
        SystemTable(schema: "leibrix", name: "unreachable_workers", columns: [DataType.Field("worker", .varchar)]) {
            let view: ClusterView = homes.view
            let holders: [String] = view.datasets.keys.filter { tenant == nil || $0.tenant == tenant }.flatMap {
                view.assigned($0)
            }
            let expected: Set<String> = Set(view.workers.map(\.name) + holders)
            return expected.subtracting(ask(view.workers, for: "").keys).sorted().map { [.string($0)] }
        }
    }

    /// The coded rows of a table, from each worker that answers. Blocks.
    func ask(_ workers: [WorkerReport], for table: String) -> [String: JSON] {
        homes.ask(
            workers,
            ["kind": "rows", "table": .string(table), "tenant": .optional(tenant), "database": .optional(database)])
    }

    func rows(of table: SystemTable, at workers: [WorkerReport]) -> [(worker: String, row: [Value])] {
        let answers: [String: JSON] = ask(workers, for: table.name)
        return workers.flatMap { worker in table.rows(coded: answers[worker.name] ?? []).map { (worker.name, $0) } }
    }

    private func ofAllWorkers(_ table: SystemTable) -> SystemTable {
        let columns = [DataType.Field("worker", .varchar)] + table.columns
        return SystemTable(schema: table.schema, name: "cluster_" + table.name, columns: columns) {
            rows(of: table, at: homes.view.workers).map { [.string($0.worker)] + $0.row }
        }
    }

    /// A dataset that this worker does not hold is shown as a worker sees it that does.
    private func completed(_ table: SystemTable) -> SystemTable {
        SystemTable(schema: table.schema, name: table.name, columns: table.columns) { () throws(LeibrixError) in
            func key(_ row: [Value]) -> TenantName {
                TenantName(table.text("tenant", in: row), table.text("dataset", in: row))
            }
            var found = Dictionary(try table.rows().map { (key($0), $0) }) { $1 }
            let view = homes.view
            var holders: [TenantName: String] = [:]
            for dataset in view.wholeDatasets(of: tenant) {
                let name = TenantName(dataset.tenant, view.label(dataset))
                guard found[name] == nil || !homes.member.mayLoad(dataset) else { continue }
                holders[name] = (view.holders(of: dataset) + view.assigned(dataset)).first {
                    view.map.workers[$0] != nil
                }
            }
            let workers = Set(holders.values).compactMap { view.map.workers[$0] }
            for (worker, row) in rows(of: table, at: workers) where holders[key(row)] == worker {
                found[key(row)] = row
            }
            return found.sorted { $0.key < $1.key }.map(\.value)
        }
    }
}

extension SystemTable {
    func position(of column: String) -> Int? { columns.firstIndex { $0.name == column } }

    /// Empty for a value that is no text.
    package func text(_ column: String, in row: [Value]) -> String {
        if let position = position(of: column), case .string(let text) = row[position] { text } else { "" }
    }
}
