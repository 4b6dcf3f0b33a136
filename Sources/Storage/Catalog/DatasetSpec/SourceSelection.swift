internal import Base
internal import Columnar

/// Which columns and rows of its source a dataset has, and how they are read.
public struct SourceSelection: Sendable, Hashable {
    static let optionNames = ["columns", "where", "time_format", "refresh_window", "ref"] + FileOptions.names
    private static let filterBytesMax = 16_384
    private static let unixUnits: [String: Int64] = ["unix": 1_000_000, "unix_ms": 1_000, "unix_us": 1]

    /// Empty: all of them, those that come later too.
    public var columns: [String] = []
    /// An SQL condition on the source's columns.
    public var filter: String?
    /// Of a time column that holds numbers or text: a Unix unit, or a pattern of strptime.
    public var timeFormat: String?
    /// Of a database's table: older periods are read again only when their row count has changed.
    public var refreshWindow: CalendarDuration?
    public var files = FileOptions()
    /// Whether columns of text files get exact decimals, and widen when later values need it. False in the definitions
    /// of earlier releases, which keep their types.
    public var widensColumns = false
    /// The branch or tag of an Iceberg table that it follows.
    package var ref: String?

    /// Microseconds in one unit of a numeric time column; nil when `timeFormat` is a pattern.
    public var unixUnitMicros: Int64? { Self.unixUnits[timeFormat ?? "unix"] }

    static var refreshWindowRefusal: LeibrixError {
        LeibrixError(
            .invalidOption, "option \"refresh_window\" needs a time column, and no replicas, shards or spread",
            hint: "Give time_column and granularity, or leave it out.")
    }

    init() {}

    init(_ reader: inout OptionReader, of spec: DatasetSpec) throws(LeibrixError) {
        if let option = reader.take("columns") {
            columns = try TenantPlaces.list(option)
            let folded = Set(columns.map(ColumnDefinition.folded))
            guard !columns.isEmpty, folded.count == columns.count else {
                throw OptionReader.invalid(option, takes: "one or more columns, each once")
            }
            for case let name? in [spec.timeColumn, spec.sharding?.column]
            where !folded.contains(ColumnDefinition.folded(name)) {
                throw LeibrixError(
                    .invalidOption, "column \"\(name)\" is not in the dataset's column list",
                    hint: "Add it: the dataset is partitioned by it.", position: option.position)
            }
        }
        filter = try reader.text("where")
        guard filter?.utf8.count ?? 0 <= Self.filterBytesMax else {
            throw LeibrixError(
                .limitExceeded, "the row filter is longer than \(Self.filterBytesMax) bytes", hint: "Filter in a view.")
        }
        timeFormat = try reader.text("time_format")
        if let timeFormat, spec.timeColumn == nil || unixUnitMicros == nil && !timeFormat.contains("%") {
            throw OptionReader.invalid(
                SpecOption("time_format", .string(timeFormat)),
                takes: "'unix', 'unix_ms', 'unix_us' or a pattern such as '%d/%m/%Y', together with time_column")
        }
        refreshWindow = try reader.duration("refresh_window")
        // Copies that were loaded at different times would have different old rows.
        guard refreshWindow == nil || spec.timeColumn != nil && spec.sharding == nil && spec.replicas == 1 else {
            throw Self.refreshWindowRefusal
        }
        ref = try reader.text("ref")
        guard ref == nil || spec.snapshot == nil else {
            throw LeibrixError(
                .invalidOption, "options \"ref\" and \"snapshot\" exclude each other",
                hint: "Follow a branch or tag, or stay at one snapshot.")
        }
        var values: [String: String] = [:]
        for name in FileOptions.names { values[name] = try reader.text(name) }
        files = FileOptions(values)
        try files.check()
    }
}
