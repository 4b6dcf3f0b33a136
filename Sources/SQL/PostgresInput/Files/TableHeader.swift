// The line of a file that names its columns, as people leave it: other letter cases, blanks round the names, an empty column at the end.
internal import Base

package struct TableHeader: Sendable, Hashable {
    /// Lines that may stand above the names: a title, who exported it and when.
    package static let linesAboveMax = 20
    /// What else than a comma separates fields in files that are called comma-separated.
    package static let separators: [UInt8] = [0x2C, 0x3B, 0x09, 0x7C]

    /// The place among the columns that each field has; nil for a field without a name and for names of no column.
    package private(set) var places: [Int?] = []
    /// Names of no column.
    package private(set) var unknown: [String] = []
    /// Columns that no field names.
    package private(set) var missing: [String] = []
    /// Every name but the first begins with a blank: one stands behind each separator.
    package private(set) var hasBlanks = false

    /// nil for a line that names no column.
    package init?(_ names: [String], columns: [String]) {
        let folded = columns.map(Self.folded)
        var isNamed = [Bool](repeating: false, count: columns.count)
        for name in names {
            let text = Self.folded(name)
            // As it is spelled first: two columns may differ in case alone.
            let exact = columns.indices.first { !isNamed[$0] && columns[$0] == Self.trimmed(name) }
            let place = exact ?? folded.indices.first { !isNamed[$0] && folded[$0] == text }
            if let place { isNamed[place] = true }
            places.append(place)
            if place == nil, !text.isEmpty { unknown.append(Self.trimmed(name)) }
        }
        guard isNamed.contains(true) else { return nil }
        missing = columns.indices.filter { !isNamed[$0] }.map { columns[$0] }
        hasBlanks = names.count > 1 && names.dropFirst().allSatisfy { $0.hasPrefix(" ") && !$0.allSatisfy { $0 == " " } }
    }

    /// Names for a message.
    package static func listed(_ names: [String]) -> String {
        names.prefix(5).map { "\"\($0)\"" }.joined(separator: ", ") + (names.count > 5 ? " and more" : "")
    }

    private static func trimmed(_ name: String) -> String {
        let scalars = name.unicodeScalars
        let isBlank = { (scalar: Unicode.Scalar) in scalar.properties.isWhitespace || scalar == "\u{FEFF}" }
        guard let first = scalars.firstIndex(where: { !isBlank($0) }), let last = scalars.lastIndex(where: { !isBlank($0) }) else { return "" }
        return String(scalars[first...last])
    }

    private static func folded(_ name: String) -> String { trimmed(name).lowercased() }
}
