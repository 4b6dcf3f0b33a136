public import Base
internal import Columnar

extension DatasetSpec {
    public static let optionNames =
        [
            "time_column", "granularity", "refresh", "retain", "replicas", "fallback", "start", "end", "dimensions",
            "snapshot", "shard_by", "shards", "dialect", "on_limit", "private", "tail", "spread", filteredRowsOption,
            statisticsOption, schemaChangeOption, PostgresOptions.typesOption, PostgresOptions.clockOption,
        ] + DatasetQuality.optionNames
    /// What ALTER DATASET sets in place. The others decide what the epochs are, and need a new version.
    public static let alterableNames =
        [
            "refresh", "retain", "replicas", "fallback", "on_limit", "tail", filteredRowsOption, statisticsOption,
            schemaChangeOption,
        ] + DatasetQuality.optionNames
    package static let filteredRowsOption: String = "accept_filtered_rows"
    package static let statisticsOption: String = "trust_statistics"
    package static let schemaChangeOption: String = "on_schema_change"

    /// The spec that a CREATE DATASET asks for. Throws `invalidOption` and `invalidName`.
    public static func make(
        tenant: String, name: String, source: [String], options: [SpecOption]
    ) throws(LeibrixError) -> DatasetSpec {
        try DatasetName(key: name).check()
        guard source.count >= 2, source.allSatisfy({ !$0.isEmpty }) else {
            throw LeibrixError(
                .invalidName, "\"\(source.joined(separator: "."))\" names no table of a catalog",
                hint: "Write catalog.table, or catalog.namespace.table.")
        }
        var reader = try OptionReader(options, subject: "dataset")
        var spec = DatasetSpec(tenant: tenant, name: name, source: source)
        try spec.takeEpochs(&reader)
        try spec.takeSharding(&reader)
        try spec.takeSpread(&reader)
        spec.dialect = try reader.dialect()
        if try reader.boolean("private") == true { spec.access.makePrivate() }
        _ = reader.take(readersOptionName)
        try spec.takeUpkeep(&reader)
        spec.selection = try SourceSelection(&reader, of: spec)
        try spec.takeConstraints(&reader)
        try spec.takeChecks(&reader)
        spec.postgres = try PostgresOptions(&reader)
        try reader.finish(allowed: optionNames + SourceSelection.optionNames)
        return spec
    }

    /// This spec with what ALTER DATASET .. SET (..) asks for. A NULL takes the option away.
    public func altered(by options: [SpecOption]) throws(LeibrixError) -> DatasetSpec {
        if let option = options.first(where: { $0.name == "private" }) {
            throw LeibrixError(
                .invalidOption, "option \"private\" of a dataset cannot be altered",
                hint: "Use GRANT and REVOKE with PUBLIC.", position: option.position)
        }
        var spec = self
        for option in options where option.value.isNull {
            switch option.name {
            case "refresh": spec.refreshMS = nil
            case "on_limit": spec.onLimit = nil
            case "retain": spec.retain = nil
            case "tail": spec.tail = nil
            case "max_shrink": spec.quality.maxShrink = nil
            case "fresh_within": spec.quality.freshWithin = nil
            case Self.schemaChangeOption: spec.onSchemaChange = nil
            default: throw OptionReader.invalid(option, takes: "a value")
            }
        }
        var reader = try OptionReader(options.filter { !$0.value.isNull }, subject: "dataset")
        try spec.takeUpkeep(&reader)
        try reader.finish(allowed: Self.optionNames + SourceSelection.optionNames)
        return spec
    }

    private mutating func takeEpochs(_ reader: inout OptionReader) throws(LeibrixError) {
        timeColumn = try reader.text("time_column")
        if let option = reader.take("granularity") {
            let takes = "a positive count of hours, days, weeks or months, such as 'month' or '6 hours'"
            guard case .string(let text) = option.value, let parsed = Granularity(text) else {
                throw OptionReader.invalid(option, takes: takes)
            }
            granularity = parsed
        }
        guard (timeColumn == nil) == (granularity == nil) else {
            let (given, missing) = timeColumn == nil ? ("granularity", "time_column") : ("time_column", "granularity")
            throw LeibrixError(
                .invalidOption, "option \"\(given)\" needs option \"\(missing)\" beside it",
                hint: "Give both, or neither for one epoch a snapshot.")
        }
        filter = try takeFilter(&reader)
        dimensions = try takeDimensions(&reader)
        snapshot = try reader.text("snapshot")
    }

    private mutating func takeUpkeep(_ reader: inout OptionReader) throws(LeibrixError) {
        if reader.has("refresh"), let period = try takeRefresh(&reader) { refreshMS = period }
        if reader.has("retain") {
            guard timeColumn != nil else {
                throw LeibrixError(
                    .invalidOption, "option \"retain\" needs option \"time_column\"",
                    hint: "Without a time column there is one epoch, and nothing to retire.")
            }
            // Each shard would begin the window by its own rows and its own clock.
            guard hashSharding == nil else {
                throw LeibrixError(
                    .notSupported, "a sharded dataset takes no \"retain\"",
                    hint: "Bound it by \"start\", or use \"spread\" in place of shards.")
            }
            retain = try reader.duration("retain")
        }
        try takeReplicas(&reader)
        try quality.takeOptions(&reader)
        if let option = reader.take(Self.schemaChangeOption) {
            guard case .string(let text) = option.value, let action = SchemaChangeAction(rawValue: text.lowercased())
            else { throw OptionReader.invalid(option, takes: "'follow' or 'stop'") }
            onSchemaChange = action
        }
        if let flag = try reader.boolean("fallback") { fallback = flag }
        if let flag = try reader.boolean(Self.filteredRowsOption) { acceptsFilteredRows = flag }
        if let flag = try reader.boolean(Self.statisticsOption) { trustsStatistics = flag }
        if let text = try reader.text("tail") { tail = DatasetTail(text) }
        // A source may have rows that the dataset does not serve yet, and moves on between two scans of one query.
        guard tail == nil || !fallback && sharding == nil else {
            throw LeibrixError(
                .invalidOption, "option \"tail\" needs fallback = false, and no shards or spread",
                hint: "The history and its tail must meet at one snapshot of the dataset.")
        }
        onLimit = try reader.limitAction() ?? onLimit
        guard fallback || onLimit != .source else {
            throw LeibrixError(
                .invalidOption, "on_limit = 'source' needs fallback = true", hint: "Set on_limit = 'error' too.")
        }
    }

    private mutating func takeReplicas(_ reader: inout OptionReader) throws(LeibrixError) {
        guard let option = reader.take("replicas") else { return }
        var count: Int64?
        isOnAllWorkers = false
        if case .integer(let number) = option.value { count = number }
        if case .string(let text) = option.value { (count, isOnAllWorkers) = (Int64(text), text.lowercased() == "all") }
        if isOnAllWorkers { count = Int64(CatalogLimits.replicasMax) }
        guard let count, (1...Int64(CatalogLimits.replicasMax)).contains(count) else {
            throw OptionReader.invalid(option, takes: "a whole number from 1 to \(CatalogLimits.replicasMax), or 'all'")
        }
        guard count == 1 || selection.refreshWindow == nil else { throw SourceSelection.refreshWindowRefusal }
        guard !isOnAllWorkers || sharding == nil else {
            throw LeibrixError(
                .invalidOption, "replicas = 'all' needs a dataset without shards or spread",
                hint: "Give the number of copies of each part.", position: option.position)
        }
        replicas = Int(count)
    }

    private func takeRefresh(_ reader: inout OptionReader) throws(LeibrixError) -> Int64? {
        guard let duration = try reader.duration("refresh") else { return nil }
        let milliseconds = duration.milliseconds + Int64(duration.months) * 30 * 86_400_000
        guard milliseconds >= Int64(CatalogLimits.refreshSecondsMin) * 1_000 else {
            throw LeibrixError(
                .invalidOption, "option \"refresh\" does not take '\(duration)'",
                hint: "It takes \(CatalogLimits.refreshSecondsMin) second or more.")
        }
        return milliseconds
    }

    private func takeFilter(_ reader: inout OptionReader) throws(LeibrixError) -> TimeFilter {
        let start = reader.take("start")
        let end = reader.take("end")
        guard let given = start ?? end else { return TimeFilter() }
        guard timeColumn != nil else {
            throw LeibrixError(.invalidOption, "option \"\(given.name)\" needs option \"time_column\"", position: given.position)
        }
        var filter = TimeFilter()
        if let start { filter.startMS = try Self.instant(start) }
        if let end { filter.endMS = try Self.instant(end) }
        if let from = filter.startMS, let to = filter.endMS, from >= to {
            throw LeibrixError(
                .invalidOption, "option \"end\" must be after option \"start\"",
                hint: "The range holds its start and not its end.", position: end?.position)
        }
        return filter
    }

    private static func instant(_ option: SpecOption) throws(LeibrixError) -> Int64 {
        switch option.value {
        case .string(let text):
            if let instant = Instant.parse(text) { return instant }
        case .date(let days): return Int64(days) * 86_400_000
        case .timestamp(let micros), .timestampTZ(let micros): return micros.flooredDivision(by: 1_000).quotient
        default: break
        }
        throw OptionReader.invalid(option, takes: "a date or a timestamp, such as '2024-01-31' or '2024-01-31 12:00:00'")
    }

    private func takeDimensions(_ reader: inout OptionReader) throws(LeibrixError) -> [Dimension] {
        guard let option = reader.take("dimensions") else { return [] }
        let takes = "an object of columns and their values, such as '{\"region\": [\"eu\", \"us\"], \"tier\": [1, 2]}'"
        guard let found = Self.dimensions(option.value), !found.isEmpty,
            found.allSatisfy({ !$0.values.isEmpty && Set($0.values).count == $0.values.count }),
            Set(found.map(\.column)).count == found.count
        else { throw OptionReader.invalid(option, takes: takes) }
        let product = found.reduce(1) { $0.multipliedReportingOverflow(by: $1.values.count).partialValue }
        guard found.count <= CatalogLimits.dimensionColumnsMax,
            found.allSatisfy({ $0.values.count <= CatalogLimits.dimensionValuesMax }), product <= CatalogLimits.epochsPerDatasetMax
        else {
            throw LeibrixError(
                .invalidOption, "option \"dimensions\" asks for \(product) epochs in every period",
                hint: "At most \(CatalogLimits.dimensionColumnsMax) columns and \(CatalogLimits.epochsPerDatasetMax) combinations.",
                position: option.position)
        }
        return found
    }

    private static func dimensions(_ value: Value) -> [Dimension]? {
        switch value {
        case .string(let text):
            guard let members = (try? JSON.parse(text))?.members else { return nil }
            let found = members.compactMap { member in
                member.value.array.flatMap { items in all(items.map(Self.text)) }.map { Dimension(column: member.name, values: $0) }
            }
            return found.count == members.count ? found : nil
        case .structure(let fields):
            let found = fields.compactMap { field -> Dimension? in
                guard case .list(let items) = field.value else { return nil }
                return all(items.map(Self.text)).map { Dimension(column: field.name, values: $0) }
            }
            return found.count == fields.count ? found : nil
        default: return nil
        }
    }

    private static func all(_ texts: [String?]) -> [String]? {
        let found = texts.compactMap { $0 }
        return found.count == texts.count ? found : nil
    }

    private static func text(_ item: JSON) -> String? {
        switch item {
        case .string(let text): text
        case .integer(let number): String(number)
        case .bool(let flag): String(flag)
        default: nil
        }
    }

    private static func text(_ item: Value) -> String? {
        switch item {
        case .string(let text): text
        case .integer(let number): String(number)
        case .boolean(let flag): String(flag)
        default: nil
        }
    }
}
