// Which workers have a unit's copies. A unit is what must be together for one worker to answer alone: a tenant's datasets.
//
// A strategy says where copies should be; `MasterMachine` says who is asked to hold them now. Old copies stay until the new ones
// serve, so that moving never takes the last one away.

public struct PlacementUnit: Sendable, Hashable {
    public var name: String
    /// Copies wanted; fewer where there are fewer workers.
    public var copies: Int
    public var bytes: Int64

    public init(_ name: String, copies: Int, bytes: Int64 = 0) {
        self.name = name
        self.copies = copies
        self.bytes = bytes
    }
}

/// A worker that may be given copies.
public struct PlacementCandidate: Sendable, Hashable {
    public var name: String
    public var capacityBytes: Int64
    public var zone: String?

    public init(_ name: String, capacityBytes: Int64 = 1, zone: String? = nil) {
        self.name = name
        self.capacityBytes = capacityBytes
        self.zone = zone
    }

    init(_ worker: WorkerReport) { self.init(worker.name, capacityBytes: worker.capacityBytes, zone: worker.zone) }
}

public protocol PlacementStrategy: Sendable {
    /// The workers of each unit. `current` is where they are: what can stay, should.
    func place(_ units: [PlacementUnit], on workers: [PlacementCandidate], current: [String: [String]]) -> [String: [String]]
}

public enum PlacementStrategies {
    public static let names = ["round-robin", "hash", "capacity"]

    /// nil for a name that is none of `names`.
    public static func named(_ name: String) -> (any PlacementStrategy)? {
        switch name {
        case "round-robin": LeastLoaded(byCapacity: false)
        case "hash": ConsistentHash()
        case "capacity": LeastLoaded(byCapacity: true)
        default: nil
        }
    }
}

/// Each unit goes to those with the highest hash of both names (Thaler and Ravishankar's rendezvous, 1998): a worker that comes or goes
/// moves its own share and nothing else, whatever was before.
public struct ConsistentHash: PlacementStrategy {
    public init() {}

    public func place(_ units: [PlacementUnit], on workers: [PlacementCandidate], current: [String: [String]]) -> [String: [String]] {
        var placed: [String: [String]] = [:]
        let zones = Zones(workers)
        for unit in units {
            let ranked = workers.map { (Self.weight(unit.name, $0.name), $0.name) }.sorted { $0 > $1 }
            placed[unit.name] = Array(zones.interleaved(ranked.map(\.1)).prefix(unit.copies))
        }
        return placed
    }

    static func weight(_ unit: String, _ worker: String) -> UInt64 {
        // FNV-1a, then mixed: the names differ in few bits.
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in unit.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        hash = (hash ^ 0xFF) &* 0x100_0000_01B3
        for byte in worker.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        hash = (hash ^ (hash >> 30)) &* 0xBF58_476D_1CE4_E5B9
        hash = (hash ^ (hash >> 27)) &* 0x94D0_49BB_1331_11EB
        return hash ^ (hash >> 31)
    }
}

/// The shards of a family: evenly over as many workers as they have copies, which the family's name chooses.
struct EvenShards: PlacementStrategy {
    let family: String

    func place(_ units: [PlacementUnit], on workers: [PlacementCandidate], current: [String: [String]]) -> [String: [String]] {
        let chosen = ConsistentHash().place([PlacementUnit(family, copies: units.reduce(0) { $0 + $1.copies })], on: workers, current: [:])[family] ?? []
        let equals = workers.filter { chosen.contains($0.name) }.map { PlacementCandidate($0.name, zone: $0.zone) }
        return LeastLoaded(byCapacity: false).place(units, on: equals, current: current)
    }
}

/// New copies go to whoever has the least, counted in copies or as a share of capacity. What is placed stays, but for as many moves as an
/// even spread needs.
public struct LeastLoaded: PlacementStrategy {
    let byCapacity: Bool

    public init(byCapacity: Bool) { self.byCapacity = byCapacity }

    public func place(_ units: [PlacementUnit], on workers: [PlacementCandidate], current: [String: [String]]) -> [String: [String]] {
        let known = Dictionary(workers.map { ($0.name, $0) }) { first, _ in first }
        let zones = Zones(workers)
        var load = known.mapValues { _ in 0.0 }
        var placed: [String: [String]] = [:]
        for unit in units {
            placed[unit.name] = zones.keeping(
                (current[unit.name] ?? []).filter { known[$0] != nil }, copies: unit.copies)
            for worker in placed[unit.name] ?? [] { load[worker]? += cost(unit, known[worker]) }
        }
        for unit in units {
            while let here = placed[unit.name], here.count < min(unit.copies, workers.count) {
                guard let next = Self.least(load, except: here, zones) else { break }
                placed[unit.name]?.append(next)
                load[next]? += cost(unit, known[next])
            }
        }
        balance(units, known, &placed, &load)
        return placed
    }

    private func cost(_ unit: PlacementUnit, _ worker: PlacementCandidate?) -> Double {
        byCapacity ? Double(unit.bytes + 1) / Double(max(worker?.capacityBytes ?? 1, 1)) : 1
    }

    private static func least(_ load: [String: Double], except here: [String], _ zones: Zones) -> String? {
        let ranks = load.filter { !here.contains($0.key) }.map {
            (zones.neighbours(of: $0.key, among: here), $0.value, $0.key)
        }
        return ranks.min(by: <)?.2
    }

    /// Moves one copy at a time from the fullest to the emptiest, as long as that brings the two nearer to each other.
    private func balance(_ units: [PlacementUnit], _ known: [String: PlacementCandidate], _ placed: inout [String: [String]], _ load: inout [String: Double]) {
        let zones = Zones(Array(known.values))
        for _ in 0..<units.count * 2 {
            guard let full = load.max(by: { ($0.value, $0.key) < ($1.value, $1.key) }), let empty = load.min(by: { ($0.value, $0.key) < ($1.value, $1.key) })
            else { return }
            let gap = full.value - empty.value
            let movable = units.filter { unit in
                let here = placed[unit.name] ?? []
                guard zones.allowsMove(from: full.key, to: empty.key, among: here) else { return false }
                return here.contains(full.key) && !here.contains(empty.key) && cost(unit, known[full.key]) + cost(unit, known[empty.key]) <= gap
            }
            guard let unit = movable.max(by: { ($0.bytes, $1.name) < ($1.bytes, $0.name) }), let at = placed[unit.name]?.firstIndex(of: full.key) else { return }
            placed[unit.name]?[at] = empty.key
            load[full.key]? -= cost(unit, known[full.key])
            load[empty.key]? += cost(unit, known[empty.key])
        }
    }
}
