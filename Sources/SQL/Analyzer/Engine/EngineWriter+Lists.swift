// A long list of constants is written as one, so that nothing after the analyzer has work for each element:
//
//   x IN (1, 2, …)   =>   x IN (lbx_integer_list('{1,2,…}'))
//
// DuckDBPostgres/rewrites/list_folding.cpp reads it.
internal import Base
internal import SQLSyntax

extension EngineWriter {
    /// The items of IN.
    func list(_ items: [ExpressionSyntax]) -> Phrase { packed(items) ?? "\(items.map(expression))" }

    /// `x = ANY (ARRAY[1, 2, …])` and `x <> ALL (…)` of a long list, as IN and NOT IN. nil for anything else.
    func amongIntegers(_ symbol: String, _ left: ExpressionSyntax, _ array: ExpressionSyntax, isAll: Bool) -> Phrase? {
        guard symbol == (isAll ? "<>" : "="), case .array(let items) = array.kind, case .integer? = items.first?.kind
        else { return nil }
        return packed(items).map { "(\(expression(left)) \("NOT ", if: isAll)IN (\($0)))" }
    }

    /// nil unless they are many, and all whole numbers or all texts without a cast.
    private func packed(_ items: [ExpressionSyntax]) -> Phrase? {
        // Only a client's statement has labels. Other texts are stored, or read by more than the dialect.
        guard items.count >= TextShape.longListMin, text.notes.labelsItems else { return nil }
        let areTexts = if case .string = items[0].kind { true } else { false }
        var array: [UInt8] = []
        for item in items {
            guard text.notes.meanings[item.position] == nil else { return nil }
            array.append(UInt8(ascii: array.isEmpty ? "{" : ","))
            switch (item.kind, areTexts) {
            case (.integer(let number), false): array += String(number).utf8
            case (.decimal(let digits), false) where Int64(digits) != nil: array += digits.utf8
            case (.string(let string), true): guard Self.appendQuoted(string, to: &array) else { return nil }
            default: return nil
            }
        }
        let constant = sqlString(String(decoding: array, as: UTF8.self) + "}")
        return "\(at: items[0].position)\(sql: areTexts ? "lbx_text_list" : "lbx_integer_list")(\(sql: constant))"
    }

    /// False for a text with a brace, which its reader would take for an inner array's.
    private static func appendQuoted(_ string: String, to array: inout [UInt8]) -> Bool {
        let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
        array.append(quote)
        for byte in string.utf8 {
            if byte == UInt8(ascii: "{") { return false }
            if byte == quote || byte == backslash { array.append(backslash) }
            array.append(byte)
        }
        array.append(quote)
        return true
    }
}
