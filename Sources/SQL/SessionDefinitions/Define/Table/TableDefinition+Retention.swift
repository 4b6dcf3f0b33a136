internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension TableDefinition {
    /// Applies `retain` and `time_column`. What is not given stays as it is.
    mutating func setRetention(_ options: [StatementOption]) throws(LeibrixError) {
        guard let first = options.first else { return }
        var reader = try OptionReader(options.map(\.spec), subject: "table")
        for option in options { try Self.refuseAmbiguousUnit(option) }
        let duration = try reader.duration("retain") ?? retention?.duration
        var column = retention?.column
        if let wanted = try reader.text("time_column") {
            guard let place = position(ofColumn: wanted) else {
                throw LeibrixError(
                    .undefinedColumn, "time_column \"\(wanted)\" is not a column of table \"\(name)\"",
                    hint: suggestion(for: wanted, among: columns.map(\.name), what: "columns")
                        ?? "Name a column of type timestamp, timestamptz or date.",
                    position: options.first { $0.name.name == "time_column" }?.position)
            }
            column = columns[place].attributeNumber
        }
        guard let duration, let column else {
            throw LeibrixError(
                .invalidOption, "a table needs both retain and time_column, or neither",
                hint: "For example: (time_column = 'created_at', retain = '7 days').", position: first.name.position)
        }
        retention = TableRetention(column: column, duration: duration)
    }

    /// A warning would come too late: expired rows are deleted within a second, and no source has them.
    private static func refuseAmbiguousUnit(_ option: StatementOption) throws(LeibrixError) {
        guard option.retentionWarning != nil else { return }
        throw LeibrixError(
            .invalidOption, "the unit M in retain could mean minutes or months", hint: "Write minutes or months.",
            position: option.position)
    }
}

extension TableCatalog {
    /// After each definition: a key or a trigger that is added elsewhere may rule out a table's `retain`.
    func requireAllRetainable() throws(LeibrixError) {
        for table in tables where table.retention != nil { try requireRetainable(table) }
    }
}
