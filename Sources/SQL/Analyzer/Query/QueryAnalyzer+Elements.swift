// In PostgreSQL `FROM signals, unnest(facts)` has a column for each field of the elements. A dataset's structs have no
// composite type, and the engine gives them as one column, which `*` shows. So a name that is no column may be a field
// of that one: `n` becomes `unnest.n`. The engine knows whether there is such a field.
package import Base
package import SQLSyntax

extension QueryAnalyzer {
    /// Of an item of FROM whose columns are not known: whether it is an unnest without names for its columns.
    static func offersFields(_ calls: [ExpressionSyntax], alias: AliasSyntax?) -> Bool {
        guard calls.count == 1, case .call(let names, let arguments, nil) = calls[0].kind else { return false }
        return names.last == "unnest" && arguments.count == 1 && alias?.columns.isEmpty != false
    }

    mutating func noteElementField(_ names: [String], at position: Int, _ scope: Scope) {
        guard names.count == 1, position >= 0 else { return }
        if let element = scope.element(offering: names[0]) {
            analysis.elementFields[position] = .twin([element, names[0]])
        } else if let element = scope.element(hidingOuter: names[0]) {
            analysis.elementFields[position] = .column(of: element)
        }
    }
}

extension Analysis {
    /// The names that are no columns, as fields.
    package var unknownNamesAsFields: [Int: TokenMeaning] {
        elementFields.filter { if case .twin = $0.value { true } else { false } }
    }

    /// The names that the engine takes for an outer query's columns, and PostgreSQL for fields if there are such.
    package var outerNamesAsFields: [(position: Int, element: String)] {
        elementFields.compactMap { if case .column(let element) = $1 { ($0, element) } else { nil } }.sorted { $0 < $1 }
    }
}

extension LeibrixError {
    /// For the name at a byte of the text.
    package static func ambiguousField(of element: String, in text: SQLText, at position: Int) -> LeibrixError {
        let name: String = text.string(text.token(at: text.firstToken(from: position)))
        return LeibrixError(
            .ambiguousName, "\(name) is both a field of the unnested elements and a column of an outer query",
            hint: "Write \(element).\(name) for the field, or the outer relation's name before the column.",
            position: text.characters(before: position) + 1)
    }
}
