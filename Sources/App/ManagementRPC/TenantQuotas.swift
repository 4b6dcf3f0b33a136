internal import Base
internal import RPCDoor

/// A tenant's bounds as messages and as options of CREATE and ALTER TENANT.
enum TenantQuotas {
    /// The message's field, which is also the column of leibrix.tenants, and the option where it has another name.
    private static let bounds: [(field: String, option: String)] = [
        ("max_datasets", "max_datasets"), ("max_epochs", "max_epochs"), ("memory_bytes", "memory"), ("cpu", "cpu"), ("concurrency", "concurrency"),
        ("queue", "queue"), ("statement_timeout_ms", "statement_timeout"), ("max_scan_rows", "max_scan_rows"), ("max_result_rows", "max_result_rows"),
        ("connections", "connections"),
    ]

    static func upsert(_ request: JSON, _ statements: CallerStatements) throws(LeibrixError) -> JSON {
        let quota = request["quota"] ?? [:]
        let name = try ManagementService.name(quota, "tenant_id")
        let tenant = quota["tenant_id"]?.string ?? ""
        var options = bounds.compactMap { field, option -> (name: String, value: String)? in
            guard let bound = quota[field]?.integer else { return nil }
            return (option, option == "statement_timeout" ? "'\(bound)ms'" : "\(bound)")
        }
        for item in request["unbounded"]?.array ?? [] {
            guard let bound = bounds.first(where: { $0.field == item.string }) else {
                throw LeibrixError(
                    .invalidOption, "a tenant has no bound \"\(item.string ?? "")\"", hint: "Its bounds are: \(bounds.map(\.field).joined(separator: ", ")).")
            }
            options.append((bound.option, "NULL"))
        }
        if try !all(statements).contains(where: { $0["tenant_id"]?.string == tenant }) {
            try statements.run("CREATE TENANT \(name)\(CallerStatements.options(options))")
        } else if !options.isEmpty {
            try statements.run("ALTER TENANT \(name)\(CallerStatements.options(options, "SET"))")
        }
        return try all(statements).first { $0["tenant_id"]?.string == tenant } ?? [:]
    }

    static func all(_ statements: CallerStatements) throws(LeibrixError) -> [JSON] {
        let fields = bounds.map(\.field)
        return try statements.run("SELECT name, \(fields.joined(separator: ", ")) FROM leibrix.tenants ORDER BY 1").map { row in
            let bounds = zip(fields, row.dropFirst()).map { JSON.Member($0, .optional($1.flatMap { Int64($0) })) }
            return .object([JSON.Member("tenant_id", .optional(row[0]))] + bounds)
        }
    }
}
