// In PostgreSQL `FROM signals, unnest(facts)` has a column for each field of the elements. A dataset's structs have no
// composite type, and the engine gives them as one column, which `*` shows. So a name that is no column may be a field
// of that one: `n` becomes `unnest.n`. The engine knows whether there is such a field.
internal import SQLSyntax

extension QueryAnalyzer {
    /// Of an item of FROM whose columns are not known: whether it is an unnest without names for its columns.
    static func offersFields(_ calls: [ExpressionSyntax], alias: AliasSyntax?) -> Bool {
        guard calls.count == 1, case .call(let names, let arguments, nil) = calls[0].kind else { return false }
        return names.last == "unnest" && arguments.count == 1 && alias?.columns.isEmpty != false
    }

    mutating func noteElementField(_ names: [String], at position: Int, _ scope: Scope) {
        guard names.count == 1, position >= 0, let element = scope.element(offering: names[0]) else { return }
        analysis.elementFields[position] = .twin([element, names[0]])
    }
}
