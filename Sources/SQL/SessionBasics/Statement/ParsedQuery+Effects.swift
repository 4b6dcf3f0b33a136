internal import SQLSyntax

extension ParsedQuery {
    /// Whether its kind alone shows that the statement changes nothing. For a query only the plan can tell.
    package var onlyInspects: Bool {
        switch statement {
        case .show, .explainRoute, .stream(.subscribe), .stream(.explainState): true
        case .administration(.dataset(.showTables)), .administration(.dataset(.showCreate)): true
        case .explain(let explain): !explain.analyze
        default: false
        }
    }
}
