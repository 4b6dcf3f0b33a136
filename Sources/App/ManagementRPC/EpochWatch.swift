internal import Base
internal import RPCDoor

/// WatchEpochs: leibrix.epochs, looked at again and again; only what differs is told.
struct EpochWatch {
    struct Epoch: Hashable {
        var message: JSON
        var key: [JSON?] { ["tenant_id", "dataset_id", "epoch_id", "version"].map { message[$0] } }
    }

    private static let lookMS = 200
    private static let fields: [(field: String, column: String, isNumber: Bool)] = [
        ("tenant_id", "tenant", false), ("dataset_id", "dataset", false), ("epoch_id", "epoch_id", false), ("version", "version", true), ("state", "state", false),
        ("rows", "rows", true), ("bytes", "bytes", true), ("snapshot_id", "snapshot_id", false), ("reason", "reason", false),
        ("start_ms", "epoch_ms(range_start)", true), ("end_ms", "epoch_ms(range_end)", true),
    ]

    private let request: JSON

    init(_ request: JSON) { self.request = request }

    func epochs(_ statements: CallerStatements) throws(LeibrixError) -> [Epoch] {
        let columns = Self.fields.map(\.column).joined(separator: ", ")
        let rows = try statements.run("SELECT \(columns) FROM leibrix.epochs\(ManagementService.of(request)) ORDER BY tenant, dataset, epoch_id, version")
        return rows.map { row in
            Epoch(
                message: .object(
                    zip(Self.fields, row).map { field, text in JSON.Member(field.field, field.isNumber ? .optional(text.flatMap { Int64($0) }) : .optional(text)) }))
        }
    }

    func run(_ statements: CallerStatements, _ call: RPCCall) throws(LeibrixError) {
        if let dataset = request["dataset_id"]?.string, !dataset.isEmpty {
            guard try !statements.run("SELECT 1 FROM leibrix.datasets\(ManagementService.of(request))").isEmpty else {
                throw LeibrixError(.undefinedDataset, "there is no dataset \"\(dataset)\"")
            }
        }
        var told: [[JSON?]: Epoch] = [:]
        repeat {
            let now = try epochs(statements)
            for epoch in now where told[epoch.key] != epoch { try call.send(epoch.message) }
            let keys = Set(now.map(\.key))
            for gone in told.values.filter({ !keys.contains($0.key) }) {
                try call.send(.object((gone.message.members ?? []).map { $0.name == "state" ? JSON.Member("state", "GONE") : $0 }))
            }
            told = Dictionary(now.map { ($0.key, $0) }) { $1 }
        } while call.pause(milliseconds: Self.lookMS)
    }
}
