// An epoch's mark hashes the files that may hold its rows, what the table has for all files, and the ids of the columns
// that it has or that choose its rows.
// Marks are stored, so another spelling makes the next refresh compare every epoch with its source.
internal import Catalog
internal import Columnar

/// What a dataset adds to the marks of its source's files.
struct MarkRules: Sendable {
    /// The columns that choose rows and are not loaded.
    var filterColumns: [ColumnDefinition] = []
    /// The READY epochs may have marks of a release before 0.8.
    var acceptsFormerMarks: Bool = false
}

/// The marks of some periods of one snapshot. Making it costs one binary search for each file.
struct EpochMarks {
    /// How many of an epoch's newest commits are taken away to find the files that it was loaded from.
    private static let addedAgesMax: Int = 32

    private let table: SourceTable
    private let hasPeriods: Bool
    /// Places in `table.files`, in the order of the files' marks. nil stands for the rows without a time.
    private var touching: [TimeRange?: [Int]] = [:]
    /// Folded names of the columns that have a value in files which lack them.
    private let defaulted: Set<String>
    private let filterMarks: [String]
    let acceptsFormerMarks: Bool

    init(_ table: SourceTable, _ keys: EpochKeys, _ rules: MarkRules, ranges: [TimeRange?]) {
        (self.table, hasPeriods) = (table, keys.timeColumn != nil)
        filterMarks = rules.filterColumns.sorted { $0.foldedName < $1.foldedName }.map {
            "\($0.type)|\(table.origins[$0.foldedName]?.id ?? "")|\(table.mappedNames[$0.foldedName] ?? "")"
        }
        // Former marks do not show that another column has taken such a column's name.
        acceptsFormerMarks = rules.acceptsFormerMarks && (rules.filterColumns.isEmpty || table.origins.isEmpty)
        defaulted = Set(table.columns.map(\.foldedName).filter { table.origins[$0]?.hasDefault == true })
        let periods: SortedPeriods = SortedPeriods(hasPeriods ? ranges.compactMap { $0 } : [])
        var places: [[Int]] = periods.ranges.map { _ in [] }
        for place in table.files.indices.sorted(by: { table.files[$0].mark < table.files[$1].mark }) {
            if !hasPeriods || table.files[place].mayHaveNullTimes { touching[nil, default: []].append(place) }
            for period in periods.overlapping(table.files[place].timeBounds) { places[period].append(place) }
        }
        for (range, files) in zip(periods.ranges, places) { touching[range] = files }
    }

    func mark(of range: TimeRange?, columns: [ColumnDefinition]) -> String { mark(of: files(of: range), columns) }

    /// Whether what `epoch` holds is still what the source has for its rows and columns.
    func isUnchanged(_ epoch: EpochRecord) -> Bool { isLoaded(epoch, from: files(of: epoch.range)) }

    /// The age of the oldest file that the epoch has gained, if all its others are unchanged. The source then still has
    /// all of its rows, so an equal count proves that the newer files have none of this epoch.
    func firstGainedAge(of epoch: EpochRecord) -> Int64? {
        let places: [Int] = files(of: epoch.range)
        return Set(places.map { table.files[$0].age }).sorted(by: >).prefix(Self.addedAgesMax).first { age in
            isLoaded(epoch, from: places.filter { table.files[$0].age < age })
        }
    }

    /// The age of the oldest file that has come since these epochs were loaded, if they have lost and changed none.
    func firstGainedAge(ofAll epochs: [EpochRecord]) -> Int64? {
        var unseen: Set<Int> = Set(table.files.indices)
        var ages: [Int64] = []
        for epoch in epochs {
            unseen.subtract(files(of: epoch.range))
            guard !isUnchanged(epoch) else { continue }
            guard let age = firstGainedAge(of: epoch) else { return nil }
            ages.append(age)
        }
        return (ages + unseen.map { table.files[$0].age }).min()
    }

    private func files(of range: TimeRange?) -> [Int] { touching[hasPeriods ? range : nil] ?? [] }

    private func isLoaded(_ epoch: EpochRecord, from places: [Int]) -> Bool {
        guard defaulted.isEmpty || defaulted.isSubset(of: epoch.columns.map(\.foldedName)) else { return false }
        return epoch.sourceMark == mark(of: places, epoch.columns)
            || acceptsFormerMarks && epoch.sourceMark == formerMark(of: places, epoch.columns)
    }

    private func mark(of places: [Int], _ columns: [ColumnDefinition]) -> String {
        let names: [String] = table.mappedNames.isEmpty ? [] : columns.compactMap { table.mappedNames[$0.foldedName] }
        return MarkHash.of(
            [table.sharedMark] + places.map { table.files[$0].mark } + ids(columns) + names + filterMarks)
    }

    private func formerMark(of places: [Int], _ columns: [ColumnDefinition]) -> String {
        let files: [String] = places.map { table.files[$0].formerMark ?? table.files[$0].mark }
        return MarkHash.of([table.sharedMark] + files.sorted() + ids(columns))
    }

    private func ids(_ columns: [ColumnDefinition]) -> [String] {
        table.origins.isEmpty ? [] : columns.map { table.origins[$0.foldedName]?.id ?? "" }
    }
}

/// Periods of one granularity, each once and in order.
struct SortedPeriods {
    let ranges: [TimeRange]

    init(_ ranges: [TimeRange]) { self.ranges = Set(ranges).sorted { $0.startMS < $1.startMS } }

    /// Returns places in `ranges`. Unknown bounds overlap all.
    func overlapping(_ bounds: TimeBounds?) -> Range<Int> {
        guard let bounds else { return ranges.indices }
        let first: Int = ranges.countOfPrefix { $0.endMS <= bounds.minMS }
        return first..<max(first, ranges.countOfPrefix { $0.startMS <= bounds.maxMS })
    }
}

extension Array {
    /// A binary search, for a condition that holds for the first elements and for no later one.
    func countOfPrefix(where holds: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if holds(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
