// Routes and retries act on typed causes. DuckDBKit alone turns DuckDB's messages into them.
internal import Foundation

extension Rules {
    /// The code that chooses a query's route, or runs it again.
    static let routingPaths: [String] = [
        "Sources/Query/QueryRouter/", "Sources/Query/QueryExecution/", "Sources/SQL/Session/Route/",
        "Sources/SQL/Session/Engine/", "Sources/SQL/Session/SQLSession/SQLSession+Execute.swift",
        "Sources/SQL/Session/SQLSession/SQLSession+Source.swift", "Sources/SQL/Session/Procedure/CalledFunctions.swift",
        "Sources/SQL/Session/Messages/SQLSession+Advisory.swift",
        "Sources/SQL/Session/Planning/QueryPlanner+Corrections.swift",
        "Sources/Datasets/DatasetEngine/Loader/SourceAnswer.swift",
    ]

    private static let errorTexts: [String] = ["message", "detail", "detail?", "hint", "hint?", "error.description"]
    private static let tests: [String] = [
        ".contains", ".has", ".first", ".range", ".starts", ".wholeMatch", ".lowercased", ".split", ".utf8",
    ]
    private static let inspections: [String] = errorTexts.flatMap { text in tests.map { "\(text)\($0)" } }

    static func readErrorTexts(_ file: SourceFile) -> [Violation] {
        guard routingPaths.contains(where: file.path.hasPrefix) else { return [] }
        let advice = "a route or retry reads an error's text: use its code, or give it one in DuckDBKit"
        return CodeText(file).lines.enumerated().compactMap { index, line in
            readsErrorText(line) ? Violation(path: file.path, line: index + 1, message: advice) : nil
        }
    }

    private static func readsErrorText(_ line: String) -> Bool {
        if inspections.contains(where: { line.contains($0) }) { return true }
        let conditions: [String] = ["catch ", "switch ", " == ", " != "]
        return line.contains(".message") && conditions.contains { line.contains($0) }
    }
}
