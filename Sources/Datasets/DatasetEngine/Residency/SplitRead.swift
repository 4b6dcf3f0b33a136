internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

/// In a loader: a partial dataset as the union of its resident epochs and the source's rows of the other periods. Each
/// row is in exactly one of them, as long as the source is read at the epochs' snapshot.
struct SplitRead {
    /// Each scan of the source skips files by one range of time.
    private static let sourceScansMax: Int = 4

    let resident: RelationSnapshot
    private let keys: EpochKeys
    private var missing: [TimeRange] = []

    /// What the engine tells the loader of a dataset's READY epochs.
    static func message(_ epochs: [EpochRecord]) -> JSON {
        let sorted = epochs.sorted { $0.epochID < $1.epochID }
        let ranges = sorted.compactMap { $0.eviction == nil ? nil : $0.range }
        let starts = Set(ranges.map(\.startMS))
        return [
            "missing": .array(ranges.map { .array([.integer($0.startMS), .integer($0.endMS)]) }),
            "segments": .array(sorted.filter { !starts.containsStart(of: $0.range) }.flatMap(\.segments).map(\.json)),
        ]
    }

    /// Throws if a segment has been deleted since the message was made.
    init(_ message: JSON, of record: DatasetRecord, dataDirectory: String) throws(LeibrixError) {
        guard let files = message["segments"]?.all({ SegmentRecord(json: $0) }),
            let ranges = message["missing"]?.all({ $0.all(\.integer) }), ranges.allSatisfy({ $0.count == 2 })
        else { throw LoaderService.unknown(message) }
        let columns = record.columns.map { RelationColumn($0.name, $0.type) }
        var groups: [RowGroup] = []
        for file in files { groups += try SegmentFile.map(dataDirectory + "/" + file.path).rowGroups(for: columns) }
        resident = try RelationSnapshot(columns: columns, rowGroups: groups)
        keys = try EpochKeys(spec: record.spec, filter: record.spec.filter, columns: record.columns)
        for range in ranges.sorted(by: { $0[0] < $1[0] }) {
            let start = missing.last.map { $0.endMS >= range[0] } == true ? missing.removeLast().startMS : range[0]
            missing.append(TimeRange(startMS: start, endMS: range[1]))
        }
    }

    /// `relation` names `resident`, and `source` is the query of all rows.
    func query(resident relation: String, source: String) -> String {
        let step = max((missing.count + Self.sourceScansMax - 1) / Self.sourceScansMax, 1)
        let scans = stride(from: 0, to: missing.count, by: step).map { first in
            let ranges = missing[first...].prefix(step)
            let span = keys.predicate(from: ranges.first?.startMS, to: ranges.last?.endMS)
            let each = ranges.map { keys.predicate(from: $0.startMS, to: $0.endMS) }.joined(separator: " OR ")
            return "SELECT * FROM (\(source)) WHERE \(span) AND (\(each))"
        }
        return (["SELECT * FROM \(relation)"] + scans).joined(separator: " UNION ALL ")
    }
}

extension DatasetRecord {
    /// The mark of the READY epochs as the source gave it.
    var polledMark: String? { sourceMark.map { LoadMark($0).source } }
}
