/// The gravest first. A shape has the gravest outcome of its samples.
enum Outcome: String, CaseIterable, Comparable {
    case different, refused, incomplete
    case changed = "changed meanwhile"
    case open = "open in SQL"
    case reordered = "equal but for order"
    case equal, skipped

    var isFailure: Bool { self <= .refused }

    static func < (a: Outcome, b: Outcome) -> Bool { a != b && allCases.first { $0 == a || $0 == b } == a }
}

/// The first row that the other answer lacks, beside the most similar one that only the other has.
struct RowDifference: Equatable {
    /// From 1, in PostgreSQL's answer if it has the row.
    var number: Int
    var names: [String]
    var postgres: [String?]?
    var leibrix: [String?]?
}

/// What the comparison of one sample has found.
struct Finding {
    var outcome: Outcome
    var explanation: String?
    var cure: String?
    var row: RowDifference?

    init(_ outcome: Outcome, _ explanation: String? = nil, cure: String? = nil, row: RowDifference? = nil) {
        (self.outcome, self.explanation, self.cure, self.row) = (outcome, explanation, cure, row)
    }
}
