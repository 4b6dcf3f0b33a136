// What the server has learned over a relation depends on all of its rows: the size of a rollup counts their distinct
// values, and that it exists says that these are few. So a user under a row policy sees none of it.
internal import Base
internal import Caching
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct LearnedVisibility {
    private static let tablesByPolicy: Set<Substring> = ["rollups", "dataset_indexes", "stored_subqueries", "metrics"]
    private static let sizeMetrics: Set<String> = [
        "leibrix_rollup_bytes", "leibrix_partial_cache_bytes", "leibrix_kernel_cache_bytes", "leibrix_join_index_bytes",
    ]

    private let table: SystemTable
    private let name: Substring
    /// The relations whose rows are filtered for the reader. It is nil if that may be any.
    private let guarded: Set<String>?
    /// The reader's, for the rows of leibrix.usage.
    private let roles: Set<String>
    private let tenant: String?

    /// For a reader who is no administrator.
    init(of table: SystemTable, reader: StatementContext?) {
        (self.table, name) = (table, table.name.trimmingPrefix("cluster_"))
        (roles, tenant) = (name == "usage" ? reader?.privileges.roles ?? [] : [], reader?.user.tenant)
        // Only a tenant's first database knows the policies. A page's token has one without a relation.
        guard Self.tablesByPolicy.contains(name), let reader, reader.server.datasets != nil,
            case let policies = AccessProfile(reader).policies, !policies.contains(where: \.name.isEmpty)
        else {
            guarded = nil
            return
        }
        guarded = Set(policies.map { MemoryLedger.Relation(schema: $0.schema, name: $0.name).shownName })
    }

    private var isRestricted: Bool { guarded?.isEmpty != true }

    /// Only administrators see what a stored subquery reads, so all of them are treated as if they read a guarded relation.
    var hidesAllColumns: Bool { isRestricted && name == "stored_subqueries" }

    func shows(_ row: [Value]) -> Bool {
        switch name {
        case "memory", "learning": false
        case "usage": text("tenant", row) == tenant && roles.contains(text("role", row))
        case "query_shapes", "query_shapes_by_day": text("tenant", row) == tenant
        case "metrics": !isRestricted || !Self.sizeMetrics.contains(text("name", row))
        case "rollups", "dataset_indexes": !isRestricted || !mayBeGuarded(text("dataset", row))
        default: true
        }
    }

    private func text(_ column: String, _ row: [Value]) -> String {
        table.columns.firstIndex { $0.name == column }.flatMap { row[$0].asText } ?? ""
    }

    private func mayBeGuarded(_ relation: String) -> Bool {
        guard let guarded, !relation.hasPrefix("stored subquery ") else { return true }
        // A shard has its dataset's name and a suffix.
        return guarded.contains { relation == $0 || relation.hasPrefix($0 + "#") }
    }
}
