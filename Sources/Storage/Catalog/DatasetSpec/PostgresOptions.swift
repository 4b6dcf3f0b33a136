internal import Base

/// The options of a dataset that only a PostgreSQL source takes.
package struct PostgresOptions: Sendable, Hashable {
    package static let typesOption: String = "keep_types"
    package static let clockOption: String = "follow_clock"

    /// Its columns have the types of `ImportedTypes`.
    package var keepsTypes: Bool = false
    /// Its source is a view whose rows change with the time, so each refresh reads it again.
    package var followsClock: Bool = false

    /// Those that are on.
    package var names: [String] { (keepsTypes ? [Self.typesOption] : []) + (followsClock ? [Self.clockOption] : []) }
}

extension PostgresOptions {
    init(names: [String]) {
        self.init(keepsTypes: names.contains(Self.typesOption), followsClock: names.contains(Self.clockOption))
    }

    init(_ reader: inout OptionReader) throws(LeibrixError) {
        let keepsTypes: Bool = try reader.boolean(Self.typesOption) ?? false
        self.init(keepsTypes: keepsTypes, followsClock: try reader.boolean(Self.clockOption) ?? false)
    }
}
