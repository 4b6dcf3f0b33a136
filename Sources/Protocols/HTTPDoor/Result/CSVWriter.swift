internal import Columnar
internal import Reactor
internal import ValueFormats

/// RFC 4180. NULL is an empty field, and an empty text is `""`.
struct CSVWriter {
    /// Puts an apostrophe before text that a spreadsheet would run as a formula.
    let escapesFormulas: Bool
    private let cell = ByteBuffer()
    private let text = ValueText(context: FormatContext())

    init(escapesFormulas: Bool) { self.escapesFormulas = escapesFormulas }

    func appendHeader(_ names: [String], to out: ByteBuffer) {
        for (index, name) in names.enumerated() {
            if index > 0 { out.append(",") }
            cell.append(name)
            appendCell(isText: true, to: out)
        }
        if !names.isEmpty { out.append("\r\n") }
    }

    func append(_ batch: Batch, _ row: Int, to out: ByteBuffer) {
        for (index, column) in batch.columns.enumerated() {
            if index > 0 { out.append(",") }
            guard column.isValid(row) else { continue }
            text.append(column, row, to: cell)
            switch column.type.base {
            case .varchar, .enumeration, .union, .other: appendCell(isText: true, to: out)
            default: appendCell(isText: false, to: out)
            }
        }
        out.append("\r\n")
    }

    private func appendCell(isText: Bool, to out: ByteBuffer) {
        let quote = UInt8(ascii: "\"")
        let isFormula = escapesFormulas && isText && startsFormula
        // Semicolons and tabs separate fields in some locales.
        let isQuoted = cell.isEmpty || (0..<cell.count).contains { cell[$0] < 32 || "\",;".utf8.contains(cell[$0]) }
        if isQuoted { out.append(quote) }
        if isFormula { out.append("'") }
        for index in 0..<cell.count {
            if cell[index] == quote { out.append(quote) }
            out.append(cell[index])
        }
        if isQuoted { out.append(quote) }
        cell.consume(cell.count)
    }

    private var startsFormula: Bool {
        guard let first = (0..<cell.count).first(where: { cell[$0] > 32 }) else { return false }
        // A signed number is harmless, and exact numerics are held as text.
        return "=+-@".utf8.contains(cell[first])
            && Double(String(decoding: cell.bytes(at: 0, count: cell.count), as: UTF8.self)) == nil
    }
}
