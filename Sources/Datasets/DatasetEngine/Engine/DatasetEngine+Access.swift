public import Base
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Changes a dataset's grants or policies. Throws `undefinedDataset` and what `change` throws.
    public func changeAccess(
        tenant: String, name: String, in draft: DefinitionDraft? = nil,
        _ change: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        let record: DatasetRecord = try requireRecord(TenantName(tenant, name), in: draft)
        try await stage(.changeAccess(record, change), of: tenant, in: draft)
    }

    /// leibrix.grants and leibrix.policies
    func accessTables(_ tenant: String?) -> [SystemTable] {
        let names = DataType.list(.varchar)
        let grants = accessTable(
            "grants", tenant,
            [
                .init("role", .varchar), .init("by_default", .boolean), .init("granted", .boolean),
                .init("columns", names), .init("refresh", .boolean),
            ]
        ) { access in
            let exceptions: Set<String>? = access.defaultGrant?.exceptions
            let roles: Set<String> = Set(access.grants.map(\.grantee) + [PrivilegeGrant.everybody])
            return roles.union(exceptions ?? []).union(access.refreshers).sorted().map { role -> [Value] in
                let granted: ColumnSet = access.columns(grantedTo: role)
                let names: [String]? = granted == .nothing ? nil : granted.names
                let columns: Value = names.map { .list($0.map { .string($0) }) } ?? .null
                return [
                    .string(role), .boolean(exceptions?.contains(role) == false), .boolean(granted != .nothing),
                    columns, .boolean(access.refreshers.contains(role)),
                ]
            }
        }
        let policies = accessTable(
            "policies", tenant,
            [
                .init("policy", .varchar), .init("permissive", .boolean), .init("roles", names),
                .init("condition", .varchar), .init("enabled", .boolean),
            ]
        ) { access in
            access.rowSecurity.policies.sorted { $0.key < $1.key }.map { name, policy in
                let roles = Value.list(policy.roles.sorted().map { .string($0) })
                return [
                    .string(name), .boolean(!policy.isRestrictive), roles, .optional(policy.using?.text),
                    .boolean(access.filtersRows),
                ]
            }
        }
        return [grants, policies]
    }

    private func accessTable(
        _ name: String, _ tenant: String?, _ fields: [DataType.Field],
        _ rows: @escaping @Sendable (DatasetAccess) -> [[Value]]
    ) -> SystemTable {
        let columns: [DataType.Field] = [.init("tenant", .varchar), .init("dataset", .varchar)] + fields
        return SystemTable(schema: "leibrix", name: name, columns: columns) { [self] () throws(LeibrixError) in
            let specs = state.withLock { $0.datasets.values.map(\.spec) }.filter {
                $0.isNamed && (tenant == nil || $0.tenant == tenant)
            }
            return specs.sorted { $0.key < $1.key }.flatMap { spec in
                rows(spec.access).map { [.string(spec.tenant), .string(spec.qualifiedName.description)] + $0 }
            }
        }
    }
}
