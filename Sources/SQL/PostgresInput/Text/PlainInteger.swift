// Whole numbers as most clients write them: digits, a minus before them at most. What is written otherwise, or does not fit, is for
// PostgreSQL's input functions, and so are their errors.
package import Columnar

package enum PlainInteger {
    /// The greatest number of a type that is read here; nil for other types.
    package static func limit(_ type: DataType) -> Int64? {
        switch type {
        case .smallInt: Int64(Int16.max)
        case .integer: Int64(Int32.max)
        case .bigInt: .max
        default: nil
        }
    }

    package static func value(_ text: Span<UInt8>, limit: Int64) -> Int64? {
        guard !text.isEmpty, text.count <= 18 else { return nil }
        let isNegative = text[0] == 0x2D
        guard !isNegative || text.count > 1 else { return nil }
        var number: Int64 = 0
        for place in (isNegative ? 1 : 0)..<text.count {
            let digit = text[place] &- 0x30
            guard digit <= 9 else { return nil }
            number = number &* 10 &+ Int64(digit)
        }
        return number <= limit ? (isNegative ? -number : number) : nil
    }
}
