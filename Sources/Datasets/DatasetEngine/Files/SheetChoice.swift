// Which sheet a dataset reads when its source is a workbook, and not one of its sheets. It stays with the sheet that it
// last read, wherever that stands. A workbook's only sheet may get a new name with each export.
internal import Base
internal import Catalog
internal import TextFiles

struct SheetChoice {
    private let earlier: SheetBindings
    private let earlierNotes: [FileNote]
    private(set) var bindings = SheetBindings()
    private(set) var notes: [FileNote] = []

    init(_ use: SourceUse) { (earlier, earlierNotes) = (use.sheets, use.fileNotes) }

    /// nil for a workbook without values. Throws `undefinedSourceTable` where the sheet is gone, and `ambiguousName`.
    mutating func choose(among sheets: SheetNames, of path: String) throws(LeibrixError) -> String? {
        guard let sheet = try sheet(among: sheets, of: path) else { return nil }
        let others = sheets.filled.filter { $0 != sheet }
        bindings.byPath[path] = .init(sheet: sheet, others: others)
        if !others.isEmpty {
            notes.append(FileNote(.leftOut, "only the sheet \(sqlIdentifier(sheet)) is read", file: path))
        }
        return sheet
    }

    private func sheet(among sheets: SheetNames, of path: String) throws(LeibrixError) -> String? {
        let filled = sheets.filled
        let hint =
            "Correct the workbook, or name a sheet: CREATE OR REPLACE DATASET … FROM catalog.workbook.\"sheet\". "
            + "It has: \(filled.prefix(20).map(sqlIdentifier).joined(separator: ", "))."
        if let bound = earlier.byPath[path], !filled.isEmpty {
            if filled.contains(bound.sheet) { return bound.sheet }
            if filled.count == 1, !bound.others.contains(filled[0]), !sheets.empty.contains(bound.sheet) {
                return filled[0]
            }
            throw LeibrixError(
                .undefinedSourceTable, "\(path): the dataset's sheet \(sqlIdentifier(bound.sheet)) is gone or empty",
                hint: hint)
        }
        guard filled.count > 1 else { return filled.first }
        // A new file of a folder has the sheet of the others. Earlier releases named theirs only in this note.
        let known = filled.filter { sheet in
            let message = "the sheets after the first, \(sqlIdentifier(sheet)), are not read"
            return earlier.byPath.values.contains { $0.sheet == sheet }
                || earlierNotes.contains { $0.file == path && $0.message == message }
        }
        guard known.count == 1 else {
            throw LeibrixError(
                .ambiguousName, "\(path): it has several sheets, and nothing says which is the dataset's", hint: hint)
        }
        return known[0]
    }
}
