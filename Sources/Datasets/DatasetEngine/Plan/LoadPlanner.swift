// From a snapshot and the epochs that are READY to a plan. Pure but for the survey.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct LoadPlanner {
    let record: DatasetRecord
    var ready: [EpochRecord]
    let nowMS: Int64
    /// Load again what did not change.
    let reloadsAll: Bool
    /// Where the segments of `ready` are.
    var dataDirectory = ""
    /// False where the rows of `ready` may not be in their segments.
    var mayAppend = true
    /// False where an equal mark does not prove that the source's rows are the same.
    var trustsMarks = true
    /// False where the periods before the dataset's refresh window must be compared too.
    var usesWindow: Bool = true
    /// The state of a spread dataset that another worker has loaded. At that snapshot its window is this one's too.
    var followed: SpreadMark?
    /// Without it an epoch whose mark has changed is loaded again.
    var comparison: EpochComparison?
    /// False where some of the dataset's epochs were damaged, and are not in `ready`.
    var hasAllEpochs: Bool = false
    /// Set by `plan`.
    var rules = MarkRules()

    private var spec: DatasetSpec { record.spec }

    func plan(_ source: SourceTable, _ connection: Connection) throws(LeibrixError) -> LoadPlan {
        let (columns, widened) = try columns(source)
        let keys = try EpochKeys(spec: spec, filter: spec.filter, columns: source.columns)
        let table = (keys.encodedTime == nil ? source : source.withoutTimeBounds).withTrustedStatistics(for: spec)
        let isUpgraded: Bool = record.loadedOptions == nil
        var planner: LoadPlanner = self
        planner.rules = MarkRules(
            filterColumns: try filterColumns(of: table, connection), acceptsFormerMarks: isUpgraded)
        var append: Append? = widened ? nil : planner.append(table, keys)
        if !reloadsAll, !widened,
            let added = AddedColumns(columns, of: table, checked: isUpgraded ? [] : record.columns, ready: ready)
        {
            let loaded: String =
                if let append, let part = table.part { try part(append.oldFiles) } else { try table.whole() }
            planner.ready = try added.unmarking(ready, in: loaded, keys, connection)
            append = planner.append(table, keys)
        }
        return try planner.plan(table, keys, columns, widened: widened, append, connection)
    }

    private func filterColumns(of table: SourceTable, _ connection: Connection) throws(LeibrixError)
        -> [ColumnDefinition]
    {
        guard !spec.selection.columns.isEmpty else { return [] }
        var names: Set<String> = Set(spec.dimensions.map { ColumnDefinition.folded($0.column) })
        if let filter = spec.selection.filter { names.formUnion(try RowFilter.names(readBy: filter, connection)) }
        names.subtract(spec.selection.columns.map(ColumnDefinition.folded))
        return table.columns.filter { names.contains($0.foldedName) }
    }

    private func append(_ table: SourceTable, _ keys: EpochKeys) -> Append? {
        guard !reloadsAll, mayAppend else { return nil }
        let isComplete: Bool = hasAllEpochs && spec.retain == nil && record.loadedOptions == spec.loadOptions
        return Append(table, keys, rules, ready: ready, isComplete: isComplete, dataDirectory: dataDirectory)
    }

    private func plan(
        _ table: SourceTable, _ allKeys: EpochKeys, _ columns: [ColumnDefinition], widened: Bool, _ append: Append?,
        _ connection: Connection
    ) throws(LeibrixError) -> LoadPlan {
        var keys: EpochKeys = allKeys
        let isCompared: Bool = append == nil && (mayAppend || !table.files.isEmpty) && !reloadsAll && !widened
        var comparison: EpochComparison? = isCompared ? self.comparison : nil
        let compared: Survey? =
            recentMS == nil ? try comparison?.survey(table, keys, columns, ready: ready, connection) : nil
        let survey =
            if let compared { compared } else if let append { try append.survey(keys, connection) } else {
                try self.survey(table, keys, widened: widened, connection)
            }
        try survey.check(against: table)
        let cutoff = cutoffMS(of: survey, keys, table)
        if let cutoff {
            let filter = DatasetSpec.TimeFilter(startMS: max(cutoff, spec.filter.startMS ?? cutoff), endMS: spec.filter.endMS)
            keys = try EpochKeys(spec: spec, filter: filter, columns: table.columns)
        }
        let wanted = try wantedEpochs(survey, keys, cutoff)
        var plan = LoadPlan(
            dataset: spec.key, table: table, keys: keys, columns: columns, loads: [], kept: [], retired: [], append: append)
        assign(wanted, widened, cutoff, &plan)
        try comparison?.keepEqual(&plan, connection)
        try table.checkRowCounts?(plan.filesToRead)
        plan.filterColumns = rules.filterColumns
        // Not the cutoff itself, which may move without dropping an epoch.
        if spec.isSpread, let cutoff { plan.sinceMS = wanted.first?.slot.range?.startMS ?? cutoff }
        return plan
    }

    private func survey(_ table: SourceTable, _ keys: EpochKeys, widened: Bool, _ connection: Connection)
        throws(LeibrixError) -> Survey
    {
        if let recentMS, let counted = try table.server?.survey(table, keys, recentMS: recentMS, connection) {
            return counted
        }
        let known: [Int64: Survey.Epoch] = widened ? [:] : known(table, keys)
        if let survey = try surveyOfWindow(table, keys, known, connection) { return survey }
        return try Survey.take(table, keys, known: known, connection)
    }

    /// Skips the files outside the range that is served. Returns nil where that saves nothing, or where the range now
    /// begins earlier because the newest rows are gone.
    private func surveyOfWindow(
        _ table: SourceTable, _ keys: EpochKeys, _ known: [Int64: Survey.Epoch], _ connection: Connection
    ) throws(LeibrixError) -> Survey? {
        guard !reloadsAll, let newestEndMS else { return nil }
        let assumed: Int64? = spec.retain.flatMap {
            Self.cutoff($0, granularity: spec.granularity, newestEndMS: newestEndMS, nowMS: nowMS)
        }
        guard let survey = try SurveyWindow(table, keys, cutoffMS: assumed)?.survey(known: known, connection) else {
            return nil
        }
        return (cutoffMS(of: survey, keys, table) ?? .min) >= (assumed ?? .min) ? survey : nil
    }

    private var newestEndMS: Int64? { ready.compactMap { $0.rows > 0 ? $0.range?.endMS : nil }.max() }

    /// Where the refresh window begins, by the newest rows that are served; nil where every period is read.
    private var recentMS: Int64? {
        guard let window = spec.selection.refreshWindow, usesWindow, !reloadsAll, let newest = newestEndMS else {
            return nil
        }
        return Self.cutoff(window, granularity: spec.granularity, newestEndMS: newest, nowMS: nowMS)
    }

    /// READY epochs by key that nothing at the source touched since: their rows need not be counted again.
    private func known(_ table: SourceTable, _ keys: EpochKeys) -> [Int64: Survey.Epoch] {
        guard !reloadsAll, keys.granularity != nil, keys.keepsAllRows, !table.files.isEmpty else { return [:] }
        var known: [Int64: Survey.Epoch] = [:]
        let marks: EpochMarks = EpochMarks(table, keys, rules, ranges: ready.map(\.range))
        for epoch in ready where marks.isUnchanged(epoch) {
            if let key = keys.key(of: epoch) { known[key] = Survey.Epoch(rows: epoch.rows) }
        }
        return known
    }

    /// The columns to serve, and whether old epochs hold narrower types. Throws `incompatibleSchema`.
    func columns(_ table: SourceTable) throws(LeibrixError) -> (columns: [ColumnDefinition], widened: Bool) {
        var table = table
        table.columns = try table.columns(selectedBy: spec)
        guard !record.columns.isEmpty else { return (table.columns, false) }
        var served = record.columns
        if table.hasWidenedColumns {
            let types = Dictionary(table.columns.map { ($0.foldedName, $0.type) }) { first, _ in first }
            for index in served.indices { served[index].type = types[served[index].foldedName] ?? served[index].type }
        }
        let isRetyped = served != record.columns
        let change: SchemaChange = SchemaChange.between(dataset: served, source: table.columns)
        if case .incompatible(let reason) = change { throw .migrated(spec, reason) }
        if spec.onSchemaChange == .follow {
            let migration = SourceMigration(
                before: SourceColumns(record.columns, origins: record.origins),
                after: SourceColumns(table.columns, origins: table.columnOrigins(of: table.columns)), of: spec, in: nil)
            if let reason = migration.rearrangement { throw .migrated(spec, reason) }
        }
        if spec.onSchemaChange == .follow, let name = SchemaChange.retyped(dataset: served, source: table.columns) {
            throw .migrated(spec, "column \"\(name)\" has another type")
        }
        // All shards must have the same columns, whichever earlier schemas each has seen.
        guard case .compatible(let columns, _, let widened) = change else {
            return (spec.isShard ? table.columns : served, isRetyped)
        }
        return (spec.isShard ? table.columns : columns, isRetyped || !widened.isEmpty)
    }

    /// Where the window begins: `retain` before the end of the newest epoch with rows, or before now if that is earlier, as
    /// the end of an epoch; nil without a window.
    private func cutoffMS(of survey: Survey, _ keys: EpochKeys, _ table: SourceTable) -> Int64? {
        if let followed, followed.source == table.mark { return followed.sinceMS }
        guard let retain = spec.retain else { return nil }
        let newest = survey.epochs.keys.compactMap { keys.slot($0).range?.endMS }.max()
        guard let newest else { return nil }
        return Self.cutoff(retain, granularity: spec.granularity, newestEndMS: newest, nowMS: nowMS)
    }

    /// Epochs that end at or before the cutoff are past the window.
    static func cutoff(_ retain: CalendarDuration, granularity: Granularity?, newestEndMS: Int64, nowMS: Int64) -> Int64? {
        guard let granularity else { return nil }
        let start = retain.before(min(newestEndMS, nowMS))
        return granularity.range(ofPeriod: granularity.period(holding: start)).startMS
    }

    /// Returns them without their marks.
    private func wantedEpochs(_ survey: Survey, _ keys: EpochKeys, _ cutoff: Int64?) throws(LeibrixError)
        -> [PlannedEpoch]
    {
        var wanted = Set(survey.epochs.keys)
        if keys.isWhole { wanted.insert(0) }
        if let start = keys.filter.startMS, let end = keys.filter.endMS, start < end {
            wanted.formUnion(try keys.keys(from: start, to: end))
        }
        if let cutoff { wanted = wanted.filter { keys.slot($0).range.map { $0.endMS > cutoff } ?? false } }
        guard wanted.count <= CatalogLimits.epochsPerDatasetMax else {
            throw EpochPlan.tooMany(
                Int64(wanted.count), 1, spec.granularity ?? Granularity(count: 1, unit: .day)!, CatalogLimits.epochsPerDatasetMax)
        }
        return wanted.sorted().map { key in
            PlannedEpoch(
                key: key, slot: keys.slot(key), expected: survey.epochs[key] ?? Survey.Epoch(rows: 0), sourceMark: "")
        }
    }

    /// nil unless the source has all rows of `existing`, and its new ones can be read apart.
    private func base(_ existing: EpochRecord, for epoch: PlannedEpoch, _ marks: EpochMarks, _ plan: LoadPlan)
        -> EpochBase?
    {
        let hasColumns: Bool = existing.has(plan.columns)
        if plan.append != nil { return EpochBase(existing.segments, mayInherit: hasColumns, sinceAge: nil) }
        // A partial dataset may evict the epoch to make room for this load. A spread one does not.
        guard !reloadsAll, trustsMarks, mayAppend || spec.isSpread, existing.eviction == nil, hasColumns,
            existing.rows < epoch.expected.rows, plan.table.part != nil, plan.table.hasExactParts,
            let age = marks.firstGainedAge(of: existing)
        else { return nil }
        return EpochBase(existing.segments, mayInherit: true, sinceAge: age)
    }

    /// Sorts epochs into those to keep and those to load; what is READY and not wanted retires.
    private func assign(_ wanted: [PlannedEpoch], _ widened: Bool, _ cutoff: Int64?, _ plan: inout LoadPlan) {
        var old = Dictionary(ready.map { ($0.epochID, $0) }, uniquingKeysWith: { $0.version > $1.version ? $0 : $1 })
        let recentMS = recentMS
        let marks: EpochMarks = EpochMarks(plan.table, plan.keys, rules, ranges: wanted.map(\.slot.range))
        for var epoch in wanted {
            let existing = old.removeValue(forKey: epoch.slot.epochID)
            let isOld = recentMS.map { (epoch.slot.range?.endMS ?? Int64.min) <= $0 } ?? false
            let mayStay: Bool = !reloadsAll && !widened && existing?.rows == epoch.expected.rows
            if let existing, mayStay, isOld && existing.has(plan.columns) || trustsMarks && marks.isUnchanged(existing)
            {
                plan.kept.append(existing)
                guard marks.acceptsFormerMarks, marks.isUnchanged(existing) else { continue }
                let mark: String = marks.mark(of: existing.range, columns: existing.columns)
                if mark != existing.sourceMark { plan.newMarks[existing.epochID] = mark }
            } else if let existing, mayStay,
                plan.append != nil || trustsMarks && marks.firstGainedAge(of: existing) != nil
            {
                plan.kept.append(existing)
                plan.newMarks[existing.epochID] = marks.mark(of: existing.range, columns: existing.columns)
            } else {
                epoch.sourceMark = marks.mark(of: epoch.slot.range, columns: plan.columns)
                if let existing, !widened, let base = base(existing, for: epoch, marks, plan) {
                    (plan.bases[epoch.key], epoch.inherited) = (base, base.inherited)
                }
                plan.loads.append(epoch)
                if let existing { plan.retired.append((existing, "replaced by a newer load")) }
            }
        }
        for record in old.values.sorted(by: { $0.epochID < $1.epochID }) {
            let isPast = cutoff.map { cutoff in record.range.map { $0.endMS <= cutoff } ?? false } ?? false
            plan.retired.append((record, isPast ? "past the retention window" : "its rows are gone from the source"))
        }
    }
}
