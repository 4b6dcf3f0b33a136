// A function behind a lock is wrapped in a Callback, whose comment says why.
internal import Foundation

extension Rules {
    static func bareFunctionsInLocks(_ file: SourceFile) -> [Violation] {
        let lines = CodeText(file).lines
        let aliases: [String] = lines.filter { $0.contains("typealias ") && $0.contains("= @Sendable") }
            .compactMap { $0.components(separatedBy: "typealias ").last?.components(separatedBy: " ").first }
        let values: [String] = ["(@Sendable", "@Sendable"] + aliases.flatMap { ["\($0)>", "\($0)?>"] }
        let banned: [String] = values.flatMap { ["Lock<\($0)", "Mutex<\($0)"] }
        let advice = "a lock's value is a bare function, which grows on every access: wrap it in a Callback"
        return lines.enumerated().compactMap { index, line in
            banned.contains { line.contains($0) } ? Violation(path: file.path, line: index + 1, message: advice) : nil
        }
    }
}
