// A definition as a whole: as a statement, and replaced by another.
internal import Base
internal import Columnar

extension DatasetSpec {
    /// The options of its definition that are texts.
    private var textOptions: [(name: String, text: String)] {
        let lists = dimensions.map { JSON.Member($0.column, .array($0.values.map { .string($0) })) }
        let texts: [(String, String?)] = [
            ("dialect", (dialect ?? .duckDB).rawValue), ("time_column", timeColumn),
            ("time_format", selection.timeFormat), ("granularity", granularity?.description),
            ("start", filter.startMS.map { Instant.spelled($0) }), ("end", filter.endMS.map { Instant.spelled($0) }),
            ("dimensions", lists.isEmpty ? nil : JSON.object(lists).text()), ("snapshot", snapshot),
            ("refresh", refreshMS.map { CalendarDuration(months: 0, milliseconds: $0).description }),
            ("retain", retain?.description), ("shard_by", hashSharding?.column), ("tail", tail?.text),
            ("spread", sharding?.spread), ("refresh_window", selection.refreshWindow?.description),
            (Self.schemaChangeOption, onSchemaChange?.rawValue), ("ref", selection.ref),
        ]
        let files: [(String, String?)] = FileOptions.names.map { ($0, selection.files.values[$0]) }
        return (texts + quality.options + files).compactMap { name, text in
            text.map { (name, $0) }
        }
    }

    /// Whether ALTER DATASET … SET of these options needs a new version.
    package static func needsNewVersion(_ options: [SpecOption]) -> Bool {
        let fixed = Set(optionNames + SourceSelection.optionNames).subtracting(alterableNames)
        return options.contains { fixed.contains($0.name) } && !options.contains { $0.name == "private" }
    }

    /// The options of its definition, after ALTER DATASET … SET. NULL removes an option, with those that need it, and a
    /// new layout takes the place of the old one.
    package func options(after changes: [SpecOption]) -> [SpecOption] {
        let others: [(String, Value?)] = [
            ("shards", hashSharding.map { .integer(Int64($0.count)) }), ("fallback", .boolean(fallback)),
            ("replicas", isOnAllWorkers ? .string("all") : .integer(Int64(replicas))),
            ("on_limit", onLimit.map { .string($0.rawValue) }), ("where", selection.filter.map { .string($0) }),
            (Self.filteredRowsOption, acceptsFilteredRows.map { .boolean($0) }),
            (Self.statisticsOption, trustsStatistics ? nil : .boolean(false)),
            ("columns", selection.columns.isEmpty ? nil : .list(selection.columns.map { .string($0) })),
        ]
        var replaced = Set(changes.map(\.name))
        for change in changes {
            switch (change.name, change.value.isNull) {
            case ("shard_by", true), ("shards", true), ("spread", false): replaced.formUnion(["shard_by", "shards"])
            case ("shard_by", false), ("shards", false): replaced.insert("spread")
            case ("ref", false): replaced.insert("snapshot")
            case ("snapshot", false): replaced.insert("ref")
            case ("time_column", true): replaced.formUnion(["granularity", "time_format"])
            default: break
            }
        }
        let own: [SpecOption] =
            textOptions.map { SpecOption($0.name, .string($0.text)) }
            + others.compactMap { name, value in value.map { SpecOption(name, $0) } }
            + postgres.names.map { SpecOption($0, .boolean(true)) }
        return own.filter { !replaced.contains($0.name) } + changes.filter { !$0.value.isNull }
    }

    /// The statement that creates an equal dataset.
    public var createStatement: String {
        var options: [String] = textOptions.map { "\($0.name) = \(sqlString($0.text))" }
        if let hashSharding { options.append("shards = \(hashSharding.count)") }
        if replicas != 1 { options.append("replicas = \(isOnAllWorkers ? "'all'" : String(replicas))") }
        if let onLimit { options.append("on_limit = '\(onLimit.rawValue)'") }
        if !fallback { options.append("fallback = false") }
        if acceptsFilteredRows == true { options.append("\(Self.filteredRowsOption) = true") }
        if !trustsStatistics { options.append("\(Self.statisticsOption) = false") }
        options += postgres.names.map { "\($0) = true" }
        if access.isPrivate { options.append("private = true") }
        func list(_ names: [String], _ separator: String) -> String {
            names.map(sqlIdentifierIfNeeded).joined(separator: separator)
        }
        var clauses = ["CREATE DATASET " + list([qualifiedName.schema, qualifiedName.name], ".")]
        let keys = constraints.map { "CONSTRAINT \(sqlIdentifierIfNeeded($0.name)) \($0.definition)" }
        let checks = quality.checks.map { "CONSTRAINT \(sqlIdentifierIfNeeded($0.name)) \($0.definition)" }
        let elements = selection.columns.map(sqlIdentifierIfNeeded) + keys + checks
        if !elements.isEmpty { clauses.append("(\(elements.joined(separator: ", ")))") }
        clauses.append("FROM " + list(source, "."))
        if let filter = selection.filter { clauses.append("WHERE " + filter) }
        return (clauses + ["WITH (\(options.joined(separator: ", ")))"]).joined(separator: " ")
    }

    /// What CREATE OR REPLACE makes of this dataset: the new definition, with what other statements attached to it.
    public func replaced(by definition: DatasetSpec, revision: Int64) -> DatasetSpec {
        var next = definition
        (next.revision, next.reloadedRevision) = (revision, nil)
        (next.name, next.binding) = (name, binding)
        next.comments = comments
        next.rollups = rollups
        next.indexes = indexes
        if definition.source == source { next.sourceIndexes = sourceIndexes }
        if definition.constraints.isEmpty { next.constraints = constraints }
        if definition.quality.checks.isEmpty { next.quality.checks = quality.checks }
        next.quality.refreshGroup = quality.refreshGroup
        next.access = access
        // private = true closes a dataset that was open. No definition opens one.
        if definition.access.isPrivate { next.access.makePrivate() }
        if next.access != access { next.access.version += 1 }
        return next
    }

    /// A source's mark as a record keeps it. Sets that different definitions made of one snapshot must differ in it.
    public func recordedMark(_ mark: String) -> String { revision == 0 ? mark : "\(mark) revision \(revision)" }

    /// The parts of a `recordedMark`.
    package static func parts(ofMark mark: String) -> (source: String, revision: Int64) {
        let (label, digits): (String, Int) = (" revision ", mark.reversed().prefix(while: \.isNumber).count)
        guard mark.dropLast(digits).hasSuffix(label), let revision = Int64(mark.suffix(digits)) else {
            return (mark, 0)
        }
        return (String(mark.dropLast(digits + label.count)), revision)
    }

    /// Changes only with CREATE OR REPLACE.
    package var definitionRevision: Int64 { reloadedRevision ?? revision }

    /// The same definition, of which every copy is outdated. A replacement's revision is a time, so it stays the later
    /// one even if another worker is loading it now.
    package func reloaded() -> DatasetSpec {
        var next: DatasetSpec = self
        (next.revision, next.reloadedRevision) = (revision + 1, definitionRevision)
        return next
    }

    /// The stored form of what most datasets do not have. Absent members keep older definitions' text unchanged.
    var optionalMembers: [JSON.Member] {
        let all: JSON = [
            "columns": selection.columns.isEmpty ? .null : .array(selection.columns.map { .string($0) }),
            "where": .optional(selection.filter), "time_format": .optional(selection.timeFormat),
            "files": selection.files.values.isEmpty ? .null : CatalogSpec.json(selection.files.values),
            "refresh_window": .optional(selection.refreshWindow?.description),
            "widens_columns": selection.widensColumns ? .bool(true) : .null,
            "accepts_filtered_rows": acceptsFilteredRows.map { JSON.bool($0) } ?? .null,
            "rows_only": dependsOnRowsOnly ? true : .null,
            "postgres": postgres.names.isEmpty ? .null : JSON(names: postgres.names),
            "trusts_statistics": trustsStatistics ? .null : false,
            "comments": comments.isEmpty ? .null : CatalogSpec.json(comments),
            "revision": revision == 0 ? .null : .integer(revision), "tail": .optional(tail?.text),
            "reloaded_revision": .optional(reloadedRevision), "version": version == 1 ? .null : .integer(version),
            "on_schema_change": .optional(onSchemaChange?.rawValue), "checked_columns": checkedColumns?.json ?? .null,
            "all_workers": isOnAllWorkers ? true : .null,
            "indexes": indexes.isEmpty ? .null : CatalogSpec.json(indexes),
            "source_indexes": sourceIndexes.isEmpty ? .null : JSON(names: sourceIndexes),
            "constraints": constraints.isEmpty ? .null : .array(constraints.map(\.json)),
            "quality": quality.json, "ref": .optional(selection.ref),
        ]
        return (all.members ?? []).filter { !$0.value.isNull }
    }

    mutating func readOptionalMembers(_ json: JSON) {
        selection.columns = (json["columns"]?.array ?? []).compactMap(\.string)
        selection.filter = json["where"]?.string
        selection.timeFormat = json["time_format"]?.string
        selection.refreshWindow = json["refresh_window"]?.string.flatMap { CalendarDuration($0) }
        selection.files = FileOptions(CatalogSpec.strings(json["files"]))
        selection.widensColumns = json["widens_columns"]?.bool ?? false
        acceptsFilteredRows = json["accepts_filtered_rows"]?.bool
        dependsOnRowsOnly = json["rows_only"]?.bool ?? false
        postgres = PostgresOptions(names: json["postgres"]?.names ?? [])
        (quality, selection.ref) = (DatasetQuality(json: json["quality"] ?? .null), json["ref"]?.string)
        trustsStatistics = json["trusts_statistics"]?.bool ?? true
        comments = CatalogSpec.strings(json["comments"])
        indexes = CatalogSpec.strings(json["indexes"])
        sourceIndexes = json["source_indexes"]?.names ?? []
        constraints = (json["constraints"]?.array ?? []).compactMap { DatasetConstraint(json: $0) }
        revision = json["revision"]?.integer ?? 0
        reloadedRevision = json["reloaded_revision"]?.integer
        binding = DatasetBinding(json: json["binding"] ?? .null)
        version = json["version"]?.integer ?? 1
        onSchemaChange = json["on_schema_change"]?.string.flatMap { SchemaChangeAction(rawValue: $0) }
        checkedColumns = json["checked_columns"].flatMap { SourceColumns(json: $0) }
        isOnAllWorkers = json["all_workers"]?.bool ?? false
        tail = json["tail"]?.string.map(DatasetTail.init)
    }
}

extension DatasetRecord {
    /// Whether its columns and epochs are still those of a definition that another worker has replaced.
    public var isOutdated: Bool {
        loadedRevision.map { $0 < spec.definitionRevision || (spec.revision > 0 && $0 > spec.revision) } ?? false
    }

    /// Whether this copy has not been loaded since the cluster's last REFRESH … FULL.
    package var awaitsReload: Bool { spec.reloadedRevision != nil && loadedRevision != spec.revision }

    private var loadedRevision: Int64? { sourceMark.map { DatasetSpec.parts(ofMark: $0).revision } }
}
