// PostgreSQL compares a citext with a text, a varchar or a name as two texts, so by their case. The engine would make a
// citext of the other, which is right only for a literal or a parameter without a type:
//
//   email = login          ->  CAST(email AS text) = login
internal import Catalog
internal import SQLSyntax

extension QueryAnalyzer {
    private static let citext: UInt32? = PostgresType["citext"]?.oid

    /// Whether one of them is a citext, and the other a text of another type.
    func mixesCitext(_ one: SQLType?, _ other: SQLType?) -> Bool {
        guard let one, let other, (one.oid == Self.citext) != (other.oid == Self.citext) else { return false }
        return rules.category(one.oid) == "S" && rules.category(other.oid) == "S"
    }

    /// The first value is compared with each of the others. With `hasArray` the last stands for an array's element.
    mutating func compareCitextAsText(_ values: [Typed], at positions: [Int], hasArray: Bool = false) {
        let mixed: [Int] = values.indices.filter { mixesCitext(values[0].type, values[$0].type) }
        guard !mixed.isEmpty else { return }
        let isCitextFirst: Bool = values[0].type?.oid == Self.citext
        let hasOtherCitext: Bool = isCitextFirst && values.dropFirst().contains { $0.type?.oid == Self.citext }
        for place in isCitextFirst ? [0] : mixed {
            let type: String = hasArray && place > 0 ? "text[]" : "text"
            guard !hasOtherCitext, writeCast(to: type, at: positions[place]) else { return refuseMixedCitext() }
        }
    }

    mutating func refuseMixedCitext() {
        refuse("a citext cannot be compared with a text here", hint: "Cast one of them to the other's type.")
    }

    /// False where the expression has no position of its own, or another meaning.
    mutating func writeCast(to type: String, at position: Int) -> Bool {
        guard position >= 0, analysis.meanings[position] ?? .cast(type) == .cast(type) else { return false }
        require(.cast(type), at: position)
        return true
    }
}

extension ExpressionSyntax {
    /// Whether it is computed from others, and has a token of its own for a `TokenMeaning.cast`.
    var takesCastAround: Bool {
        switch kind {
        case .call, .cast, .operation, .choice, .cases, .nullIf, .array, .subquery: true
        default: false
        }
    }

    /// Where a `TokenMeaning.cast` of it belongs, or -1.
    var castPosition: Int {
        switch kind {
        case .column, .parameter, .string: position
        default: takesCastAround ? position : -1
        }
    }
}
