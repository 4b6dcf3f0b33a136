// A parameter has the type that its place needs, and is a text where any type would do. A protocol whose values have
// types of their own, as JSON's numbers and booleans have, suggests those for such places:
//
//   greatest($1, $2)   with 9 and 10   compares numbers
//   code = $1          with 7          compares texts, if `code` is one: the analyzer says so
//   length($1)         with 7          takes the text, since the engine cannot plan it with a number
internal import Analyzer
public import Base
public import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension SQLSession {
    public func acceptedTypes(_ suggested: [DataType?], for statement: PreparedStatement) async throws(LeibrixError)
        -> [DataType?]
    {
        try await SuggestedTypes(context: context).accepted(suggested, for: statement)
    }
}

private struct SuggestedTypes: StatementWork {
    let context: StatementContext

    private var server: SQLServer { context.server }

    func accepted(_ suggested: [DataType?], for statement: PreparedStatement) async throws(LeibrixError) -> [DataType?]
    {
        guard statement.parameterTypes.count == suggested.count else { return [] }
        let candidates: [Int] = suggested.indices.filter { place in
            guard let type = suggested[place] else { return false }
            let text: DataType = if case .list = type { .list(.varchar) } else { .varchar }
            return statement.parameterTypes[place] == text
        }
        guard !candidates.isEmpty else { return [] }
        let parsed: ParsedQuery = try server.parsed.parse(statement.text.sql)
        let texts: Set<Int> = try await textParameters(of: parsed)
        var accepted: [DataType?] = suggested.map { _ in nil }
        // A group that cannot be planned is halved, until the parameters that must be texts stand alone.
        var groups: [ArraySlice<Int>] = [candidates.filter { !texts.contains($0 + 1) }[...]]
        for _ in 0..<Self.typingAttemptsMax {
            guard let group = groups.popLast(), !group.isEmpty else {
                return accepted.allSatisfy { $0 == nil } ? [] : accepted
            }
            var trial: [DataType?] = accepted
            for place in group { trial[place] = suggested[place] }
            do throws(LeibrixError) {
                // A type that is only declared, and does not fit, would fail no earlier than the execution.
                _ = try await context.session.prepare(
                    StatementText(sql: parsed.text.casting(to: trial)), parameterTypes: trial)
                accepted = trial
            } catch {
                guard ["22", "42", "0A"].contains(where: error.sqlState.hasPrefix) else { throw error }
                if group.count > 1 { groups += [group.dropFirst(group.count / 2), group.prefix(group.count / 2)] }
            }
        }
        throw LeibrixError(
            .limitExceeded, "too many numbers or booleans stand where the statement needs texts",
            hint: "Send those parameters as JSON strings.")
    }

    /// How often a statement is planned to find which suggested types it takes.
    private static let typingAttemptsMax: Int = 64

    private func textParameters(of parsed: ParsedQuery) async throws(LeibrixError) -> Set<Int> {
        let range: Range<Int>? =
            switch parsed.statement {
            case .explain(let explain): explain.query
            case .explainRoute(let query): query
            default: nil
            }
        var syntax = StatementSyntax(range.map { parsed.text.string($0) } ?? parsed.sql)
        if syntax == nil, let rewritten = try? parsed.text.rewritten(range, database: server.configuration.database) {
            let sql: String = rewritten.assemble(session: { _ in "NULL" }, parameter: { number, _ in "$\(number)" }).sql
            let profile = context.profile
            let tree: JSON? = try await context.session.tracked { (control) async throws(LeibrixError) in
                try await server.engine.withExecutor(profile, scanToken: 0, control) {
                    (executor) throws(LeibrixError) in executor.connection.syntaxTree(of: sql)
                }
            }
            syntax = tree.map(StatementSyntax.init(expressionsOf:))
        }
        return syntax.map { QueryAnalyzer.textParameters(of: $0, in: context.planner.namespace) } ?? []
    }
}

extension SQLText {
    /// The text with a cast around each parameter that has a type.
    fileprivate func casting(to types: [DataType?]) -> String {
        func name(of type: DataType) -> String {
            if case .list(let element) = type { return name(of: element) + "[]" }
            return type == .numeric ? "numeric" : type.description
        }
        var (sql, copied): (String, Int) = ("", 0)
        for token in tokens {
            guard let number = parameterNumber(token), types.indices.contains(number - 1), let type = types[number - 1]
            else { continue }
            sql += string(copied..<token.start) + " CAST($\(number) AS \(name(of: type)))"
            copied = token.end
        }
        return sql + string(copied..<bytes.count)
    }
}
