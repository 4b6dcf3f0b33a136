// The body of a function in SQL that is one query, for the engine to put in the place of a call. Its parameters are `lbx_1` and so on.
internal import Analyzer
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

struct FunctionQuery {
    private let function: FunctionDefinition
    private let arguments: [FunctionDefinition.Parameter]
    private let text: SQLText
    private let namespace: Namespace
    private var hasCasts = true
    /// It answers otherwise each time, as random() does. The engine would compute a subquery once for all calls with the same arguments.
    let draws: Bool

    /// nil for a body that the session has to run: several statements, changes, what asks for the session's state or calls itself.
    init?(_ function: FunctionDefinition, among others: [FunctionDefinition], in namespace: Namespace) throws(LeibrixError) {
        let statements = try splitStatements(function.body)
        guard function.language == "sql", !function.isProcedure, !function.returnsVoid, function.settings.isEmpty, !function.isDefiner, !function.isRestricted,
            statements.count == 1,
            case .query(let head) = try ParsedStatement(statements[0].sql).statement, ["select", "with", "values"].contains(head.keyword)
        else { return nil }
        let text = try SQLText(statements[0].sql)
        let callsItself = zip(text.tokens, text.tokens.dropFirst()).contains { text.name($0) == function.name && $1.kind == .leftParen }
        let usesSettings = text.tokens.contains { text.isWord($0, "current_setting") || text.isWord($0, "set_config") }
        guard !callsItself, !usesSettings, try text.forEngine().references.isEmpty else { return nil }
        (self.function, arguments, self.text, self.namespace) = (function, function.arguments, text, namespace)
        draws = function.volatility == "VOLATILE" && Self.draws(text, others)
        if draws, !isExpression || function.givesRows || function.isPolymorphic { return nil }
        // The engine takes no column of the caller's in a LIMIT.
        let isLimited = text.tokens.indices.dropFirst().contains { place in
            ["limit", "offset"].contains { text.isWord(text.token(at: place - 1), $0) } && argument(place) != nil
        }
        if isLimited, !function.returnsSet { return nil }
    }

    private static let drawing: Set<String> = [
        "random", "uuid", "uuidv4", "uuidv7", "gen_random_uuid", "gen_random_bytes", "uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v4", "clock_timestamp",
        "timeofday", "pg_sleep",
    ]

    /// By itself, or through a volatile function that it calls.
    private static func draws(_ text: SQLText, _ others: [FunctionDefinition]) -> Bool {
        let called = Set(zip(text.tokens, text.tokens.dropFirst()).compactMap { $1.kind == .leftParen ? text.name($0) : nil })
        let rest = others.filter { !called.contains($0.name) }
        return !called.isDisjoint(with: drawing)
            || others.contains { other in
                called.contains(other.name) && other.volatility == "VOLATILE" && (other.runsStatements || (try? SQLText(other.body)).map { draws($0, rest) } == true)
            }
    }

    /// The tokens that have the name of an argument, by its name. Each means the argument unless a column has that name.
    var namesakes: [[Int]] {
        let places = text.tokens.indices.filter { text.tokens[$0].isName && argument($0) != nil && !text.isWord(text.tokens[max($0 - 1, 0)], "as") }
        return Array(Dictionary(grouping: places) { argument($0) }.values)
    }

    /// Of a set, with arguments in the place of the tokens given. It is not joined to them, so its rows keep their order and a LIMIT may be an argument.
    func orderedBodies(_ places: Set<Int>) throws(LeibrixError) -> [String] {
        func relation(_ index: Int) -> String { "lbx_given_\(function.id.rawValue)_\(index)" }
        let body = try replaced({ "(SELECT lbx_value FROM \(relation($0)))" }, places)
        let given = arguments.indices.map { "\(relation($0)) AS (SELECT \(value($0)) AS lbx_value)" }.joined(separator: ", ")
        return readings(of: body).map { "TABLE \(given.isEmpty ? "" : "WITH \(given) ")SELECT \(outputList) FROM (\($0)) \(rowsAlias)\(strictCondition)" }
    }

    /// Without the analyzer's casts, for what the engine takes beyond PostgreSQL's rules.
    var asWritten: FunctionQuery {
        var query = self
        query.hasCasts = false
        return query
    }

    private var names: [String] { arguments.enumerated().map { sqlIdentifier($1.name ?? "lbx_\($0 + 1)_value") } }
    private var isStrict: Bool { function.isStrict && !arguments.isEmpty }
    private var isNull: String { arguments.indices.map { "lbx_\($0 + 1) IS NULL" }.joined(separator: " OR ") }
    private var strictCondition: String { isStrict ? " WHERE NOT (\(isNull))" : "" }
    private var outputList: String { function.outputs.enumerated().map { $1.cast("lbx_rows.lbx_c\($0)") }.joined(separator: ", ") }
    private var rowsAlias: String { "AS lbx_rows (\(function.outputs.indices.map { "lbx_c\($0)" }.joined(separator: ", ")))" }

    /// The likelier first: a row may be the query's columns, or its one column.
    private func readings(of body: String) -> [String] { [body, "SELECT unnest(lbx_whole) FROM (\(body)) AS lbx_wholes (lbx_whole)"] }

    /// Those in which the engine tells arguments from columns.
    var bodies: [String] {
        get throws(LeibrixError) {
            func strict(_ value: String) -> String { isStrict ? "CASE WHEN \(isNull) THEN NULL ELSE \(value) END" : value }
            if isExpression, !function.givesRows {
                let expression = try replaced({ "(\(value($0)))" }, Set(namesakes.joined())).dropFirst("select".count)
                let result = function.result.cast("(\(expression))")
                return [strict(draws ? result : "(SELECT \(result))")]
            }
            // Columns of what it reads come before arguments of their name, as names of an inner query do.
            let label = sqlIdentifier(function.name)
            let body = try replaced({ "\(label).\(names[$0])" }, []) + (!function.returnsSet && endsWithOrder ? "\nLIMIT 1" : "")
            let given = arguments.indices.map(value).joined(separator: ", ")
            let source = arguments.isEmpty ? "FROM (SELECT 1 AS lbx_none)" : "FROM (SELECT \(given)) AS \(label) (\(names.joined(separator: ", ")))"
            guard function.givesRows else { return [strict("(SELECT \(function.result.cast("(SELECT * FROM (\(body)) LIMIT 1)")) \(source))")] }
            return readings(of: body).map { query in
                function.returnsSet
                    ? "TABLE SELECT \(outputList) \(source), LATERAL (\(query)) \(rowsAlias)\(strictCondition)"
                    : "TABLE SELECT \(outputList) \(source) LEFT JOIN LATERAL (SELECT * FROM (\(query))\(strictCondition) LIMIT 1) \(rowsAlias) ON true"
            }
        }
    }

    /// In a subquery the engine heeds an order only where a LIMIT stands behind it.
    private var endsWithOrder: Bool {
        text.outermost.last { token in ["order", "limit", "offset", "fetch"].contains { text.isWord(token, $0) } }.map { text.isWord($0, "order") } ?? false
    }

    /// SELECT and one value, which reads nothing.
    private var isExpression: Bool {
        text.isWord(text.tokens[0], "select") && !text.tokens.contains { text.isWord($0, "from") || text.name($0) == function.name }
            && !text.outermost.contains { token in
                token.kind == .comma || ["as", "where", "union", "intersect", "except", "limit", "order"].contains { text.isWord(token, $0) }
            }
    }

    private func value(_ index: Int) -> String { arguments[index].given("lbx_\(index + 1)") }

    /// An argument that a token names: $1, or its name without a relation in front.
    private func argument(_ place: Int) -> Int? {
        let token = text.tokens[place]
        if let number = text.parameterNumber(token) { return (1...max(arguments.count, 1)).contains(number) && !arguments.isEmpty ? number - 1 : nil }
        let next = text.token(at: place + 1)
        guard let name = text.name(token), text.tokens[max(place - 1, 0)].kind != .dot, next.kind != .leftParen, next.kind != .assign, !text.isSymbol(next, "=>") else {
            return nil
        }
        return arguments.firstIndex { $0.name == name }
    }

    /// The analyzer sees the arguments as the columns of an outer query.
    private func meanings(in body: String) -> [Int: TokenMeaning] {
        let given = zip(arguments, names).map { "\(hasCasts ? $0.cast("NULL") : "NULL") AS \($1)" }
        let head = "SELECT FROM (SELECT \(given.joined(separator: ", "))) AS \(sqlIdentifier(function.name)) WHERE EXISTS ("
        var meanings: [Int: TokenMeaning] = [:]
        for (position, meaning) in StatementSyntax(head + body + "\n)").flatMap({ QueryAnalyzer.analyze($0, in: namespace, parameters: [:]) })?.meanings ?? [:] {
            if case .cast = meaning, !hasCasts { continue }
            if position >= head.utf8.count { meanings[position - head.utf8.count] = meaning }
        }
        return meanings
    }

    /// With values for $1, for function.argument, and for the names at `places`.
    private func replaced(_ value: (Int) -> String, _ places: Set<Int>) throws(LeibrixError) -> String {
        var sql = ""
        var copied = 0
        for (place, token) in text.tokens.enumerated() {
            let isLabel = text.name(token) == function.name && text.token(at: place + 1).kind == .dot
            let labelled = isLabel ? arguments.firstIndex { $0.name != nil && $0.name == text.name(text.token(at: place + 2)) } : nil
            guard let index = labelled ?? (token.kind == .parameter || places.contains(place) ? argument(place) : nil) else { continue }
            sql += text.string(copied..<token.start) + value(index)
            copied = text.tokens[labelled == nil ? place : place + 2].end
        }
        sql += text.string(copied..<text.bytes.count)
        var whole = try SQLText(sql)
        whole.notes.meanings = meanings(in: sql)
        return try whole.forEngine().assemble { _ in "NULL" }.sql
    }
}
