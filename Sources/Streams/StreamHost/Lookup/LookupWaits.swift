// Rows whose lookup cannot be answered wait in their join, are part of checkpoints, and are asked for again every
// second. Their stream is RUNNING while time can cure that, and STOPPED where somebody has to act. Either way it goes
// on by itself. At the bound, only the sources that feed it refuse rows.
internal import Base
internal import Catalog
internal import Platform
internal import StreamEngine

struct LookupWaits {
    struct Wait {
        let rows: Int
        let isStopped: Bool
        /// With the cure, if it needs one.
        let reason: String
    }

    private static let outages: [ErrorCode] = [.streamSourceFailed, .sourceUnavailable, .io, .notReady]
    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    /// What system tables show. Streams share a lookup table, so the report says whether this one's rows wait.
    func wait(of object: StreamObject, _ report: StreamEngineReport) -> Wait? {
        guard let wait = wait(of: object) else { return nil }
        let stream: String = object.kind == .sink ? object.hiddenStream : object.name
        return report.operators.contains { $0.stream == stream && $0.kind == "lookup join" && $0.buffered > 0 }
            ? wait : nil
    }

    /// Why a source, or the home's part of a sharded stream, takes no rows now.
    func refusal(ofRowsFor name: String) -> LeibrixError? {
        guard host.lookups.backlog.rows > StreamHostLimits.lookupBacklogRowsMax else { return nil }
        for object in host.objects {
            guard let wait = wait(of: object), wait.rows > StreamHostLimits.lookupBacklogRowsMax,
                host.rights.upstream(of: object.name).contains(name)
            else { continue }
            return LeibrixError(
                .streamRejected, "too many rows of \"\(object.name)\" wait for a lookup table or dataset",
                hint: "leibrix.streams or leibrix.sinks shows why. Cure that, or drop it with the rows that wait.")
        }
        return nil
    }

    private func wait(of object: StreamObject) -> Wait? {
        let waits: [Wait] =
            object.asked.compactMap { wait(at: $0, nil) }
            + object.lookups.compactMap { wait(at: $0.source(of: object.name), $0) }
        return waits.max { $0.rows < $1.rows }
    }

    /// `input` is nil for a lookup table.
    private func wait(at name: String, _ input: LookupInput?) -> Wait? {
        guard let lookup = host.lookups.lookup(named: name), let rows = lookup.backlog?.rows, rows > 0 else {
            return nil
        }
        let title: String = input.map { "\($0.table == nil ? "dataset" : "table") \"\($0.name)\"" } ?? "a lookup table"
        guard let error = lookup.failure.withLock({ $0 }), !Self.outages.contains(error.code) else {
            return Wait(rows: rows, isStopped: false, reason: "rows wait for \(title), which is out of reach")
        }
        if let input, input.table == nil, error.code == .undefinedRelation,
            host.configuration.hasDataset(DatasetName(schema: input.schema, name: input.name))
        {
            return Wait(rows: rows, isStopped: false, reason: "rows wait for \(title), which is not ready yet")
        }
        let cure: String =
            switch error.code {
            case _ where input == nil: error.hint ?? "Correct what it reads."
            case .outOfReach: "Raise dataset_memory, so that all its epochs are in memory."
            case .undefinedRelation: "Create it again, with the columns that the query reads."
            case .permissionDenied: "Grant the privilege again."
            case _ where error.sqlState.hasPrefix("53"): "Raise the setting memory."
            default: "Give it back the columns that the query reads, with values that fit their types."
            }
        return Wait(rows: rows, isStopped: true, reason: "rows wait for \(title): \(error.message). \(cure)")
    }
}
