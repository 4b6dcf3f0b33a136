internal import Base

/// The cells of a sheet that have a value, one at a time and by rising rows.
struct SheetCells {
    /// What `value` holds.
    enum Storage { case number, boolean, sharedString, text }

    private static let rowsMax = 1 << 20

    private let xml: XMLReader
    private var lastFilledRow = 1
    /// Counted from 1.
    private(set) var row = 0
    /// Counted from 0.
    private(set) var column = -1
    private(set) var storage = Storage.text
    private(set) var style = 0
    private(set) var value: [UInt8] = []
    /// The first row with a formula that was saved without its result.
    private(set) var uncomputedRow: Int?
    /// The lowest row in which cells are merged with those below. Known at the end.
    private(set) var lastMergedRow: Int?

    init(_ xml: XMLReader) { self.xml = xml }

    /// False at the end.
    mutating func next() throws(LeibrixError) -> Bool {
        while try xml.next() {
            if xml.starts("c") {
                if try readCell() { return true }
            } else if xml.starts("row") {
                (row, column) = (xml["r"].flatMap { Int($0) } ?? row + 1, -1)
                guard (1...Self.rowsMax).contains(row) else { throw WorkbookArchive.damaged }
            } else if xml.starts("mergeCell") {
                let rows = (xml["ref"] ?? "").split(separator: ":").compactMap { Int($0.drop(while: \.isLetter)) }
                guard rows.count == 2, rows[0] < rows[1], rows[0] < lastFilledRow else { continue }
                lastMergedRow = max(lastMergedRow ?? 0, rows[0])
            }
        }
        return false
    }

    /// Returns whether it has a value.
    private mutating func readCell() throws(LeibrixError) -> Bool {
        if let reference = xml["r"] { locate(reference) } else { column += 1 }
        let type = xml["t"] ?? "n"
        storage = type == "n" ? .number : type == "s" ? .sharedString : type == "b" ? .boolean : .text
        style = xml["s"].flatMap { Int($0) } ?? 0
        value.removeAll(keepingCapacity: true)
        var (inline, isFormula): ([UInt8], Bool) = ([], false)
        while try xml.next(), !xml.ends("c") {
            if xml.starts("v") {
                try xml.readText(into: &value)
            } else if xml.starts("is") {
                try xml.readString("is", into: &inline)
            } else if xml.starts("f") {
                isFormula = true
            }
        }
        // Where a cell has both, its type says which counts.
        if !inline.isEmpty, type == "inlineStr" || value.isEmpty { (value, storage) = (inline, .text) }
        guard !value.isEmpty else {
            if isFormula, storage != .text { uncomputedRow = uncomputedRow ?? row }
            return false
        }
        guard column >= 0, (lastFilledRow...Self.rowsMax).contains(row) else { throw WorkbookArchive.damaged }
        lastFilledRow = row
        return true
    }

    /// By a reference such as `AB12`.
    private mutating func locate(_ reference: String) {
        var (letters, number) = (0, 0)
        for byte in reference.utf8.prefix(12) {
            if byte.isLetter { letters = letters * 26 + Int(byte & 0x1F) }
            if byte.isDigit { number = number * 10 + Int(byte - Byte.zero) }
        }
        column = letters - 1
        if number > 0 { row = number }
    }
}
