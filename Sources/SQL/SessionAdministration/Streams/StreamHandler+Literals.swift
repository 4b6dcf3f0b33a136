// A query over sources is no SELECT, so nothing has planned it with the analyzer's casts. Its quoted literals get them
// here: `address - '10.0.0.1'` becomes `address - CAST('10.0.0.1' AS inet)`. Numbers, booleans, intervals and arrays are
// left to the stream's binder, whose own instructions know such literals.
internal import Analyzer
internal import Catalog
internal import SQLSyntax
internal import SessionCore

extension StreamHandler {
    func typingLiterals(of parsed: ParsedQuery, in range: Range<Int>) -> ParsedQuery {
        guard parsed.analysis == nil, let analysis = context.planner.analysis(parsed, range, []) else { return parsed }
        var text: SQLText = parsed.text
        for case (let offset, .cast(let name)) in analysis.meanings {
            let position: Int = range.lowerBound + offset
            // A citext beside a text.
            if name == "text", analysis.required.contains(offset) { text.notes.meanings[position] = .cast(name) }
            let place: Int = text.firstToken(from: position)
            guard text.token(at: place).isString, let category = PostgresType[name]?.category else { continue }
            // The binder has a rule of its own for what is subtracted from a time.
            let isSubtracted: Bool = text.string(text.token(at: place - 1)) == "-"
            if "IRSU".contains(category) || category == "D" && !isSubtracted {
                text.notes.meanings[position] = .cast(name)
            }
        }
        return ParsedQuery(parsed, text, analysis: nil)
    }
}
