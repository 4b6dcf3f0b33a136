import Base
import Platform
import Testing

@testable import StreamEngine

/// Patterns that RE2 rejects, and that stored streams may have, keep the answers of release 0.8.
@Suite struct RegexRespellingTests {
    private func replaced(_ pattern: String, by replacement: String, in text: String) -> String? {
        guard let runner = RegexRunner(RegexCall(kind: .replace(replacement, all: true), pattern: pattern)) else {
            return nil
        }
        let arena = Arena()
        defer { withExtendedLifetime(arena) {} }
        let bytes = arena.take(bytes: text.utf8.count)
        for (index, byte) in text.utf8.enumerated() { bytes.store(byte, at: index) }
        return runner.replace(bytes, text.utf8.count, all: true) ? String(decoding: runner.bytes, as: UTF8.self) : text
    }

    @Test(arguments: [
        [#"(?<year>\d{4})-(?<a b>\d\d)"#, #"\2/\1"#, "in 2026-03", "in 03/2026"],
        [#"(?P<n>a)(?P<n>[)(?<x>])"#, #"\2\1"#, "a)a<", ")a<a"],
        [#"([a-z]{1,63}\.){2,20}"#, #"<\1>"#, "www.example.org", "<example.>org"],
        [#"((a){2,40}?){2,30}"#, #"<\0>"#, "aaaaa", "<aaaa>a"],
        [#"(?i)(?:\x{e4}{2,}b){1,600}"#, "-", "ÄäbääÄBäb", "-äb"],
        [#"^((a){0,40}){30}"#, #"<\1|\2>"#, "aab", "<|a>b"],
        [#"[\x{80}-\x{ffffff}]|\x{110000}"#, "-", "aäa", "a-a"],
        [#"{2}|x"#, "-", "a{2}x", "a--"],
        [#"\B"#, "-", "aäa", "aäa"],
    ])
    func keepsItsAnswer(row: [String]) { #expect(replaced(row[0], by: row[1], in: row[2]) == row[3]) }

    @Test(arguments: ["(a", "a)", "a{3,2}", #"(a)\1"#, "(?=a)", "((a{999}){999}){999}"])
    func refusesWhatNoReleaseTook(pattern: String) { #expect(replaced(pattern, by: "", in: "a") == nil) }

    @Test func refusesAMissingGroup() { #expect(replaced("(a)", by: #"\2"#, in: "a") == nil) }
}
