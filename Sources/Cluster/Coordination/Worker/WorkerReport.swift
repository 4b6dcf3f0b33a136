public import Base

/// What a worker says of itself, under its lease.
public struct WorkerReport: Sendable, Hashable {
    public var name: String
    /// Where gateways reach it by PostgreSQL's protocol.
    public var address: String
    public var capacityBytes: Int64
    public var usedBytes: Int64
    public var isDraining: Bool
    public var version: String
    /// The READY set of each dataset that it serves, by `tenant/dataset`: the set's token.
    public var serving: [String: Int64]
    /// Where other processes of the cluster reach it for anything else.
    public var link: String?
    /// Tenants whose tables and streams it serves.
    public var homes: Set<String> = []
    /// By tenant, the newest whole copy of tables and streams on its disk, served or not.
    public var copies: [String: String] = [:]
    /// The parts of which it has a whole copy.
    public var parts: [HomeID: PartStatus] = [:]
    /// All its whole copies, of tenants and of parts.
    public var marks: [HomeID: [CopyMark]] = [:]
    /// Tenants whose process here was ended because it hung: their standbys are to take over.
    public var stalled: Set<String> = []
    /// Workers of one zone may fail together.
    public var zone: String?
    /// It got SIGTERM. Unlike a drained one it is expected back, and gives up only its periods.
    public var isStopping = false
    /// Of each dataset that is spread by date, the periods in its memory.
    public var periods: [String: Set<Int64>] = [:]
    /// Which `SessionNumbers` are its own; nil if it has never reached the store to claim any.
    public var sessionBlock: Int?

    public init(
        name: String, address: String, capacityBytes: Int64 = 1, usedBytes: Int64 = 0, isDraining: Bool = false, version: String = "",
        serving: [String: Int64] = [:]
    ) {
        self.name = name
        self.address = address
        self.capacityBytes = capacityBytes
        self.usedBytes = usedBytes
        self.isDraining = isDraining
        self.version = version
        self.serving = serving
    }

    public func serves(_ home: HomeID) -> Bool {
        home.part == nil ? homes.contains(home.tenant) : parts[home]?.isServing ?? false
    }

    public func holds(_ period: Int64, of dataset: String) -> Bool { periods[dataset]?.contains(period) == true }

    /// The id of its newest whole copy.
    public func copy(of home: HomeID) -> String? { home.part == nil ? copies[home.tenant] : parts[home]?.copy }

    /// `HOST:PORT` or `[HOST]:PORT` in its parts.
    public static func endpoint(_ address: String) -> (host: String, port: UInt16)? {
        guard let colon = address.lastIndex(of: ":"), let port = UInt16(address[address.index(after: colon)...]) else { return nil }
        return (String(address[..<colon].filter { $0 != "[" && $0 != "]" }), port)
    }

    /// Major and minor version: what stored formats and the meaning of SQL may change with.
    var release: [Int] { version.split(separator: ".").prefix(2).compactMap { Int($0) } }
    func isOlder(than other: WorkerReport) -> Bool { release.lexicographicallyPrecedes(other.release) }

    /// A rolling upgrade is supported from the previous release only.
    private static let previousRelease: [Int] = [0, 8]

    /// Why the cluster neither uses nor answers this worker; nil if its release is supported.
    package var releaseRefusal: LeibrixError? {
        guard !release.isEmpty, release.lexicographicallyPrecedes(Self.previousRelease) else { return nil }
        let previous: String = Self.previousRelease.map { String($0) }.joined(separator: ".")
        return LeibrixError(
            .notSupported, "worker \(name) runs \(version), and a rolling upgrade starts from \(previous)",
            hint: "Upgrade all nodes to \(previous) first. Or stop them all, install this release, and start them.")
    }

    public var json: JSON {
        [
            "name": .string(name), "address": .string(address), "capacity_bytes": .integer(capacityBytes), "used_bytes": .integer(usedBytes),
            "draining": .bool(isDraining), "version": .string(version), "link": .optional(link), "homes": .array(homes.sorted().map { .string($0) }),
            "copies": .object(copies.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) }),
            "parts": PartStatus.json(parts), "periods": periodsJSON,
            // Without "versions", nodes of 0.8 take the worker for one of 0.7.
            "versions": true,
            "marks": CopyMark.json(marks), "stalled": .array(stalled.sorted().map { .string($0) }),
            "zone": .optional(zone), "stopping": .bool(isStopping),
            "session_block": .optional(sessionBlock.map { Int64($0) }),
            "serving": .object(serving.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .integer($0.value)) }),
        ]
    }

    private var periodsJSON: JSON {
        .object(periods.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string(PeriodList.text($0.value))) })
    }

    public init?(json: JSON) {
        guard let name = json["name"]?.string, let address = json["address"]?.string, case .object(let serving)? = json["serving"] else { return nil }
        self.init(
            name: name, address: address, capacityBytes: json["capacity_bytes"]?.integer ?? 1, usedBytes: json["used_bytes"]?.integer ?? 0,
            isDraining: json["draining"]?.bool ?? false, version: json["version"]?.string ?? "",
            serving: Dictionary(serving.compactMap { member in member.value.integer.map { (member.name, $0) } }) { $1 })
        link = json["link"]?.string
        homes = Set(json["homes"]?.array?.compactMap(\.string) ?? [])
        for member in json["copies"]?.members ?? [] { copies[member.name] = member.value.string }
        parts = PartStatus.all(in: json["parts"])
        marks = CopyMark.all(in: json["marks"])
        stalled = Set(json["stalled"]?.array?.compactMap(\.string) ?? [])
        zone = json["zone"]?.string
        sessionBlock = json["session_block"]?.integer.map { Int($0) }
        isStopping = json["stopping"]?.bool ?? false
        for member in json["periods"]?.members ?? [] {
            periods[member.name] = PeriodList.periods(member.value.string ?? "")
        }
    }

    /// Reads the value of a worker's key.
    package init?(text: String) { self.init(json: (try? JSON.parse(text)) ?? .null) }
}
