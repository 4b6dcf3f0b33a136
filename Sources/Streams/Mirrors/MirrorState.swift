internal import Base
internal import Catalog
internal import Columnar

/// What is stored about a mirror besides its source's description.
struct MirrorState: Sendable, Equatable {
    /// The WHERE clause.
    var filter: String?
    /// Why the mirror has left the log, and waits for a snapshot.
    var staleReason: String?
    /// Whether it was stopped by its source's description, and restarts when that fits again.
    var awaitsSource = false
    /// What an owner has to do at the source for that.
    var ownerAction: String?
    /// Why it may differ from its source, until a verification has shown otherwise.
    var doubt: String?
    /// Whether a verification has begun since the doubt last arose.
    var isDoubtInCheck = false
    /// Partitions whose rows from before they were attached are yet to be loaded.
    var newPartitions: [String] = []
    var settings = MirrorSettings()
    /// How often a scheduled verification has found a difference, and had it repaired.
    var repairCount: Int64 = 0
    /// When the last snapshot or verification ended.
    var provenMicros: Int64 = 0
    var verification: Verification?

    var unverifiedReason: String? { doubt ?? (newPartitions.isEmpty ? nil : "its table has a new partition") }

    mutating func raiseDoubt(_ reason: String) { (doubt, isDoubtInCheck) = (doubt ?? reason, false) }
}

/// What a mirror's options have set. The defaults are those of a mirror that an earlier release has stored.
struct MirrorSettings: Sendable, Equatable {
    /// nil: it is verified on request only.
    var verifyIntervalMS: Int64?
    /// Whether a scheduled verification repairs what it finds.
    var repairsDifferences = false
    var slot = SlotOptions()
}

extension MirrorState {
    var coded: JSON {
        [
            "filter": .optional(filter), "stale": .optional(staleReason), "doubt": .optional(doubt),
            "doubt_in_check": .bool(isDoubtInCheck), "verify_interval_ms": .optional(settings.verifyIntervalMS),
            "verify_repair": .bool(settings.repairsDifferences), "repairs": .integer(repairCount),
            "publication": .optional(settings.slot.publication), "owner_action": .optional(ownerAction),
            "failover": settings.slot.followsFailover.map(JSON.bool) ?? .null,
            "new_partitions": JSON(names: newPartitions),
            "proven_micros": .integer(provenMicros), "verified_micros": .optional(verification?.micros),
            "verified": .optional(verification?.result.rawValue),
            "different_ranges": .optional(verification?.differentRanges), "awaits_source": .bool(awaitsSource),
        ]
    }

    init(coded json: JSON) {
        (filter, staleReason, doubt) = (json["filter"]?.string, json["stale"]?.string, json["doubt"]?.string)
        awaitsSource = json["awaits_source"]?.bool ?? false
        isDoubtInCheck = json["doubt_in_check"]?.bool ?? false
        (provenMicros, repairCount) = (json["proven_micros"]?.integer ?? 0, json["repairs"]?.integer ?? 0)
        settings.verifyIntervalMS = json["verify_interval_ms"]?.integer
        settings.repairsDifferences = json["verify_repair"]?.bool ?? false
        (settings.slot.publication, ownerAction) = (json["publication"]?.string, json["owner_action"]?.string)
        settings.slot.followsFailover = json["failover"]?.bool
        newPartitions = json["new_partitions"]?.names ?? []
        guard let result = json["verified"]?.string.flatMap(Verification.Result.init(rawValue:)) else { return }
        verification = Verification(
            result: result, micros: json["verified_micros"]?.integer ?? 0,
            differentRanges: json["different_ranges"]?.integer ?? 0)
    }
}

struct Verification: Sendable, Equatable {
    enum Result: String { case equal, different, repaired }

    var result: Result
    var micros: Int64
    var differentRanges: Int64
}
