internal import Foundation

extension Rules {
    /// The comment of `firstNonNil` says why. `first(where:)` evaluates each element once, and is allowed.
    static func firstOfLazyCompactMap(_ file: SourceFile) -> [Violation] {
        guard String(decoding: file.text, as: UTF8.self).contains(".lazy") else { return [] }
        let code: String = CodeText(file).lines.joined(separator: "\n")
        let closure = #"(\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\})"#
        let argument = #"(\s*\#(closure)|\((?:\#(closure)|[^(){}]*)\))"#
        let pattern = #"\.lazy\b[^\n]*?\.compactMap\#(argument)\s*\.(first|last)\b(?!\s*\{[^}\n]*\$0|\()"#
        guard let expression = try? NSRegularExpression(pattern: pattern) else { return [] }
        return expression.matches(in: code, range: NSRange(code.startIndex..., in: code)).compactMap { match in
            guard let start = Range(match.range, in: code)?.lowerBound else { return nil }
            let line: Int = code[..<start].count { $0 == "\n" } + 1
            return Violation(path: file.path, line: line, message: "this calls the closure twice: use firstNonNil")
        }
    }
}
