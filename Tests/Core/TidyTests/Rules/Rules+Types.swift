// A type is bounded as a whole: cutting one into files of the allowed length does not make it smaller.

extension Rules {
    static let typeLines = 3_000
    static let typeFields = 35
    /// A grammar has a function a production, and they share nothing but the place in the text.
    private static let longerTypes = ["SQLSyntax.Parser": 5_000]

    private struct Measure {
        let path: String
        let line: Int
        var lines = 0
        var fields = 0
    }

    /// Types and extensions at the left margin, by room.
    static func types(_ files: [SourceFile]) -> [Violation] {
        var measures: [String: Measure] = [:]
        for file in files where file.isSwift {
            guard let room = file.room else { continue }
            var open: String?
            for (index, line) in CodeText(file).lines.enumerated() {
                open = open ?? declaredType(line).map { "\(room).\($0)" }
                guard let name = open else { continue }
                measures[name, default: Measure(path: file.path, line: index + 1)].lines += 1
                if isStoredField(line) { measures[name]?.fields += 1 }
                if line.first != " ", line.last == "}" { open = nil }
            }
        }
        return measures.sorted { $0.key < $1.key }.flatMap { name, measure in
            [(measure.lines, longerTypes[name] ?? typeLines, "lines with its extensions"), (measure.fields, typeFields, "stored fields")].filter { $0.0 > $0.1 }.map {
                Violation(path: measure.path, line: measure.line, message: "\(name) has \($0.0) \($0.2); a type has at most \($0.1): it is several types")
            }
        }
    }

    private static func declaredType(_ line: String) -> String? {
        guard line.first != " " else { return nil }
        let words = line.split(separator: " ").drop { !["struct", "class", "enum", "actor", "extension"].contains($0) }
        return words.dropFirst().first.map { String($0.prefix { $0 != ":" && $0 != "<" }) }
    }

    private static func isStoredField(_ line: String) -> Bool {
        guard line.hasPrefix("    "), !line.hasPrefix("     ") else { return false }
        let head = line.prefix { $0 != "=" }
        let words = head.prefix { $0 != ":" && $0 != "{" }.split(separator: " ")
        guard words.contains("let") || words.contains("var"), !words.contains("static"), !words.contains("case") else { return false }
        return !head.contains("{") || head.split(separator: " ").contains("didSet")
    }

    /// Quoting by Characters misses a quote that has an accent behind it.
    static func ownQuoting(_ file: SourceFile) -> [Violation] {
        guard file.isSwift, file.room != nil else { return [] }
        return find([#": "''")"#, #": "\"\"")"#], in: file.lines, of: file.path) { _ in "quotes are doubled in Base/Text/Quoting alone: use sqlString or sqlIdentifier" }
    }
}
