// proto/leibrix/v1/management.proto: each method is the statement that the file names beside it.
package import Base
internal import DuckDBKit
package import RPCDoor
internal import RefreshRules

package struct ManagementService: RPCService {
    package let name = "leibrix.v1.ManagementService"
    private let door: StatementDoor

    package init(_ door: StatementDoor) { self.door = door }

    package func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError) {
        let statements = try door.open(call)
        defer { statements.close() }
        switch method {
        case "UpsertTenantQuota": try call.send(try TenantQuotas.upsert(request, statements))
        case "ListTenants": try call.send(["tenants": .array(try TenantQuotas.all(statements))])
        case "DropTenant":
            let tenant = try Self.name(request, "tenant_id")
            try statements.run("DROP TENANT \(tenant)")
            try call.send([:])
        case "AdmitDataset": try call.send(try DatasetAdmission(request).run(statements))
        case "ListDatasets": try call.send(["datasets": .array(try Self.datasets(request, statements))])
        case "RefreshDataset":
            try statements.expect(tenant: request["tenant_id"]?.string ?? "")
            let rows: [[String?]] = try statements.run(try Self.refresh(request).statement)
            try call.send(["datasets": .array(rows.map(RefreshReceipt.json(ofTexts:)))])
        case "WatchEpochs": try EpochWatch(request).run(statements, call)
        default:
            try statements.expect(tenant: request["tenant_id"]?.string ?? "")
            try statements.run(try Self.statement(method, request))
            try call.send([:])
        }
    }

    /// Those that need no more than their names.
    private static func statement(_ method: String, _ request: JSON) throws(LeibrixError) -> String {
        switch method {
        case "CreateCatalog":
            let catalog = try name(request, "catalog_id")
            let options = (request["options"]?.members ?? []).map { (name: $0.name, value: sqlString($0.value.string ?? "")) }
            return "CREATE CATALOG " + catalog + CallerStatements.options(options)
        case "DropCatalog": return try "DROP CATALOG " + name(request, "catalog_id")
        case "DropDataset": return try "DROP DATASET " + name(request, "dataset_id")
        default: throw LeibrixError(.notSupported, "there is no method \(method)")
        }
    }

    private static func refresh(_ request: JSON) throws(LeibrixError) -> RefreshRequest {
        let given: [JSON] = [request["dataset_id"] ?? .null] + (request["dataset_ids"]?.array ?? [])
        let names: [String] = given.compactMap(\.string).filter { !$0.isEmpty }
        guard !names.isEmpty else { throw LeibrixError(.invalidValue, "dataset_id is not given") }
        if let other = request["snapshots"]?.members?.first(where: { !names.contains($0.name) }) {
            throw LeibrixError(.invalidValue, "snapshots names \"\(other.name)\", which is not refreshed")
        }
        return RefreshRequest(
            names.map { .init($0, snapshot: request["snapshots"]?[$0]?.string) }, isFull: request["full"]?.bool == true,
            acceptsShrink: request["force"]?.bool == true)
    }

    package static func name(_ request: JSON, _ field: String) throws(LeibrixError) -> String {
        guard let name = request[field]?.string, !name.isEmpty else { throw LeibrixError(.invalidValue, "\(field) is not given") }
        return sqlIdentifier(name)
    }

    private static func datasets(_ request: JSON, _ statements: CallerStatements) throws(LeibrixError) -> [JSON] {
        let fields = ["tenant_id", "dataset_id", "source", "state", "epochs", "rows", "bytes", "snapshot_id", "reason"]
        let numbers: Set = ["epochs", "rows", "bytes"]
        let rows = try statements.run(
            "SELECT tenant, dataset, source, state, epochs, rows, bytes, snapshot_id, reason FROM leibrix.datasets\(of(request)) ORDER BY 1, 2")
        return rows.map { row in
            .object(zip(fields, row).map { field, text in JSON.Member(field, numbers.contains(field) ? .optional(text.flatMap { Int64($0) }) : .optional(text)) })
        }
    }

    /// The rows that a request names, of a relation with tenant and dataset.
    package static func of(_ request: JSON) -> String {
        let conditions = [("tenant", "tenant_id"), ("dataset", "dataset_id")].compactMap { column, field -> String? in
            guard let name = request[field]?.string, !name.isEmpty else { return nil }
            return "\(column) = \(sqlString(name))"
        }
        return conditions.isEmpty ? "" : " WHERE " + conditions.joined(separator: " AND ")
    }
}
