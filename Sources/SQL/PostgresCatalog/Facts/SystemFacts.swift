internal import Analyzer

/// PostgreSQL 15's system catalogs as text: shapes, and the numbers that clients have compiled in. Split once, at first use.
enum SystemFacts {
    static let relations = lines(relationRows)
    static let functions = PostgresFacts.packed(functionRows)
    static let operators = PostgresFacts.packed(operatorRows)
    static let operatorClasses = PostgresFacts.packed(classRows)
    static let operatorFamilies = PostgresFacts.packed(familyRows)
    static let ranges = lines(rangeRows)
    static let keywords = PostgresFacts.packed(keywordRows)

    private static func lines(_ text: String) -> [[Substring]] {
        text.split(separator: "\n").map { $0.split(separator: " ", maxSplits: 7) }
    }
}
