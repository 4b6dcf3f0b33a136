// The state of a Delta table at one version: its newest complete checkpoint, then the commits after it.
//
//   N.checkpoint.parquet                      the actions of all versions up to N
//   N.checkpoint.PART.PARTS.parquet           the same in PARTS files
//   N.checkpoint.UUID.parquet | .json         the same, or part of it, with the rest in _sidecars/ (checkpoints of version 2)
//   N.json                                    the actions of version N
package import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// A table's folder _delta_log.
package struct DeltaLog {
    private struct Checkpoint {
        var version: Int64
        var partCount: Int?
        var files: [String] = []
    }

    package let folder: String
    private let files: any LakeFiles

    package init(table: String, _ files: any LakeFiles) { (folder, self.files) = (table + "/_delta_log", files) }

    package func path(of version: Int64) -> String { "\(folder)/\(padded(Int(version), 20)).json" }

    /// nil where the log has no such commit.
    package func actions(of version: Int64) throws(LeibrixError) -> [JSON]? { try lines(path(of: version)) }

    package func requiredActions(of version: Int64) throws(LeibrixError) -> [JSON] {
        guard let actions = try actions(of: version) else { throw files.missing(path(of: version)) }
        return actions
    }

    /// Throws `limitExceeded` for a checkpoint with more than `actionsMax` actions.
    package func state(at version: Int64, keeping kinds: Set<DeltaState.Kind>, actionsMax: Int? = nil)
        throws(LeibrixError) -> DeltaState
    {
        var state = try checkpointState(atMost: version, keeping: kinds, actionsMax: actionsMax)
        try advance(&state, to: version)
        return state
    }

    package func advance(_ state: inout DeltaState, to version: Int64) throws(LeibrixError) {
        while state.version < version { state.advance(by: try requiredActions(of: state.version + 1)) }
    }

    /// The state of the newest complete checkpoint; an empty one where there is none.
    package func checkpointState(atMost version: Int64, keeping kinds: Set<DeltaState.Kind>, actionsMax: Int? = nil)
        throws(LeibrixError) -> DeltaState
    {
        var state = DeltaState(keeping: kinds)
        guard let checkpoint = try newestCheckpoint(atMost: version) else { return state }
        (state.version, state.checkpointVersion) = (checkpoint.version, checkpoint.version)
        let names = Set(kinds.map(\.rawValue))
        let actions: [JSON]
        if checkpoint.files[0].hasSuffix(".json") {
            guard let found = try lines(checkpoint.files[0]) else { throw files.missing(checkpoint.files[0]) }
            actions = found
        } else {
            actions = try rows(checkpoint.files, names.union(["sidecar"]), actionsMax)
        }
        state.apply(actions)
        // Sidecars hold only the actions on files.
        let sidecars = actions.compactMap { $0["sidecar"]?["path"]?.string }.map(PercentEncoding.lenientlyDecoded)
        if !sidecars.isEmpty, !kinds.isDisjoint(with: [.add, .remove]) {
            let paths = sidecars.map { $0.contains("/") ? $0 : "\(folder)/_sidecars/\($0)" }
            state.apply(try rows(paths, names, actionsMax))
        }
        return state
    }

    private func newestCheckpoint(atMost version: Int64) throws(LeibrixError) -> Checkpoint? {
        var found: [String: Checkpoint] = [:]
        for name in try files.names(in: folder, containing: ".checkpoint.").sorted() {
            let parts = name.split(separator: ".")
            guard parts.count >= 3, parts[1] == "checkpoint", name.hasSuffix(".parquet") || name.hasSuffix(".json"),
                let number = Int64(parts[0]), number >= 0, number <= min(version, .max - 1)
            else { continue }
            // The files of one checkpoint differ only in their part's number.
            let (key, count) = parts.count == 5 ? ("\(number) \(parts[3])", Int(parts[3])) : (name, 1)
            found[key, default: Checkpoint(version: number, partCount: count)].files.append("\(folder)/\(name)")
        }
        return found.values.filter { $0.files.count == $0.partCount }
            .max { ($0.version, $1.files[0]) < ($1.version, $0.files[0]) }
    }

    private func lines(_ path: String) throws(LeibrixError) -> [JSON]? {
        try files.read(path)?.split(separator: UInt8(ascii: "\n")).map { (line) throws(LeibrixError) in
            try JSON.parse(utf8: Array(line))
        }
    }

    /// The actions of these kinds in Parquet files.
    private func rows(_ paths: [String], _ kinds: Set<String>, _ actionsMax: Int?) throws(LeibrixError) -> [JSON] {
        let relation = "read_parquet(\(try files.scanList(paths)), union_by_name = true, hive_partitioning = false)"
        if let actionsMax, let count = try files.objects("SELECT count(*) AS n FROM \(relation)").first?["n"]?.integer,
            count > actionsMax
        {
            throw LeibrixError(
                .limitExceeded, "its checkpoint has over \(actionsMax) actions",
                hint: "Maintain it with your lake's tools.")
        }
        var actions: [JSON] = []
        for column in try files.connection().prepare("FROM \(relation)").columns ?? [] where kinds.contains(column.name)
        {
            let name = sqlIdentifier(column.name)
            actions += try files.objects("SELECT \(name) FROM \(relation) WHERE \(name) IS NOT NULL")
        }
        return actions
    }
}
