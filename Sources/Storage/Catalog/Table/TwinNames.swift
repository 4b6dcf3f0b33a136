// "Id" and id are two names. The engine compares names without regard to case, so of names that differ in case alone those with capitals have
// another one there: the name, and behind it which letters are capitals. All others are the engine's as they are, and so is every name of a
// directory that was written when two such names could not be.
//
//   "Id"  ->  Id⁠1⁠      between two word joiners (U+2060), in hexadecimal: a bit a letter that is a capital

/// The names of a catalog that the engine could not tell from another: of relations in a schema, and of columns in a table.
public struct TwinNames: Sendable, Hashable {
    private static let mark: Character = "\u{2060}"
    private var names: Set<String> = []

    public init() {}

    public var isEmpty: Bool { names.isEmpty }

    /// Adds those among names that must differ.
    mutating func add(among names: [String]) {
        guard names.contains(where: { TableCatalog.folded($0) != $0 }) else { return }
        var counts: [String: Int] = [:]
        for name in names { counts[TableCatalog.folded(name), default: 0] += 1 }
        for name in names where counts[TableCatalog.folded(name)] != 1 && TableCatalog.folded(name) != name { self.names.insert(name) }
    }

    /// What the engine calls it.
    public func engineName(_ name: String) -> String {
        guard names.contains(name) else { return name }
        var capitals: UInt64 = 0
        for (place, byte) in name.utf8.enumerated() where byte >= 65 && byte <= 90 { capitals ^= 1 &<< UInt64(place & 63) }
        return "\(name)\(Self.mark)\(String(capitals, radix: 16))\(Self.mark)"
    }

    /// Every name that is another one there, and that one.
    public var engineNames: [String: String] { Dictionary(uniqueKeysWithValues: names.map { ($0, engineName($0)) }) }

    /// A text of the engine's, names in it as they are here.
    public static func shown(_ text: String) -> String {
        guard text.contains(mark) else { return text }
        return text.split(separator: mark, omittingEmptySubsequences: false).enumerated().filter { $0.offset % 2 == 0 }.map { String($0.element) }.joined()
    }

    /// SQL in which quoted names are the engine's. Strings stay as they are. O(length).
    public func applied(to sql: String) -> String {
        guard !isEmpty else { return sql }
        var result = ""
        var rest = sql.unicodeScalars[...]
        while let start = rest.firstIndex(where: { $0 == "\"" || $0 == "'" }) {
            let quote = rest[start]
            result += String(rest[..<start])
            rest = rest[rest.index(after: start)...]
            let end = rest.firstIndex(of: quote) ?? rest.endIndex
            let inside = String(rest[..<end])
            result += quote == "\"" ? "\"\(engineName(inside))\"" : "'\(inside)'"
            rest = rest[end...].dropFirst()
        }
        return result + String(rest)
    }
}

extension TableCatalog {
    /// Names that the engine cannot tell apart. O(all names) the first time it is asked.
    public var twins: TwinNames { storedTwins }
}
