internal import RE2Kit

/// Searches with RE2. Stored streams must keep their results, so the few patterns that RE2 rejects or answers
/// differently go to the backtracking matcher.
enum RegexSearch {
    /// With RE2's number for each of the pattern's groups.
    case re2(RE2Matcher, numbers: [Int])
    case backtracking(RegexMatcher)

    /// `groups` are those that `bounds` will be asked for.
    init(_ pattern: RegexPattern, groups: [Int]) {
        let captured: [Int] = groups.isEmpty ? [] : Set(groups + [0]).sorted()
        let text: String? = RE2Translation(pattern: pattern, groups: captured).text
        if let text, let matcher = RE2Matcher(text, groups: captured.count) {
            self = .re2(matcher, numbers: (0...pattern.groups).map { captured.firstIndex(of: $0) ?? -1 })
        } else {
            self = .backtracking(RegexMatcher(pattern))
        }
    }

    func find(_ text: Memory, count: Int, from start: Int = 0, isWhole: Bool = false) -> Bool {
        switch self {
        case .re2(let matcher, _): unsafe matcher.find(text.base, count: count, from: start, isWhole: isWhole)
        case .backtracking(let matcher): matcher.find(text, count: count, from: start, isWhole: isWhole)
        }
    }

    /// A group's byte offsets in the last match; -1 if it took no part.
    func bounds(of group: Int) -> (start: Int, end: Int) {
        switch self {
        case .re2(let matcher, let numbers): matcher.bounds(of: numbers[group])
        case .backtracking(let matcher): (matcher.places[group * 2], matcher.places[group * 2 + 1])
        }
    }
}
