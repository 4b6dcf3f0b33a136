// Writes a parsed pattern for RE2. Streams accept spellings that RE2 does not, and fold case by another rule, so every
// character class is spelled out and no flag is left to RE2.

struct RE2Translation {
    let pattern: RegexPattern
    /// The groups whose positions are used. The others do not capture.
    let groups: [Int]

    /// nil if RE2 might find another match than `RegexMatcher`.
    var text: String? { write(pattern.tree) }

    private func write(_ node: RegexParser.Node) -> String? {
        switch node {
        case .empty: return "(?:)"
        case .character(let character):
            guard pattern.ignoresCase else { return Self.escape(character) }
            let lower: UInt32 = RegexPattern.folded(character)
            return Self.bracket(([lower] + Self.capitals[lower, default: []]).map { $0...$0 }, isNegated: false)
        case .any(let newlineToo): return newlineToo ? "(?s:.)" : "."
        case .set(let number):
            let set: RegexPattern.Set = pattern.sets[number]
            let others: [UInt32] = pattern.ignoresCase ? Self.otherCases(set.ranges) : []
            return Self.bracket(set.ranges + others.map { $0...$0 }, isNegated: set.isNegated)
        case .check(.textStart): return "\\A"
        case .check(.textEnd): return "\\z"
        case .check(.wordEdge): return "\\b"
        // RE2 finds an empty match of \B between the bytes of one character.
        case .check(.notWordEdge): return Self.matchesEmpty(pattern.tree) ? nil : "\\B"
        case .sequence(let parts): return write(parts, separator: "")
        case .either(let options): return write(options, separator: "|")
        case .group(let number, let inner): return write(inner).map { groups.contains(number) ? "(\($0))" : $0 }
        case .repeated(let inner, let least, let most, let isLazy):
            // RE2 leaves a loop after an empty iteration, as in (|a)*, which changes where a match ends.
            if most == nil && !groups.isEmpty && Self.matchesEmpty(inner) { return nil }
            let upper: String = most.map { String($0) } ?? ""
            return write(inner).map { "(?:\($0)){\(least),\(upper)}\(isLazy ? "?" : "")" }
        }
    }

    private func write(_ nodes: [RegexParser.Node], separator: String) -> String? {
        let parts: [String] = nodes.compactMap { write($0) }
        return parts.count == nodes.count ? "(?:\(parts.joined(separator: separator)))" : nil
    }

    private static func matchesEmpty(_ node: RegexParser.Node) -> Bool {
        switch node {
        case .empty, .check: true
        case .character, .any, .set: false
        case .sequence(let parts): parts.allSatisfy(matchesEmpty)
        case .either(let options): options.contains(where: matchesEmpty)
        case .group(_, let inner): matchesEmpty(inner)
        case .repeated(let inner, let least, _, _): least == 0 || matchesEmpty(inner)
        }
    }

    private static func escape(_ character: UInt32) -> String { "\\x{\(String(character, radix: 16))}" }

    /// RE2 would turn [Kk] into a literal and fold it by its own rule. A surrogate, which no text has, prevents that.
    private static func bracket(_ ranges: [ClosedRange<UInt32>], isNegated: Bool) -> String {
        let members: String = ranges.map { "\(escape($0.lowerBound))-\(escape($0.upperBound))" }.joined()
        return isNegated ? "[^\(members)]" : "[\(members)\\x{d800}]"
    }

    private static func otherCases(_ ranges: [ClosedRange<UInt32>]) -> [UInt32] {
        let set: RegexPattern.Set = RegexPattern.Set(ranges: ranges)
        return capitals.flatMap { lower, uppers -> [UInt32] in
            set.contains(lower) || lower < 128 && set.contains(lower - 32) ? [lower] + uppers : []
        }
    }

    /// The characters that fold to each lowercase letter. Only Unicode's first two planes have case.
    private static let capitals: [UInt32: [UInt32]] = {
        let changing: [UInt32] = (0..<0x20000).filter { (character: UInt32) in
            Unicode.Scalar(character)?.properties.changesWhenLowercased == true
        }
        return Dictionary(grouping: changing, by: RegexPattern.folded)
    }()
}
