// Numbers as spreadsheets of different countries write them: 1234.5, 1,234.5, 1234,5 and 1.234,5. What the marks mean is learnt from numbers that
// can be read in one way only; one that may be read in two ways is refused until then, never guessed.

package struct NumberSpelling {
    package struct Doubt: Error {
        package let reason: String
    }

    private static let point: UInt8 = 46
    private static let comma: UInt8 = 44

    /// What stands before the fraction; nil until a number has told.
    private(set) var mark: UInt8?
    /// A number like 1.234 was read as it stands: a decimal comma behind it would make it another.
    private var hasDoubtful = false

    package init(mark: UInt8?) { self.mark = mark }

    /// The number as 1234.5, or nil when it is written so. Throws for what may mean two numbers.
    package mutating func plain(_ text: ArraySlice<UInt8>) throws(Doubt) -> [UInt8]? {
        guard let last = text.lastIndex(where: { $0 == Self.point || $0 == Self.comma }) else { return nil }
        let kind = text[last]
        let isAlone = text[..<last].allSatisfy { $0 != Self.point && $0 != Self.comma }
        let isGroup = text[(last + 1)...].count == 3 && text[(last + 1)...].allSatisfy { $0 &- 48 < 10 }
        if mark == nil {
            let isMixed = text[..<last].contains(kind == Self.point ? Self.comma : Self.point)
            if isMixed || isAlone && !isGroup {
                guard kind == Self.point || !hasDoubtful else { throw doubt(text) }
                mark = kind
            } else if isAlone {
                guard kind == Self.point else { throw doubt(text) }
                hasDoubtful = true
                return nil
            }
        }
        let decimal = mark ?? (kind == Self.point ? Self.comma : Self.point)
        if decimal == Self.point, isAlone, kind == Self.point { return nil }
        return Self.joined(text, decimal)
    }

    private func doubt(_ text: ArraySlice<UInt8>) -> Doubt {
        Doubt(reason: "\"\(String(decoding: text.prefix(80), as: UTF8.self))\" may have a decimal comma or one between thousands")
    }

    /// Without what stands between thousands; nil, and so no number, where that does not stand between groups of three.
    private static func joined(_ text: ArraySlice<UInt8>, _ decimal: UInt8) -> [UInt8]? {
        let group = decimal == point ? comma : point
        let whole = text.prefix { $0 != decimal }
        let groups = whole.split(separator: group, omittingEmptySubsequences: false)
        guard groups.dropFirst().allSatisfy({ $0.count == 3 }), groups.count == 1 || !groups[0].isEmpty else { return nil }
        let fraction = text[whole.endIndex...].dropFirst()
        return Array(groups.joined()) + (whole.endIndex < text.endIndex ? [point] + fraction : [])
    }
}
