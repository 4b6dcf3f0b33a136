// What one system answered to a list of tiles, and how long each took, with the rows fetched as text.
internal import Base
internal import DuckDBKit
internal import PostgresClient
internal import SampleDashboards

typealias Tile = SampleDashboard.Tile

struct TileRun {
    let system: String
    var milliseconds: [Double] = []
    var answers: [[[String?]]] = []

    static func measure(_ system: String, _ tiles: [Tile], _ answer: (String) throws -> [[String?]]) rethrows -> TileRun
    {
        var run = TileRun(system: system)
        for tile in tiles {
            let (seconds, rows) = try Timing.seconds { try answer(tile.sql) }
            run.milliseconds.append(seconds * 1_000)
            run.answers.append(rows)
        }
        return run
    }

    static func leibrix(_ tiles: [Tile], _ wire: PostgresConnection) throws -> TileRun {
        try measure("Leibrix", tiles) { try wire.query($0)[0].textRows }
    }

    static func duckDB(_ tiles: [Tile], _ connection: Connection) throws -> TileRun {
        try measure(DuckDBPeer.name, tiles) { try TPCHBench.rows(connection, $0) }
    }

    subscript(tiles: Range<Int>) -> TileRun {
        TileRun(system: system, milliseconds: Array(milliseconds[tiles]), answers: Array(answers[tiles]))
    }

    /// The time of each page load, whose tiles run one after another.
    func pageMilliseconds(tilesPerPage: Int) -> [Double] {
        stride(from: 0, to: milliseconds.count, by: tilesPerPage).map {
            milliseconds[$0..<$0 + tilesPerPage].reduce(0, +)
        }
    }

    /// Throws unless each answer equals the reference's.
    func check(_ tiles: [Tile], against reference: TileRun) throws {
        guard answers.count == tiles.count, reference.answers.count == tiles.count else {
            throw LeibrixError(.internal, "\(system) has \(answers.count) answers for \(tiles.count) tiles")
        }
        for (index, tile) in tiles.enumerated() {
            do {
                try TPCHBench.expectEqual(index, answers[index], reference.answers[index])
            } catch let error as LeibrixError {
                throw LeibrixError(
                    .internal, "\(system) and \(reference.system) answer the tile \(tile.name) differently",
                    detail: "\(error.message), in \(tile.sql)")
            }
        }
    }

    /// One figure for each peer, the fastest first.
    func figures(_ name: String, beside peers: [TileRun], atMost: Double? = nil, _ measure: (TileRun) -> Double)
        -> [BenchFigure]
    {
        peers.sorted { measure($0) < measure($1) }.map {
            BenchFigure(name, unit: "ms", ours: measure(self), peer: measure($0), peerName: $0.system, atMost: atMost)
        }
    }

    /// The median of each kind of tile, beside the fastest peer's.
    func tileFigures(_ tiles: [Tile], tilesPerPage: Int, beside peers: [TileRun]) -> [BenchFigure] {
        tiles.prefix(tilesPerPage).flatMap { tile in
            func median(_ run: TileRun) -> Double {
                Timing.quantile(zip(tiles, run.milliseconds).filter { $0.0.name == tile.name }.map(\.1), 0.5)
            }
            let fastest = peers.sorted { median($0) < median($1) }.prefix(1)
            return figures("\(tile.name), median", beside: Array(fastest), median)
        }
    }
}
