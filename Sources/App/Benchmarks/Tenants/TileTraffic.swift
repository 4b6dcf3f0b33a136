// Tiles of the wide page that arrive at random, whether or not earlier ones have been answered. Each is timed from when
// it was due, so a stall counts against all tiles that it delays.
internal import Base
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

/// Each connection is used by one thread at a time, which takes it out of `state`.
final class TileTraffic: @unchecked Sendable {
    private struct Arrival {
        let seconds: Double
        let tenant: Int
        /// The active tenants are this one and those after it.
        let firstActive: Int
        let sql: String
    }

    private struct Client: @unchecked Sendable { let connection: PostgresConnection }

    private struct State {
        var idle: [Int: [Client]] = [:]
        /// When each tenant's first tile since it became active was answered.
        var resumedNanos: [Int: UInt64] = [:]
        var next: Int = 0
        var milliseconds: [Double] = []
        var failure: (any Error)?
    }

    private static let tilesPerSecond: Double = 30
    private static let clients: Int = 32
    private static let pages: Int = 500

    private let fleet: TenantFleet
    private let active: Int
    private let tiles: [String]
    /// The sums of the active tenants' popularities.
    private let popularity: [Double]
    private let state = Lock(State())
    private var random = SeededGenerator(seed: 1)
    private var elapsedSeconds: Double = 0

    /// If fewer than all tenants are `active`, one of them is replaced each second.
    init(_ fleet: TenantFleet, _ sample: EventSample, active: Int, skew: Double) {
        (self.fleet, self.active) = (fleet, active)
        tiles = EventPage.loads(.wide, of: sample, count: Self.pages).flatMap { $0.tiles().map(\.sql) }
        popularity = (1...active).reduce(into: []) { $0.append(($0.last ?? 0) + pow(Double($1), -skew)) }
    }

    /// Returns the milliseconds of each tile that was not due during its tenant's first.
    func run(seconds: Double) throws -> [Double] {
        let (arrivals, begun): ([Arrival], UInt64) = (arrivals(seconds: seconds), Clock.system.monotonicNanos())
        state.withLock { ($0.next, $0.milliseconds) = (0, []) }
        let group = DispatchGroup()
        for _ in 0..<Self.clients {
            group.enter()
            Thread.detachNewThread { [self] in
                defer { group.leave() }
                do { try serve(arrivals, begun: begun) } catch { state.withLock { $0.failure = error } }
            }
        }
        group.wait()
        if let error = state.withLock({ $0.failure }) { throw error }
        return state.withLock { $0.milliseconds }
    }

    func close() {
        state.withLock { for client in exchange(&$0.idle, with: [:]).values.joined() { client.connection.close() } }
    }

    private func arrivals(seconds: Double) -> [Arrival] {
        var (arrivals, time): ([Arrival], Double) = ([], 0)
        while time < seconds {
            let first: Int = active < fleet.count ? Int(elapsedSeconds + time) : 0
            let draw: Double = .random(in: 0..<(popularity.last ?? 1), using: &random)
            let rank: Int = popularity.firstIndex { draw < $0 } ?? 0
            let sql: String = tiles[Int.random(in: tiles.indices, using: &random)]
            arrivals.append(Arrival(seconds: time, tenant: (first + rank) % fleet.count, firstActive: first, sql: sql))
            time -= log(1 - Double.random(in: 0..<1, using: &random)) / Self.tilesPerSecond
        }
        elapsedSeconds += seconds
        return arrivals
    }

    private func serve(_ arrivals: [Arrival], begun: UInt64) throws {
        while true {
            let index: Int = state.withLock { state in
                state.next += 1
                return state.next - 1
            }
            guard index < arrivals.count else { return }
            let arrival: Arrival = arrivals[index]
            let due: UInt64 = begun + UInt64(arrival.seconds * 1e9)
            Pause.microseconds(Int(due - min(due, Clock.system.monotonicNanos())) / 1_000)
            let client: Client = try takeClient(for: arrival) ?? Client(connection: fleet.connect(arrival.tenant))
            _ = try client.connection.query(arrival.sql)
            let now: UInt64 = Clock.system.monotonicNanos()
            state.withLock { state in
                state.idle[arrival.tenant, default: []].append(client)
                let resumed: UInt64 = state.resumedNanos[arrival.tenant] ?? now
                state.resumedNanos[arrival.tenant] = resumed
                if due >= resumed { state.milliseconds.append(Double(now - due) / 1e6) }
            }
        }
    }

    /// Also closes the connections of tenants that are no longer active.
    private func takeClient(for arrival: Arrival) -> Client? {
        let (count, active): (Int, Int) = (fleet.count, active)
        return state.withLock { state in
            for tenant in state.idle.keys where (tenant + count - arrival.firstActive % count) % count >= active {
                for client in state.idle.removeValue(forKey: tenant) ?? [] { client.connection.close() }
                state.resumedNanos[tenant] = nil
            }
            return state.idle[arrival.tenant]?.popLast()
        }
    }
}
