package import Base
internal import Columnar

/// A condition that no row of a dataset may make false. As in a table's CHECK, NULL passes.
public struct DatasetCheck: Sendable, Hashable {
    package static let conditionBytesMax: Int = 16_384

    package var name: String
    package var condition: String

    package init(name: String, condition: String) { (self.name, self.condition) = (name, condition) }

    package var definition: String { "CHECK (\(condition))" }

    /// The option of CREATE DATASET that its checks become: the name and the condition of each in turn.
    package static func option(_ checks: [DatasetCheck]) -> SpecOption {
        SpecOption("checks", .list(checks.flatMap { [.string($0.name), .string($0.condition)] }))
    }
}

/// What a load must meet to be published, and how old the published rows may get.
package struct DatasetQuality: Sendable, Hashable {
    static let optionNames: [String] = ["max_shrink", "fresh_within"]

    package var checks: [DatasetCheck] = []
    /// The percentage of its rows that one load may lose.
    package var maxShrink: Int?
    package var freshWithin: CalendarDuration?
    /// During REFRESH … FORCE: the mark of the READY set whose successor may be of any size.
    package var shrinkAcceptedAfter: String?
    /// The ids of the datasets that the last REFRESH published as one, its own included; empty after a plain one.
    /// Work that nobody has asked for, such as a replica's load, then keeps to their published snapshots.
    package var refreshGroup: [Int64] = []
    /// False where the bounds that its source's files state may be wrong. They are then neither checked nor used.
    var trustsStatistics: Bool = true

    package init() {}

    /// Its options as a definition spells them.
    var options: [(String, String?)] {
        [("max_shrink", maxShrink.map { "\($0)%" }), ("fresh_within", freshWithin?.description)]
    }

    mutating func takeOptions(_ reader: inout OptionReader) throws(LeibrixError) {
        freshWithin = try reader.duration("fresh_within") ?? freshWithin
        guard let option = reader.take("max_shrink") else { return }
        guard case .string(let text) = option.value, text.hasSuffix("%"),
            let percent = Int(text.dropLast().filter { $0 != " " }), (0...99).contains(percent)
        else { throw OptionReader.invalid(option, takes: "a whole percentage from '0%' to '99%'") }
        maxShrink = percent
    }

    /// Null for a dataset that has none of these.
    var json: JSON {
        let all: JSON = [
            "checks": .array(checks.map { ["name": .string($0.name), "condition": .string($0.condition)] }),
            "max_shrink": .optional(maxShrink.map { Int64($0) }), "fresh_within": .optional(freshWithin?.description),
            "shrink_accepted_after": .optional(shrinkAcceptedAfter),
            "refresh_group": .array(refreshGroup.map { .integer($0) }),
        ]
        let members: [JSON.Member] = (all.members ?? []).filter { !$0.value.isNull && $0.value != .array([]) }
        return members.isEmpty ? .null : .object(members)
    }

    init(json: JSON) {
        checks = (json["checks"]?.array ?? []).map {
            DatasetCheck(name: $0["name"]?.string ?? "", condition: $0["condition"]?.string ?? "false")
        }
        maxShrink = json["max_shrink"]?.integer.map { Int($0) }
        freshWithin = json["fresh_within"]?.string.flatMap { CalendarDuration($0) }
        shrinkAcceptedAfter = json["shrink_accepted_after"]?.string
        refreshGroup = (json["refresh_group"]?.array ?? []).compactMap(\.integer)
    }
}

extension DatasetSpec {
    package var trustsStatistics: Bool {
        get { quality.trustsStatistics }
        set { quality.trustsStatistics = newValue }
    }

    /// Of its keys and checks.
    package var constraintNames: [String] { allConstraints.map(\.name) + quality.checks.map(\.name) }

    /// Whether its source's newest rows may stand in for a first load. They have met no check, and may not belong
    /// beside those of the datasets that it is refreshed with.
    package var servesUnloadedRows: Bool { fallback && quality.checks.isEmpty && quality.refreshGroup.isEmpty }

    /// Throws for a name that is taken, and beyond the limits.
    package mutating func add(_ check: DatasetCheck) throws(LeibrixError) {
        try ObjectName.check(check.name, kind: "constraint")
        try requireFree(constraintName: check.name)
        guard quality.checks.count < DatasetConstraint.perDatasetMax,
            check.condition.utf8.count <= DatasetCheck.conditionBytesMax
        else {
            throw LeibrixError(
                .limitExceeded,
                "a dataset has at most \(DatasetConstraint.perDatasetMax) checks, "
                    + "each of at most \(DatasetCheck.conditionBytesMax) bytes",
                hint: "Drop one, or shorten the condition.")
        }
        quality.checks.append(check)
    }

    mutating func takeChecks(_ reader: inout OptionReader) throws(LeibrixError) {
        guard let option = reader.take("checks") else { return }
        let texts: [String] = try TenantPlaces.list(option)
        guard texts.count.isMultiple(of: 2) else {
            throw OptionReader.invalid(option, takes: "checks from the list after the dataset's name")
        }
        for place in stride(from: 0, to: texts.count, by: 2) {
            try add(DatasetCheck(name: texts[place], condition: texts[place + 1]))
        }
    }
}
