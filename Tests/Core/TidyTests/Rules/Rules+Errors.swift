// Control flow acts on typed causes. Only the code that translates another system's errors reads their messages.
internal import Foundation

extension Rules {
    /// Where the messages of DuckDB and its readers, of etcd and of MySQL's client library get their codes.
    static let errorTranslators: [String] = [
        "Sources/Query/DuckDBKit/", "Sources/Datasets/DatasetEngine/Adapters/SourceErrors.swift",
        "Sources/Datasets/TextFiles/TextFile.swift", "Sources/Cluster/EtcdClient/Client/EtcdError.swift",
        "Sources/Streams/MySQLConnector/MySQLConnection.swift",
    ]

    private static let errorTexts: [String] = [
        "message", "detail", "detail?", "hint", "hint?", "error.description", "reason",
    ]
    private static let tests: [String] = [
        ".contains(", ".hasPrefix(", ".hasSuffix(", ".firstRange(", ".firstMatch(", ".range", ".wholeMatch(",
        ".lowercased(", ".split(",
    ]
    private static let inspections: [String] =
        errorTexts.flatMap { text in tests.map { "\(text)\($0)" } }
        + ["error.message == ", "failure.message == ", "switch error.message"]

    static func readErrorTexts(_ file: SourceFile) -> [Violation] {
        guard file.path.hasPrefix("Sources/"), !errorTranslators.contains(where: file.path.hasPrefix) else { return [] }
        let advice = "control flow reads an error's text: use its code, or an EngineSymptom of DuckDBKit"
        return CodeText(file).lines.enumerated().compactMap { index, line in
            readsErrorText(line) ? Violation(path: file.path, line: index + 1, message: advice) : nil
        }
    }

    private static func readsErrorText(_ line: String) -> Bool {
        let words = ["message", "detail", "hint", "description", "reason"]
        guard words.contains(where: { line.contains($0) }) else { return false }
        if inspections.contains(where: { line.contains($0) }) { return true }
        guard let clause = line.range(of: "catch ") else { return false }
        return line[clause.upperBound...].prefix { $0 != "{" }.contains(".message")
    }
}
