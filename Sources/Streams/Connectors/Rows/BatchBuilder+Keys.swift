internal import Columnar

extension BatchBuilder {
    /// Appends a value of the row that is being built, an integer or a text, as a record's key has it. For `json` that
    /// is the value alone. False for NULL.
    package func appendKey(_ index: Int, as format: TopicKey.Format, to out: inout [UInt8]) -> Bool {
        let column = columns[index]
        guard column.isValid(count) else { return false }
        if column.type == .varchar {
            guard format == .json else {
                column.appendText(count, to: &out)
                return true
            }
            var text: [UInt8] = []
            column.appendText(count, to: &text)
            Column.quote(text.span, &out)
            return true
        }
        let number = column.integer(count)
        guard format == .binary else {
            out.append(contentsOf: String(number).utf8)
            return true
        }
        for byte in (0..<column.width).reversed() { out.append(UInt8(truncatingIfNeeded: number >> (byte * 8))) }
        return true
    }
}
