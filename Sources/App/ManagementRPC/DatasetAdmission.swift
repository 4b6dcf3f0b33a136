internal import Base
internal import DuckDBKit
internal import RPCDoor

/// AdmitDataset: CREATE DATASET, and what became of it.
struct DatasetAdmission {
    private let request: JSON

    init(_ request: JSON) { self.request = request }

    func run(_ statements: CallerStatements) throws(LeibrixError) -> JSON {
        try statements.expect(tenant: request["tenant_id"]?.string ?? "")
        do throws(LeibrixError) { try statements.run(try statement()) } catch {
            guard error.code == .limitExceeded else { throw error }
            return ["status": "REJECTED", "message": .string(error.message)]
        }
        return ["status": "ACCEPTED", "epochs": .array(try EpochWatch(request).epochs(statements).map(\.message))]
    }

    private func statement() throws(LeibrixError) -> String {
        let source = request["source"] ?? [:]
        let name = try ManagementService.name(request, "dataset_id")
        var table = [try ManagementService.name(source, "catalog")]
        if source["database"]?.string?.isEmpty == false { table.append(try ManagementService.name(source, "database")) }
        table.append(try ManagementService.name(source, "table"))
        let given = try options(source).map { (name: $0.name, value: sqlString($0.value)) }
        return "CREATE DATASET \(name) FROM \(table.joined(separator: "."))\(CallerStatements.options(given))"
    }

    private func options(_ source: JSON) throws(LeibrixError) -> [(name: String, value: String)] {
        var options: [(name: String, value: String)] = []
        let time = source["partition"]?["time_partition"]
        for (field, option) in [("column", "time_column"), ("start_inclusive", "start"), ("end_exclusive", "end")] {
            if let text = time?[field]?.string, !text.isEmpty { options.append((name: option, value: text)) }
        }
        if let granularity = request["epoch_granularity"] {
            let unit = granularity["unit"]?.string ?? ""
            let value = granularity["value"]?.integer ?? 0
            guard ["HOUR", "DAY", "WEEK", "MONTH"].contains(unit), value > 0 else {
                throw LeibrixError(.invalidOption, "epoch_granularity has no unit, or a value below 1", hint: "Say 1 DAY, for instance.")
            }
            options.append(("granularity", "\(value) \(unit.lowercased())"))
        }
        if let dimensions = source["partition"]?["dimension_partitions"]?.array {
            let members = dimensions.map { JSON.Member($0["column"]?.string ?? "", $0["values"] ?? []) }
            options.append(("dimensions", JSON.object(members).text()))
        }
        if let version = source["version"]?.string { options.append(("snapshot", version)) }
        return options + (request["options"]?.members ?? []).map { (name: $0.name, value: $0.value.string ?? "") }
    }
}
