internal import Base

extension Parser {
    mutating func explain() throws(LeibrixError) -> Statement {
        advance()
        if isAt("state"), !isSubquery(at: 0) {
            advance()
            guard !isAtEnd else { throw unexpected(wanted: "a query") }
            return .stream(.explainState(query: rest()))
        }
        if accept("route") {
            let start = token
            guard start.kind != .end else { throw unexpected(wanted: "a query") }
            return .explainRoute(query: rest())
        }
        var explain = ExplainStatement()
        explain.analyze = accept("analyze") || accept("analyse")
        explain.verbose = accept("verbose")
        if token.kind == .leftParen, !isSubquery(at: 1) {
            for option in try options() { try set(option, of: &explain) }
        }
        guard !isAtEnd else { throw unexpected(wanted: "a query") }
        guard !explain.rewrites || (!explain.analyze && explain.format == .text) else {
            throw LeibrixError(
                .invalidOption, "EXPLAIN (REWRITES) runs nothing, and has only the format text",
                hint: "Leave out ANALYZE and FORMAT.")
        }
        explain.query = rest()
        return .explain(explain)
    }

    private func set(_ option: StatementOption, of explain: inout ExplainStatement) throws(LeibrixError) {
        let name = option.name.name
        switch name {
        case "analyze", "analyse": explain.analyze = try flag(option)
        case "format": explain.format = try explainFormat(option)
        case "verbose": explain.verbose = try flag(option)
        case "costs": explain.costs = try flag(option)
        case "timing": explain.timing = try flag(option)
        case "summary": explain.summary = try flag(option)
        case "buffers": explain.buffers = try flag(option)
        case "rewrites": explain.rewrites = try flag(option)
        case "settings", "generic_plan", "wal":
            // Switched off there is nothing to show.
            guard try flag(option) else { return }
            throw LeibrixError(
                .notSupported, "EXPLAIN option \"\(name)\" is not supported",
                hint: "Use ANALYZE, VERBOSE, COSTS, TIMING, SUMMARY, BUFFERS and FORMAT.", position: option.name.position)
        default:
            throw LeibrixError(
                .invalidOption, "unrecognized EXPLAIN option \"\(name)\"",
                hint: suggestion(for: name, among: ["analyze", "format", "verbose", "costs", "timing", "summary", "buffers"], what: "options"),
                position: option.name.position)
        }
    }

    private func explainFormat(_ option: StatementOption) throws(LeibrixError) -> ExplainStatement.Format {
        let name: String? =
            switch option.value {
            case .word(let word), .string(let word): word.lowercased()
            default: nil
            }
        guard let format = name.flatMap({ ExplainStatement.Format(rawValue: $0) }) else {
            throw LeibrixError(.invalidOption, "EXPLAIN knows no such format", hint: "Use FORMAT text, json, yaml or xml.", position: option.position)
        }
        return format
    }
}
