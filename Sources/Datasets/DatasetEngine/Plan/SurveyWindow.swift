internal import Base
internal import Catalog
internal import DuckDBKit

/// A snapshot without the files whose bounds lie outside a dataset's range of time.
struct SurveyWindow {
    private var table: SourceTable
    private let range: TimeRange
    private let keys: EpochKeys
    private var skippedRows: Int64 = 0
    private var uncertainRows: Int64 = 0

    /// `cutoffMS` is the start of a period. Returns nil where no file would be skipped, or all.
    init?(_ whole: SourceTable, _ keys: EpochKeys, cutoffMS: Int64?) {
        let startMS: Int64? = [keys.filter.startMS, cutoffMS].compactMap { $0 }.max()
        guard startMS != nil || keys.filter.endMS != nil else { return nil }
        (table, self.keys) = (whole, keys)
        range = TimeRange(startMS: startMS ?? .min, endMS: keys.filter.endMS ?? .max)
        table.files = []
        for file in whole.files {
            if file.timeBounds?.overlaps(range) ?? true {
                table.files.append(file)
            } else {
                skippedRows += file.rows ?? 0
            }
        }
        guard !table.files.isEmpty, table.files.count < whole.files.count else { return nil }
        guard !whole.isReadByParts || !whole.hasExactParts else { return }
        // Such a reader takes no list of files. A condition makes it skip them, and cuts those at the range's ends.
        let condition: String = keys.predicate(from: startMS, to: keys.filter.endMS)
        table.relation = "(SELECT * FROM \(whole.relation) WHERE \(condition))"
        if let part = whole.part {
            table.part = { (files) throws(LeibrixError) in "(SELECT * FROM \(try part(files)) WHERE \(condition))" }
        }
        for file in table.files where !encloses(file) { uncertainRows += file.rows ?? 0 }
    }

    private func encloses(_ file: SourceFile) -> Bool {
        guard let bounds = file.timeBounds, !file.mayHaveNullTimes else { return false }
        return bounds.minMS >= range.startMS && bounds.maxMS < range.endMS
    }

    /// The counts of epochs before the cutoff are incomplete.
    func survey(known: [Int64: Survey.Epoch], _ connection: Connection) throws(LeibrixError) -> Survey {
        let inside: [Int64: Survey.Epoch] = known.filter { keys.slot($0.key).range?.endMS ?? .min > range.startMS }
        var survey: Survey = try Survey.take(table, keys, known: inside, connection)
        survey.rowsOutside += skippedRows
        (survey.uncountedRowsMax, survey.isPartial) = (uncertainRows, true)
        return survey
    }
}
