internal import Base
internal import DuckDBKit
internal import PostgresClient
internal import SampleDashboards

/// The wide page, in a tenant that also has a table and therefore a home. One connection loads the pages.
struct ScaledDashboard: ScaledWork {
    private(set) var name: String = "replicas"
    /// A gateway keeps a dataset's statements at one replica until that is busy.
    private(set) var isDivided: Bool = false
    private var placement: String = "replicas = \(BenchCluster.workerCount)"
    private let context: BenchContext
    private let sample: EventSample
    private let tiles: [Tile]
    private let learning: Range<Int>
    private let measured: Range<Int>
    private let duckDB: TileRun

    init(_ context: BenchContext) throws {
        let rows = Int(20e6 * context.scale)
        let native = try TPCHData.database(context).connect()
        self.context = context
        sample = EventSample(folder: "\(context.cache)/events-\(rows)", rows: rows)
        try sample.write(native)
        try DuckDBPeer.compress(native) { [sample] in try sample.attach(to: native, as: "TABLE") }
        let counts = context.isSmall ? (1, 1) : (EventPage.learningLoads, 20 * context.rounds)
        let loads = EventPage.loads(.wide, of: sample, count: counts.0 + counts.1)
        tiles = loads.flatMap { $0.tiles() }
        learning = 0..<tiles.count / loads.count * counts.0
        measured = learning.upperBound..<tiles.count
        context.progress("the answers of \(counts.1) pages over \(rows) events: DuckDB")
        duckDB = try TileRun.duckDB(Array(tiles[measured]), native)
    }

    var spreadByDate: ScaledDashboard {
        var work = self
        (work.name, work.placement) = ("by date", "spread = 'round-robin', replicas = 1")
        work.isDivided = true
        return work
    }

    func prepare(_ wire: PostgresConnection, isCluster: Bool) throws {
        let everywhere = "replicas = \(BenchCluster.workerCount)"
        let statements = isCluster ? sample.statements(events: placement, items: everywhere) : sample.statements
        for sql in statements + ["CREATE TABLE notes (note text)"] { _ = try wire.query(sql) }
        // A standby's copy, and replicas that are still loading, would count as work.
        if isCluster { try BenchCluster.waitUntilSettled(wire) }
        _ = try TileRun.leibrix(Array(tiles[learning]), wire)
        try context.waitForDerivedData(wire)
    }

    func perform(_ wire: PostgresConnection, isCluster: Bool) throws {
        let asked = Array(tiles[measured])
        try TileRun.leibrix(asked, wire).check(asked, against: duckDB)
    }
}
