// /metrics for a user who has logged in: series labelled with names of tenants and relations. The server's
// administrators get all tenants', other users their own tenant's.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import ControlStore
internal import Coordination
internal import HTTPDoor
internal import Platform
internal import ResourceControl
internal import ServerResources
internal import Session
internal import TenantMessages

struct TenantMetrics: NamedMetrics {
    private typealias Labels = [(name: String, value: String)]

    /// A gauge made of one column of a system table. The table is the plural of `subject`, which is also the label.
    private struct Series {
        let subject: String
        let suffix: String
        let column: String
        let help: String
    }

    private static let series = [
        Series(subject: "dataset", suffix: "rows", column: "rows", help: "Rows of its READY epochs."),
        Series(subject: "dataset", suffix: "bytes", column: "bytes", help: "Bytes of its READY epochs."),
        Series(subject: "dataset", suffix: "age_seconds", column: "changed_at", help: "Time since its rows changed."),
        Series(subject: "dataset", suffix: "fresh_within_seconds", column: "fresh_within_seconds", help: "Age limit."),
        Series(subject: "dataset", suffix: "failed", column: "reason", help: "Whether its last refresh failed."),
        Series(subject: "source", suffix: "rows", column: "rows", help: "Rows that it has taken."),
        Series(subject: "source", suffix: "failed", column: "error", help: "Whether it has an error."),
        Series(subject: "source", suffix: "bad_records", column: "bad_records", help: "Records that it has set aside."),
        Series(subject: "stream", suffix: "dropped_rows", column: "dropped_rows", help: "Late and failed rows."),
        Series(subject: "stream", suffix: "lag_bytes", column: "table_lag_bytes", help: "Table log not read yet."),
        Series(subject: "stream", suffix: "failed", column: "error", help: "Whether it has an error."),
        Series(subject: "mirror", suffix: "lag_bytes", column: "lag_bytes", help: "Source log not applied yet."),
        Series(subject: "mirror", suffix: "failed", column: "error", help: "Whether it has an error."),
        Series(
            subject: "mirror", suffix: "unverified", column: "verify_error", help: "Whether its verification failed."),
        Series(subject: "mirror", suffix: "repairs", column: "repairs", help: "Unexplained differences repaired."),
        Series(subject: "mirror", suffix: "needs_owner", column: "owner_action", help: "Whether an owner must act."),
        Series(subject: "sink", suffix: "rows", column: "rows", help: "Rows that it has written."),
        Series(subject: "sink", suffix: "dropped_rows", column: "dropped_rows", help: "Late and failed rows."),
        Series(subject: "sink", suffix: "failed", column: "error", help: "Whether it has an error."),
    ]

    private let parts: ServerParts
    private let pool = BlockingPool(name: "metrics", threads: 1)

    init(_ parts: ServerParts) { self.parts = parts }

    func authentication(user: String, isLoopback: Bool) throws(LeibrixError) -> Authentication {
        parts.sql.authentication(ofUser: user, isLoopback: isLoopback)
    }

    func text(for name: String) async throws(LeibrixError) -> String {
        let user = parts.principals.user(name)
        let seesAll = user?.isAdministrator == true && user?.tenant == TenantRecord.defaultName
        return try await pool.run { () throws(LeibrixError) in
            let metrics = MetricsRegistry()
            var shapes: [String: SystemTable] = [:]
            for subject in Set(Self.series.map(\.subject)) {
                shapes[subject] = parts.systemTable(subject + "s", of: TenantRecord.defaultName)
            }
            for tenant in parts.principals.tenants where seesAll || tenant.name == user?.tenant {
                try addRelations(of: tenant.name, shapes, to: metrics)
                addProcess(of: tenant.name, to: metrics)
                addReplication(of: tenant.name, to: metrics)
            }
            let latencies: String = parts.sql.queries.usage.metricsText(of: seesAll ? nil : user?.tenant ?? "")
            return parts.metrics.prometheusText() + metrics.prometheusText() + latencies
        }
    }

    /// `shapes` has the columns of each subject's table, for the rows of other processes.
    private func addRelations(of tenant: String, _ shapes: [String: SystemTable], to metrics: MetricsRegistry)
        throws(LeibrixError)
    {
        let processes: TenantProcesses? = parts.processes?.serves(tenant) == true ? parts.processes : nil
        let isSuspended: Bool = processes?.suspension(of: tenant) != nil
        for (subject, series) in Dictionary(grouping: Self.series, by: \.subject) {
            guard let table = processes == nil ? parts.systemTable(subject + "s", of: tenant) : shapes[subject] else {
                continue
            }
            let rows = if let processes { processes.rows(of: table, tenant: tenant) } else { try table.rows() }
            for row in rows where table.text("tenant", in: row) == tenant {
                let labels: Labels = [("tenant", tenant), (subject, table.text(subject, in: row))]
                // A suspended tenant does not refresh, which is no reason for an alert.
                for one in series where !isSuspended || ["rows", "bytes"].contains(one.suffix) {
                    guard let column = table.position(of: one.column),
                        let value = Self.number(row[column], table.columns[column].type)
                    else { continue }
                    metrics.computed("leibrix_\(subject)_\(one.suffix)", one.help, labels: labels) { value }
                }
            }
        }
    }

    /// A timestamp counts as its age, a text as whether there is one.
    private static func number(_ value: Value, _ type: DataType) -> Int? {
        switch value {
        case .integer(let number): Int(number)
        case .timestampTZ(let micros): Int(max(0, Clock.system.wallMicros() - micros) / 1_000_000)
        default: type == .varchar ? (value.isNull ? 0 : 1) : nil
        }
    }

    private func addProcess(of tenant: String, to metrics: MetricsRegistry) {
        let labels: Labels = [("tenant", tenant)]
        func addCPU(seconds: Int) {
            metrics.counter("leibrix_tenant_cpu_seconds_total", "Of its process and loaders.", labels: labels)
                .add(seconds)
        }
        if tenant == TenantRecord.defaultName { addCPU(seconds: parts.cpu.nanos / 1_000_000_000) }
        guard let processes = parts.processes, processes.serves(tenant) else { return }
        let isSuspended: Bool = processes.suspension(of: tenant) != nil
        metrics.computed("leibrix_tenant_suspended", "Whether it is suspended.", labels: labels) { isSuspended ? 1 : 0 }
        guard let process = processes.running(tenant) else { return }
        metrics.computed("leibrix_tenant_memory_bytes", "Private memory of its process.", labels: labels) {
            MemoryBound.held(by: process.processID) ?? 0
        }
        addCPU(seconds: ProcessTree(process.processID).processorMilliseconds / 1_000)
        for count in process.counts where count.buckets.isEmpty && !count.namesTenant {
            let name = "leibrix_tenant_" + count.name.dropFirst("leibrix_".count)
            metrics.counter(name, count.help, labels: labels + count.labels).add(count.value)
        }
    }

    private func addReplication(of tenant: String, to metrics: MetricsRegistry) {
        guard let view = parts.tenants.homes?.view else { return }
        for dataset in view.listedDatasets where dataset.tenant == tenant {
            let labels: Labels = [("tenant", tenant), ("dataset", view.label(dataset))]
            metrics.computed("leibrix_dataset_copies", "Workers that serve its READY set.", labels: labels) {
                view.holders(of: dataset).count
            }
        }
        // Of several homes, the one that is least protected.
        let copies = view.homes.filter { $0.home.tenant == tenant && $0.record.primary != nil }.map(
            \.record.workers.count)
        guard let fewest = copies.min() else { return }
        metrics.computed("leibrix_home_copies", "Copies of its tables and streams.", labels: [("tenant", tenant)]) {
            fewest
        }
    }
}
