// A snapshot that is what the dataset serves, and some files more. Only those are read: the other rows of their epochs come from the segments
// that hold them already.
//
// No list of files is stored for this. The oldest files that together have as many rows as the dataset are a guess, and the marks of the
// epochs, which hash the files that they were made of, prove it or not. Where deletes hide the files' counts, the marks give the guess too.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

struct Append: Sendable {
    /// The new files as a table.
    let table: SourceTable
    let oldFiles: [SourceFile]
    /// Every READY epoch, by key.
    let epochs: [Int64: EpochRecord]
    private let dataDirectory: String

    /// nil where something else happened to the table too, or the dataset leaves rows out. `isComplete`: the `ready`
    /// epochs have all rows of some snapshot, which counts prove otherwise.
    init?(
        _ whole: SourceTable, _ keys: EpochKeys, _ rules: MarkRules, ready: [EpochRecord], isComplete: Bool,
        dataDirectory: String
    ) {
        guard whole.part != nil, whole.hasExactParts, keys.keepsAllRows else { return nil }
        var (old, new) = (whole, whole)
        let files = whole.files.sorted { $0.age < $1.age }
        var count: Int = 0
        if whole.rowsTotal != nil {
            count = Self.countOfOldest(files, holding: ready.reduce(0) { $0 + $1.rows })
        } else if isComplete, whole.hasDeletions,
            let age = EpochMarks(whole, keys, rules, ranges: ready.map(\.range)).firstGainedAge(ofAll: ready)
        {
            // Each older file is in some epoch's mark, so it was in that snapshot, with the same deletes.
            count = files.countOfPrefix { $0.age < age }
        }
        guard count > 0, count < files.count else { return nil }
        (old.files, new.files) = (Array(files[..<count]), Array(files[count...]))
        var epochs: [Int64: EpochRecord] = [:]
        let marks: EpochMarks = EpochMarks(old, keys, rules, ranges: ready.map(\.range))
        for epoch in ready {
            guard let key = keys.key(of: epoch), marks.isUnchanged(epoch) else { return nil }
            epochs[key] = epoch
        }
        new.isReadByParts = true
        if whole.rowsTotal != nil { new.rowsTotal = new.files.reduce(0) { $0 + ($1.rows ?? 0) } }
        (table, oldFiles) = (new, old.files)
        self.epochs = epochs
        self.dataDirectory = dataDirectory
    }

    /// How many of the oldest files have exactly so many rows; 0 if none do.
    private static func countOfOldest(_ files: [SourceFile], holding rows: Int64) -> Int {
        var (count, left) = (0, rows)
        // Files of one age may share a manifest, and are not read apart.
        while count < files.count, left > 0 || files[count].rows == 0 || count > 0 && files[count].age == files[count - 1].age {
            left -= files[count].rows ?? 0
            count += 1
        }
        return left == 0 ? count : 0
    }

    private func segments(_ epoch: EpochRecord) throws(LeibrixError) -> [MappedSegment] {
        try epoch.segments.map { file throws(LeibrixError) in try SegmentFile.map(dataDirectory + "/" + file.path) }
    }

    /// Of the whole snapshot.
    func survey(_ keys: EpochKeys, _ connection: Connection) throws(LeibrixError) -> Survey {
        var survey = try Survey.take(table, keys, known: [:], connection)
        survey.isPartial = true
        for (key, epoch) in epochs {
            var held = Survey.Epoch(rows: epoch.rows)
            // An epoch without new rows is kept, so nothing is validated against its bounds.
            guard survey.epochs[key]?.rows ?? 0 > 0 else {
                survey.epochs[key] = held
                continue
            }
            if let recorded = epoch.timeBounds, let time = epoch.columns.firstIndex(where: { $0.foldedName == keys.timeColumn.map(ColumnDefinition.folded) }) {
                let exact = EpochValidation.bounds(try segments(epoch), time, epoch.columns[time].type)
                (held.minMicros, held.maxMicros) = (
                    exact?.min ?? Int64(clamping: Int128(recorded.minMS) * 1_000), exact?.max ?? Int64(clamping: Int128(recorded.maxMS) * 1_000)
                )
            }
            survey.epochs[key, default: Survey.Epoch(rows: 0)].add(held)
        }
        return survey
    }
}
