internal import Base
internal import RE2Kit

/// A call of a regular expression whose pattern is a constant.
struct RegexCall: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
        /// Whether it is somewhere in the text, or is all of it.
        case contains, isWhole
        /// The text of a group of the first match; empty where there is none.
        case extract(Int)
        /// The first match, or all, by a text in which \0 to \9 stand for groups.
        case replace(String, all: Bool)
    }

    var kind: Kind
    @Bytewise var pattern: String
    var ignoresCase = false
    var dotAll = false

    /// nil if RE2 rejects the pattern, or the call uses a group that the pattern lacks.
    func compile() -> RE2Matcher? {
        var wanted: Set<Int> = []
        switch kind {
        case .contains, .isWhole: break
        case .extract(let group):
            guard (0..<Self.groupsMax).contains(group) else { return nil }
            wanted = [group]
        case .replace(let text, _):
            guard let pieces = Self.pieces(text) else { return nil }
            wanted = Set([0] + pieces.compactMap(\.group))
        }
        let flags: String = (ignoresCase ? "(?i)" : "") + (dotAll ? "(?s)" : "")
        return RE2Matcher(flags + pattern, groups: (wanted.max() ?? -1) + 1)
            ?? RegexRespelling.compile(pattern, flags: flags, wanted: wanted)
    }

    private static let groupsMax: Int = 5_000

    /// A replacement's parts: texts, and numbers of groups.
    static func pieces(_ text: String) -> [(text: String, group: Int?)]? {
        var pieces: [(text: String, group: Int?)] = []
        var literal = ""
        var rest = text.unicodeScalars[...]
        while let character = rest.popFirst() {
            guard character == "\\" else {
                literal.unicodeScalars.append(character)
                continue
            }
            guard let next = rest.popFirst() else { return nil }
            if next == "\\" {
                literal.append("\\")
            } else if let digit = Character(next).wholeNumberValue, next.isASCII {
                pieces.append((literal, nil))
                pieces.append(("", digit))
                literal = ""
            } else {
                return nil
            }
        }
        pieces.append((literal, nil))
        return pieces.filter { $0.group != nil || !$0.text.isEmpty }
    }
}
