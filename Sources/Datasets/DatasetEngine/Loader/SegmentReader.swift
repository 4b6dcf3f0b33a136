internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

/// Reads the segments of earlier loads, in a loader. No file stays mapped after a call.
final class SegmentReader: Sendable {
    /// The FROM item of the rows in `withRows`.
    static let relation: String = "served.public.rows"

    private struct Instance {
        let threads: Int
        let connection: Connection
        let relations: RelationCatalog
    }

    private let dataDirectory: String
    /// Kept, since opening one costs more than a small append. It reads no source.
    private let instance: Lock<Instance?> = Lock(nil)
    /// A segment never changes, and its record has its checksum.
    private let known: Lock<(segments: [SegmentRecord: SegmentStatistics], columns: Int)> = Lock(([:], 0))

    init(dataDirectory: String) { self.dataDirectory = dataDirectory }

    func paths(of segments: [SegmentRecord]) -> [String] { segments.map { dataDirectory + "/" + $0.path } }

    func statistics(of segment: SegmentRecord) throws(LeibrixError) -> SegmentStatistics {
        if let statistics = known.withLock({ $0.segments[segment] }) { return statistics }
        let statistics: SegmentStatistics = SegmentStatistics(try SegmentFile.map(dataDirectory + "/" + segment.path))
        known.withLock { known in
            if known.columns > DatasetLimits.segmentColumnsMax { known = ([:], 0) }
            known.segments[segment] = statistics
            known.columns += statistics.names.count
        }
        return statistics
    }

    /// Runs `body` with a connection in which `relation` has the files' rows. Scans verify their checksums.
    func withRows<T>(
        of paths: [String], columns: [ColumnDefinition], threads: Int, _ body: (Connection) throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        let shape: [RelationColumn] = columns.map { RelationColumn($0.name, $0.type) }
        var groups: [RowGroup] = []
        for path in paths { groups += try SegmentFile.map(path).rowGroups(for: shape) }
        let instance: Instance = try open(threads: threads)
        try instance.relations.publish([
            .put(schema: "public", name: "rows", RelationSnapshot(columns: shape, rowGroups: groups))
        ])
        defer { _ = try? instance.relations.publish([.drop(schema: "public", name: "rows")]) }
        return try body(instance.connection)
    }

    private func open(threads: Int) throws(LeibrixError) -> Instance {
        let earlier: Instance? = instance.withLock { $0 }
        if let earlier, earlier.threads == threads { return earlier }
        let configuration = DatabaseConfiguration(threads: threads, settings: ["preserve_insertion_order": "false"])
        let connection: Connection = try Database(configuration).connect()
        try connection.execute("SET TimeZone = 'UTC'")
        let relations: RelationCatalog = try RelationCatalog(attachingTo: connection, name: "served")
        let made: Instance = Instance(threads: threads, connection: connection, relations: relations)
        withExtendedLifetime(earlier) { instance.withLock { $0 = made } }
        return made
    }
}
