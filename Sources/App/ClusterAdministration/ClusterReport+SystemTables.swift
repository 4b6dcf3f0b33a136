package import Catalog
package import ClusterStore
internal import Columnar
internal import Coordination

extension ClusterReport {
    /// leibrix.assignments and leibrix.homes; for the default tenant, whose users may see all, leibrix.workers too.
    package static func systemTables(_ cluster: HomeKeeper, tenant: String) -> [SystemTable] {
        [assignments(cluster), homes(cluster)] + (tenant == TenantRecord.defaultName ? [workers(cluster)] : [])
    }

    private static func workers(_ cluster: HomeKeeper) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("worker", .varchar), .init("address", .varchar), .init("draining", .boolean), .init("used_bytes", .bigInt), .init("capacity_bytes", .bigInt),
            .init("version", .varchar), .init("zone", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "workers", columns: columns) {
            cluster.view.workers.map { worker -> [Value] in
                [
                    .string(worker.name), .string(worker.address), .boolean(worker.isDraining), .integer(worker.usedBytes), .integer(worker.capacityBytes),
                    .string(worker.version), worker.zone.map { .string($0) } ?? .null,
                ]
            }
        }
    }

    private static func assignments(_ cluster: HomeKeeper) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("dataset", .varchar), .init("worker", .varchar),
            .init("serving", .boolean),
            .init("period", .varchar), .init("range_start", .timestampTZ), .init("range_end", .timestampTZ),
        ]
        return SystemTable(schema: "leibrix", name: "assignments", columns: columns) {
            let view = cluster.view
            return view.listedDatasets.flatMap { dataset -> [[Value]] in
                if view.isSpreadShard(dataset) { return view.copies(ofSpread: dataset).map(\.row) }
                let (holders, names) = (
                    view.holders(of: dataset), [Value.string(dataset.tenant), .string(view.label(dataset))]
                )
                return view.assigned(dataset).map {
                    names + [.string($0), .boolean(holders.contains($0)), .null, .null, .null]
                }
            }
        }
    }

    private static func homes(_ cluster: HomeKeeper) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("state", .varchar), .init("worker", .varchar), .init("standby", .varchar), .init("term", .bigInt),
            .init("database", .varchar), .init("task", .varchar), .init("moving_to", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "homes", columns: columns) {
            func text(_ text: String?) -> Value { text.map { .string($0) } ?? .null }
            return HomeStatus.all(in: cluster.view).map { home -> [Value] in
                [
                    .string(home.tenant), .string(home.state), text(home.worker), text(home.standby),
                    .integer(home.term),
                    text(home.database), text(home.task), text(home.destination),
                ]
            }
        }
    }
}
