package import Base
package import Catalog
internal import Columnar

/// The clauses of CREATE MIRROR, or the options of IMPORT MIRRORS or ALTER MIRROR … SET.
package struct MirrorOptions: Sendable {
    private(set) var columns: [String]?
    private(set) var filter: String?
    private(set) var hasOrderedEnums = false
    private(set) var keepsDefinitions = false
    /// Of an import. nil leaves what an earlier one has said.
    private(set) var followsSchema: Bool?
    /// As given, until `Replication.prepare` has completed it.
    var slot = SlotOptions()
    private var verifyIntervalMS: Int64? = MirrorLimits.verifyIntervalMS
    private var setsVerifyInterval = false
    /// Of an import.
    private var takesSourceIndexes: Bool = true
    private var repairsDifferences: Bool?

    package init(_ options: [SpecOption], isNew: Bool, isAlteration: Bool = false) throws(LeibrixError) {
        var reader = try OptionReader(options, subject: "mirror")
        if isNew {
            if let option = reader.take("columns") {
                guard case .list(let names) = option.value, !names.isEmpty else {
                    throw reader.invalid(option, takes: "a list of names")
                }
                columns = names.compactMap(\.plainText)
            }
            filter = try reader.text("where")
        }
        let isImport = !isNew && !isAlteration
        if isImport {
            followsSchema = try reader.boolean("follow_schema")
            takesSourceIndexes = try reader.boolean(DatasetSpec.sourceIndexesOption) ?? true
        }
        if !isAlteration {
            keepsDefinitions = try reader.boolean("keep_definitions") ?? false
            hasOrderedEnums = try reader.boolean("ordered_enums") != false || keepsDefinitions
            slot.publication = try Self.publication(&reader)
        }
        if let option = reader.take("verify_interval") {
            let text = option.value.plainText?.lowercased() ?? ""
            if ["off", "false"].contains(text) {
                verifyIntervalMS = nil
            } else if let duration = CalendarDuration(text), duration.months == 0, duration.milliseconds >= 1_000 {
                verifyIntervalMS = duration.milliseconds
            } else {
                throw reader.invalid(option, takes: "'off', or seconds to days, such as '6 hours'")
            }
            setsVerifyInterval = true
        }
        repairsDifferences = try reader.boolean("verify_repair")
        slot.followsFailover = try reader.boolean("failover")
        var others: [String] = isAlteration ? [] : ["keep_definitions", "ordered_enums", "publication"]
        if isImport { others += ["follow_schema", "refresh", DatasetSpec.sourceIndexesOption] }
        try reader.finish(allowed: ["verify_interval", "verify_repair", "failover"] + others)
    }

    private static func publication(_ reader: inout OptionReader) throws(LeibrixError) -> String? {
        guard let option = reader.take("publication") else { return nil }
        guard let name = option.value.plainText, (1...63).contains(name.utf8.count),
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) })
        else { throw reader.invalid(option, takes: "a name of up to 63 ASCII letters, digits, _ and -") }
        return name
    }

    /// Of a new mirror.
    var settings: MirrorSettings {
        MirrorSettings(verifyIntervalMS: verifyIntervalMS, repairsDifferences: repairsDifferences ?? true, slot: slot)
    }

    /// Changes what the statement has named.
    func alter(_ settings: inout MirrorSettings) {
        if setsVerifyInterval { settings.verifyIntervalMS = verifyIntervalMS }
        settings.repairsDifferences = repairsDifferences ?? settings.repairsDifferences
    }

    /// What an import says of each of its mirrors, as a WITH list.
    var sql: String {
        let interval = verifyIntervalMS.map { CalendarDuration(milliseconds: $0).description } ?? "off"
        var list = [
            "keep_definitions = \(keepsDefinitions)", "ordered_enums = \(hasOrderedEnums)",
            "verify_interval = \(sqlString(interval))", "verify_repair = \(settings.repairsDifferences)",
        ]
        if let name = slot.publication { list.append("publication = \(sqlString(name))") }
        if let follows = slot.followsFailover { list.append("failover = \(follows)") }
        if !takesSourceIndexes { list.append("\(DatasetSpec.sourceIndexesOption) = false") }
        return list.joined(separator: ", ")
    }
}
