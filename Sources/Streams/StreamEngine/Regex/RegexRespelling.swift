// Stored streams may have patterns that RE2 rejects, since releases up to 0.8 had a parser of their own. This writes
// such a pattern in a form that RE2 takes:
//
//   (?<year>\d+)       (\d+)                  any name of a group, also a repeated one
//   (a{1,3}b){500}     (aa?a?b){500}          nested counts, whose product RE2 limits to 1,000
//   {2}                \{2}                   a count that follows nothing is text
//   \x{ffffff}         \x{10ffff}             a code point beyond Unicode becomes the last noncharacter
internal import RE2Kit

enum RegexRespelling {
    private static let bytesMax: Int = 1 << 20
    private static let capturesMax: Int = 1_000
    /// An escape, a class, a group's opening, a count with its least, comma, most and `?`, or any other character.
    private static let token: String = [
        #"(?s)\\x\{\w*\}|\\x..|\\."#, #"\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]"#, #"\(\?(?:P?<[^>]*>|i\)|:)"#,
        #"\{(\d{1,4})(,(\d{1,4})?)?\}(\?)?"#, ".",
    ].joined(separator: "|")

    /// `wanted` has the groups whose bounds are asked for. The others do not capture.
    static func compile(_ pattern: String, flags: String, wanted: Set<Int>) -> RE2Matcher? {
        let clamped: String = matches(#"(?s)(\\x\{(?:1[1-9a-fA-F]|[2-9a-fA-F]\w)\w{4}\})|\\?."#, groups: 2, in: pattern)
            .map { $0[1].isEmpty ? $0[0] : #"\x{10ffff}"# }.joined()
        guard let pieces = pieces(of: clamped, wanted: wanted) else { return nil }
        let numbers: [Int] = pieces.compactMap(groupNumber)
        guard numbers.count <= capturesMax else { return nil }
        let text: String = flags + pieces.map { groupNumber($0) == nil ? $0 : "(" }.joined()
        return RE2Matcher(text, groups: wanted.isEmpty ? 0 : numbers.count + 1, numbers: [0] + numbers)
    }

    /// The opening of a wanted group is the piece `(` with its number, which stays with the group's copies.
    private static func groupNumber(_ piece: String) -> Int? { piece.hasPrefix("(") ? Int(piece.dropFirst()) : nil }

    private static func pieces(of pattern: String, wanted: Set<Int>) -> [String]? {
        var pieces: [String] = []
        // Indexes into `pieces`: of the groups that are open, and of what a count would repeat.
        var (opened, atom): ([Int], Int?) = ([], nil)
        var (groups, room): (Int, Int) = (0, bytesMax)
        for match in matches(token, groups: 5, in: pattern) {
            let piece: String = match[0]
            if let least = Int(match[1]), let first = exchange(&atom, with: nil) {
                let (unit, most): ([String], Int?) = (Array(pieces[first...]), match[2].isEmpty ? least : Int(match[3]))
                // Copies of captures are slow, so the innermost count around one stays.
                if unit.contains(where: { groupNumber($0) != nil }), !unit.contains(where: { $0.hasPrefix("{") }) {
                    pieces.append(piece)
                    continue
                }
                room -= unit.joined().utf8.count * (most ?? least + 1)
                guard least <= most ?? least, room >= 0 else { return nil }
                let optional: [String] = unit + [(most == nil ? "*" : "?") + match[4]]
                let copies: [[String]] =
                    Array(repeating: unit, count: least)
                    + Array(repeating: optional, count: (most ?? least + 1) - least)
                pieces.replaceSubrange(first..., with: ["(?:"] + copies.flatMap(\.self) + [")"])
            } else if piece.hasPrefix("("), piece != "(?i)" {
                groups += piece == "(?:" ? 0 : 1
                opened.append(pieces.count)
                pieces.append(piece != "(?:" && wanted.contains(groups) ? "(\(groups)" : "(?:")
                atom = nil
            } else {
                atom = piece == ")" ? opened.popLast() : ["|", "(?i)"].contains(piece) ? nil : pieces.count
                pieces.append(piece.hasPrefix("{") ? "\\" + piece : piece)
            }
        }
        return wanted.allSatisfy { $0 <= groups } ? pieces : nil
    }

    /// The texts of each match's groups.
    private static func matches(_ pattern: String, groups: Int, in text: String) -> [[String]] {
        let (matcher, bytes): (RE2Matcher?, [UInt8]) = (RE2Matcher(pattern, groups: groups), Array(text.utf8))
        var (found, offset): ([[String]], Int) = ([], 0)
        while let matcher, unsafe matcher.find(bytes, count: bytes.count, from: offset, isWhole: false) {
            offset = matcher.bounds(of: 0).end
            let bounds: [(start: Int, end: Int)] = (0..<groups).map { matcher.bounds(of: $0) }
            found.append(bounds.map { $0.start < 0 ? "" : String(decoding: bytes[$0.start..<$0.end], as: UTF8.self) })
        }
        return found
    }
}
