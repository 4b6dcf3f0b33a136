// What the engine knows of a plan: which epochs come, which stay and which go. It crosses from the loader as a message.
internal import Base
internal import Catalog
internal import Columnar

struct LoadOutline: Sendable {
    var dataset: TenantName
    /// Of the dataset that the plan is for.
    var generation: Int64 = 0
    /// The definition that the dataset has once the plan is done, where that is a new one.
    var replacement: DatasetSpec?
    var snapshotID: String?
    var mark: String
    var timeColumn: String?
    /// What the dataset serves once the plan is done.
    var columns: [ColumnDefinition]
    /// To be written.
    var loads: [PlannedEpoch]
    /// READY versions that stay as they are.
    var kept: [EpochVersion]
    /// READY versions that are replaced, are gone from the source, or are past the window; with the reason.
    var retired: [(version: EpochVersion, reason: String)]
    /// What the epochs to be written will take, roughly.
    var bytes: Int64
    /// Some of the rows to be served were read by an earlier load.
    var reusesRows: Bool
    /// Not all of the dataset will be in memory.
    var isPartial = false
    /// It changes no rows, so the dataset does not count as refreshed.
    var isEviction = false
    /// Epochs that become READY without being loaded, with the bytes that they would take.
    var skipped: [(epoch: PlannedEpoch, bytes: Int64)] = []
    /// nil where the source was not read.
    var fileNotes: [FileNote]?
    var sheets: SheetBindings?
    var origins: ColumnOrigins?
    /// By epoch id: the marks of kept epochs whose rows now come from other files.
    var newMarks: [String: String] = [:]
    /// What the record's fields of these names become; nil where they stay.
    var filterColumns: [ColumnDefinition]?
    var loadedOptions: String?
    var passedChecks: [String]?
    var changedMicros: Int64?

    /// Rows to write.
    var rows: Int64 { loads.reduce(0) { $0 + $1.rowsToWrite } }
    /// The files that move from retired versions to new ones.
    var inherited: Set<SegmentRecord> { Set(loads.flatMap(\.inherited)) }
    var isEmpty: Bool { loads.isEmpty && retired.isEmpty && skipped.isEmpty }
}

extension LoadPlan {
    var outline: LoadOutline {
        LoadOutline(
            dataset: dataset, snapshotID: table.snapshotID, mark: SpreadMark(source: table.mark, sinceMS: sinceMS).text,
            timeColumn: keys.timeColumn, columns: columns, loads: loads,
            kept: kept.map(\.versionKey), retired: retired.map { ($0.record.versionKey, $0.reason) }, bytes: roughBytes,
            reusesRows: !kept.isEmpty || append != nil || !bases.isEmpty, fileNotes: table.fileNotes,
            sheets: table.sheets, origins: table.columnOrigins(of: columns), newMarks: newMarks,
            filterColumns: filterColumns)
    }
}

extension LoadOutline {
    var json: JSON {
        [
            "tenant": .string(dataset.tenant), "dataset": .string(dataset.name), "snapshot": .optional(snapshotID), "mark": .string(mark),
            "time_column": .optional(timeColumn), "columns": .array(columns.map(\.json)), "loads": .array(loads.map(\.json)),
            "kept": .array(kept.map(\.json)), "bytes": .integer(bytes), "reuses": .bool(reusesRows),
            "file_notes": .array((fileNotes ?? []).map(\.json)), "sheets": (sheets ?? SheetBindings()).json,
            "filter_columns": .array((filterColumns ?? []).map(\.json)),
            "origins": origins?.json ?? .null,
            "new_marks": .object(newMarks.map { JSON.Member($0.key, .string($0.value)) }),
            "retired": .array(retired.map { .object([JSON.Member("epoch", $0.version.json), JSON.Member("reason", .string($0.reason))]) }),
        ]
    }

    init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let name = json["dataset"]?.string, let mark = json["mark"]?.string,
            let bytes = json["bytes"]?.integer, let columns = json["columns"]?.all({ ColumnDefinition(json: $0) }),
            let loads = json["loads"]?.all({ PlannedEpoch(json: $0) }), let kept = json["kept"]?.all({ EpochVersion(json: $0) }),
            let retired = json["retired"]?.all({ item in
                item["epoch"].flatMap { EpochVersion(json: $0) }.map { (version: $0, reason: item["reason"]?.string ?? "") }
            })
        else { return nil }
        self.init(
            dataset: TenantName(tenant, name), snapshotID: json["snapshot"]?.string, mark: mark, timeColumn: json["time_column"]?.string,
            columns: columns, loads: loads, kept: kept, retired: retired, bytes: bytes, reusesRows: json["reuses"]?.bool ?? false)
        fileNotes = json["file_notes"]?.all { FileNote(json: $0) }
        origins = json["origins"].map { ColumnOrigins(json: $0) }
        sheets = json["sheets"].map { SheetBindings(json: $0) }
        filterColumns = json["filter_columns"]?.all { ColumnDefinition(json: $0) }
        for member in json["new_marks"]?.members ?? [] { newMarks[member.name] = member.value.string }
    }
}

extension JSON {
    /// Every item of an array as what `read` makes of it; nil when there is one that it makes nothing of.
    func all<T>(_ read: (JSON) -> T?) -> [T]? {
        guard let array else { return nil }
        let items = array.compactMap(read)
        return items.count == array.count ? items : nil
    }
}

extension EpochVersion {
    var json: JSON { .array([.string(epochID), .integer(version)]) }

    init?(json: JSON) {
        guard let parts = json.array, parts.count == 2, let epochID = parts[0].string, let version = parts[1].integer else { return nil }
        self.init(epochID: epochID, version: version)
    }
}

extension PlannedEpoch {
    var json: JSON {
        [
            "key": .integer(key), "start_ms": .optional(slot.range?.startMS), "end_ms": .optional(slot.range?.endMS),
            "values": .array(slot.dimensionValues.map { .array([.string($0.column), .string($0.value)]) }), "mark": .string(sourceMark),
            "rows": .integer(expected.rows), "min": .optional(expected.minMicros), "max": .optional(expected.maxMicros),
            "inherited": .array(inherited.map(\.json)), "stated": .bool(expected.hasStatedBounds),
        ]
    }

    init?(json: JSON) {
        guard let key = json["key"]?.integer, let mark = json["mark"]?.string, let rows = json["rows"]?.integer,
            let values = json["values"]?.all({ pair -> DimensionValue? in
                guard let parts = pair.array?.compactMap(\.string), parts.count == 2 else { return nil }
                return DimensionValue(column: parts[0], value: parts[1])
            })
        else { return nil }
        let range = json["start_ms"]?.integer.flatMap { start in json["end_ms"]?.integer.map { TimeRange(startMS: start, endMS: $0) } }
        let expected = Survey.Epoch(
            rows: rows, minMicros: json["min"]?.integer, maxMicros: json["max"]?.integer,
            hasStatedBounds: json["stated"]?.bool == true)
        self.init(key: key, slot: EpochSlot(range: range, dimensionValues: values), expected: expected, sourceMark: mark)
        inherited = json["inherited"]?.all { SegmentRecord(json: $0) } ?? []
    }
}
