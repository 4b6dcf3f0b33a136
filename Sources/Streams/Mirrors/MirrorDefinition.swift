package import Base
package import Catalog
internal import Columnar

/// What CREATE MIRROR says of a mirror.
package struct MirrorDefinition: Sendable, Equatable {
    /// The catalog, then the table's path in it.
    package var source: [String]
    package var columns: [String]?
    package var filter: String?
    /// The values of the options that only a new mirror takes, as SQL, where they are not the defaults.
    package var fixedOptions: [String: String] = [:]
    /// The same for those of ALTER MIRROR … SET.
    package var alterableOptions: [String: String] = [:]
    /// The indexes that it has without CREATE INDEX.
    package var ownIndexes: Set<String> = []
    /// A statement that does not name them leaves them as they are: the slot's, and one whose default has changed.
    package static let keptOptionNames: [String] = ["publication", "failover", "ordered_enums"]

    package static var defaults: [String: String] {
        ["verify_interval": interval(MirrorLimits.verifyIntervalMS), "verify_repair": "true"]
    }

    /// nil for a table that is no mirror.
    package init?(_ table: TableDefinition) {
        guard let mirror = MirroredTable(table) else { return nil }
        source = [mirror.origin.catalog] + mirror.source.path
        columns = mirror.source.hasColumnList ? table.columns.map(\.name) : nil
        filter = mirror.state.filter
        set(mirror.state.settings, keeps: mirror.source.keepsDefinitions, ordersEnums: mirror.source.hasOrderedEnums)
        let cascades: [[Int16]] = mirror.source.cascades.compactMap { table.attributeNumbers($0.columns) }
        for index in table.indexes {
            let servesCascade: Bool = cascades.contains(index.columns ?? []) && index.name.hasPrefix(table.name + "_")
            if servesCascade || table.keys.contains(where: { $0.index == index.id }) { ownIndexes.insert(index.name) }
        }
    }

    /// Throws `invalidOption`.
    package init(source: [String], options: [SpecOption]) throws(LeibrixError) {
        let given = try MirrorOptions(options, isNew: true)
        (self.source, columns, filter) = (source, given.columns, given.filter)
        set(given.settings, keeps: given.keepsDefinitions, ordersEnums: given.hasOrderedEnums)
    }

    private mutating func set(_ settings: MirrorSettings, keeps: Bool, ordersEnums: Bool) {
        if keeps { fixedOptions["keep_definitions"] = "true" }
        if !ordersEnums { fixedOptions["ordered_enums"] = "false" }
        fixedOptions["publication"] = settings.slot.publication.map { sqlString($0) }
        alterableOptions["failover"] = settings.slot.followsFailover.map { String($0) }
        alterableOptions["verify_interval"] = Self.interval(settings.verifyIntervalMS)
        alterableOptions["verify_repair"] = String(settings.repairsDifferences)
        alterableOptions = alterableOptions.filter { Self.defaults[$0.key] != $0.value }
    }

    private static func interval(_ milliseconds: Int64?) -> String {
        sqlString(milliseconds.map { CalendarDuration(milliseconds: $0).description } ?? "off")
    }
}
