internal import Base
internal import Platform
internal import Testing
internal import Waiting

@testable internal import StreamEngine

/// RE2 gives the answers of the backtracking matcher, which earlier releases used for every pattern.
@Suite struct RegexSearchTests {
    private static let atoms: [String] = [
        "a", "a", "b", "A", "k", "ä", "σ", ".", "[ab]", "[^a]", "[Aa]", "[Kk]", "[Ä-Ö]", "[A-Z]", "\\w", "\\W", "\\s",
        "^", "$", "\\b", "\\B", "()", "{", "[[:^lower:]]", "\\x{212a}",
    ]
    private static let letters: [String] = [
        "a", "a", "a", "b", "b", "A", "K", "\u{212a}", "ä", "Ä", "ς", "Σ", "ſ", " ", "\n",
    ]
    private static let repeats: [String] = ["*", "+", "?", "*?", "+?", "??", "{2}", "{0,2}", "{1,2}?", "{2,}", "{0}"]

    private func pattern(_ maker: inout RandomExpressions, depth: Int) -> String {
        if depth == 0 { return maker.pick(Self.atoms) + (maker.below(3) == 0 ? maker.pick(Self.repeats) : "") }
        let parts: [String] = (0...maker.below(3)).map { _ in pattern(&maker, depth: maker.below(depth)) }
        let group: String = maker.pick(["(", "(?:", "(?<a b>"]) + parts.joined(separator: maker.pick(["", "|"])) + ")"
        return group + (maker.below(3) == 0 ? maker.pick(Self.repeats) : "")
    }

    private func answer(_ search: RegexSearch, _ text: String, _ groups: [Int], from: Int, isWhole: Bool) -> [Int]? {
        let arena: Arena = Arena()
        defer { withExtendedLifetime(arena) {} }
        let bytes: Memory = arena.take(bytes: text.utf8.count)
        for (index, byte) in text.utf8.enumerated() { bytes.store(byte, at: index) }
        guard search.find(bytes, count: text.utf8.count, from: from, isWhole: isWhole) else { return nil }
        return groups.flatMap { [search.bounds(of: $0).start, search.bounds(of: $0).end] }
    }

    @Test func equalsTheBacktrackingMatcher() throws {
        var translated: Int = 0
        for seed in UInt64(0)..<sized(2_500, soak: 50_000) {
            var maker: RandomExpressions = RandomExpressions(random: SeededGenerator(seed: seed))
            let source: String = pattern(&maker, depth: 3) + pattern(&maker, depth: maker.below(2))
            let parsed = try #require(RegexPattern(source, ignoresCase: seed % 7 == 0, dotAll: seed % 2 == 0))
            let groups: [Int] = seed % 3 == 0 ? [] : [0, maker.below(parsed.groups + 1)]
            let search: RegexSearch = RegexSearch(parsed, groups: groups)
            guard case .re2 = search else { continue }
            translated += 1
            let reference: RegexSearch = .backtracking(RegexMatcher(parsed))
            for round in 0..<12 {
                let letters: [String] = (0..<maker.below(7)).map { _ in maker.pick(Self.letters) }
                let isWhole: Bool = groups.isEmpty && round % 2 == 0
                let start: Int = round % 4 == 1 ? letters.first?.utf8.count ?? 0 : 0
                let found = [search, reference].map {
                    answer($0, letters.joined(), groups, from: start, isWhole: isWhole)
                }
                #expect(found[0] == found[1], "seed \(seed): \(source) in \(letters)")
            }
        }
        #expect(translated > 1_000)
    }

    @Test(arguments: [("(a{0,40}){30}", 2), ("(|a)*", 2), ("a|\\x{110000}", 1)])
    func keepsWhatRE2RejectsOrChanges(_ source: String, _ end: Int) throws {
        let parsed: RegexPattern = try #require(RegexPattern(source, ignoresCase: false, dotAll: false))
        #expect(answer(RegexSearch(parsed, groups: [0]), "aa", [0], from: 0, isWhole: false) == [0, end])
    }
}
