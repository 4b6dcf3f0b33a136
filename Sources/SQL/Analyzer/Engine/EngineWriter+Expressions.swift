internal import Base
internal import SQLSyntax

extension EngineWriter {
    func expression(_ value: ExpressionSyntax) -> Phrase {
        guard !isDeclined else { return "" }
        let value = value.trimmed(by: text.notes.meanings)
        let phrase = constant(value) ?? operand(value) ?? predicate(value) ?? container(value)
        if value.takesCastAround, case .cast(let type)? = text.notes.meanings[value.position] {
            return "CAST(\(at: value.position)\(phrase) AS \(sql: type))"
        }
        return "\(at: value.position)\(phrase)"
    }

    /// The items of a clause that has one at most.
    func expressions(_ value: ExpressionSyntax?) -> [Phrase] { value.map { [expression($0)] } ?? [] }

    private func constant(_ value: ExpressionSyntax) -> Phrase? {
        let phrase: Phrase
        switch value.kind {
        case .null: phrase = "NULL"
        case .boolean(let flag): phrase = flag ? "true" : "false"
        case .integer(let number): phrase = "\(number)"
        case .decimal(let digits): phrase = Phrase(digits)
        case .string(let string):
            phrase = Phrase(sqlString(string))
            // The grammar makes constants of some words: EXTRACT(year FROM …).
            guard token(at: value.position).isString else { return phrase }
        case .bits:
            guard let rewritten = try? text.rewritten(token(at: value.position).range) else { return decline() }
            let bits = Phrase(rewritten.assemble { _ in "" }.sql)
            let isCut: Bool = text.notes.meanings[value.position] == .cast(QueryAnalyzer.firstBitType)
            return isCut ? "lbx_fitted_bits(CAST(\(bits) AS BIT), 1)" : bits
        case .parameter(let number): phrase = text.parameterNumber(token(at: value.position)) == number ? Phrase(.parameter(number)) : decline()
        default: return nil
        }
        if case .cast(let type)? = text.notes.meanings[value.position] { return "CAST(\(phrase) AS \(sql: type))" }
        return phrase
    }

    private func operand(_ value: ExpressionSyntax) -> Phrase? {
        switch value.kind {
        case .column(let names): column(names, value.position)
        case .star(let names, _): names.isEmpty ? decline() : column(names.suffix(1), value.position)
        case .session(let kind): session(kind, value.position)
        case .cast(let operand, let type): cast(operand, type, isConstant: value.position < 0)
        case .call(let names, let arguments, let clauses): call(names, arguments, clauses)
        case .operation(let symbol, let left, let right): operation(symbol, left, right, value.position)
        case .prefix(let symbol, let operand): "(\(sql: symbol) \(expression(operand)))"
        case .collated(let operand, let names):
            EngineWords.byteOrders.contains(names.last ?? "") ? expression(operand) : "(\(expression(operand)) COLLATE \(path(names)))"
        case .nullIf(let left, let right): "nullif(\(expression(left)), \(expression(right)))"
        case .choice(let function, let items): "\(sql: function)(\(items.map(expression)))"
        case .grouping(let items): "grouping(\(items.map(expression)))"
        default: nil
        }
    }

    private func column(_ names: [String], _ position: Int) -> Phrase {
        let names = names.enumerated().map { text.notes.keepsCapitals ? spelled($1, token(at: position, skipping: 2 * $0)) : $1 }
        return switch text.notes.meanings[position] {
        case .cast(let type)?: "CAST(\(path(names)) AS \(sql: type))"
        case .column(let relation)?: path([relation] + names)
        case .twin(let names)?: path(names)
        case .item(let place)?: "\(place)"
        case .row(let columns?)?: "struct_pack(\(columns.map { column -> Phrase in "\(name(column)) := \(path(names + [column]))" }))"
        default: systemColumn(names) ?? path(names.dropFirst(names.count > 3 && names[0] == database || names.count > 2 && names[0] == "pg_temp" ? 1 : 0))
        }
    }

    private func predicate(_ value: ExpressionSyntax) -> Phrase? {
        switch value.kind {
        case .and(let items): "(\(items.map(expression), between: " AND "))"
        case .or(let items): "(\(items.map(expression), between: " OR "))"
        case .not(let operand): "(NOT \(expression(operand)))"
        case .nullTest(let operand, let isNegated): "(\(expression(operand)) IS \("NOT ", if: isNegated)NULL)"
        case .truthTest(let operand, let truth, let isNegated): "(\(expression(operand)) IS \("NOT ", if: isNegated)\(sql: truth?.description ?? "UNKNOWN"))"
        case .distinct(let left, let right, let isNegated): "(\(expression(left)) \(at: value.position)IS \("NOT ", if: isNegated)DISTINCT FROM \(expression(right)))"
        case .among(let left, let items, let isNegated):
            "(\(expression(left)) \(at: value.position)\("NOT ", if: isNegated)IN (\(list(items))))"
        case .between(let left, let bounds, let isNegated, isSymmetric: true): "(\(expression(left)) `\("!", if: isNegated)>< (\(bounds.map(expression))))"
        case .between(let left, let bounds, let isNegated, _):
            "(\(expression(left)) \(at: value.position)\("NOT ", if: isNegated)BETWEEN \(bounds.map(expression), between: " AND "))"
        case .quantified(let symbol, let left, let array, let isAll):
            amongIntegers(symbol, left, array, isAll: isAll)
                ?? quantified(symbol, expression(left), expression(array), isAll: isAll, isQuery: false)
        case .subquery(.compared(let left, let symbol, let isAll), let rows): quantified(symbol, expression(left), query(rows), isAll: isAll, isQuery: true)
        default: nil
        }
    }

    private func container(_ value: ExpressionSyntax) -> Phrase {
        switch value.kind {
        case .subquery(.exists, let rows): return "EXISTS (\(query(rows)))"
        case .subquery(.array, let rows): return "ARRAY(\(query(rows)))"
        case .subquery(_, let rows): return "(\(query(rows)))"
        case .array(let items): return "ARRAY[\(items.map(expression))]"
        case .row(let items): return "ROW(\(items.map(field)))"
        case .groupingSet(let words, let items): return "\(sql: words)(\(items.map(expression)))"
        case .field(let row, let field): return "(\(expression(row))).\(name(field))"
        case .fields(let row): return "unnest(\(expression(row)))"
        case .element(let array, let places):
            // pg_dump asks for this: the letters of a name count from 0, those of the engine's texts from 1.
            if case .column(let names) = array.kind, names.last == "typname", case .integer(0)? = places[0].upper?.kind { return "\(expression(array))[1]" }
            // Beside a slice, [n] is the slice [1:n].
            let isSlice: Bool = places.contains(where: \.isSlice)
            let subscripts: [Phrase] = places.map {
                "[\(expressions($0.lower))\(":", if: isSlice)\(expressions($0.upper))]"
            }
            // The engine takes all slices in a row for those of one array, also across brackets.
            let isOfSlice: Bool = if case .element = array.kind { true } else { false }
            if isSlice, places.count > 1 || isOfSlice {
                return "(lbx_of_dimensions(\(expression(array)), \(places.count)))\(subscripts, between: "")"
            }
            return "(\(expression(array)))\(subscripts, between: "")"
        case .cases(let subject, let branches, let otherwise):
            let tests: [Phrase] = branches.map { " WHEN \(expression($0.condition)) THEN \(expression($0.value))" }
            return "CASE\(" ", expressions(subject))\(tests, between: "")\(" ELSE ", expressions(otherwise)) END"
        default: return decline()
        }
    }

    private func field(_ item: ExpressionSyntax) -> Phrase {
        if case .star(let names, _) = item.kind { "*COLUMNS(\(path(names.suffix(1))).*)" } else { expression(item) }
    }

    // MARK: Operators

    private static let likes = ["~~": "LIKE", "~~*": "ILIKE", "!~~": "NOT LIKE", "!~~*": "NOT ILIKE"]

    /// To the grammar LIKE and SIMILAR TO are operators, with a call around the pattern where it has an escape.
    private func operation(_ symbol: String, _ left: ExpressionSyntax, _ right: ExpressionSyntax, _ position: Int) -> Phrase {
        // DuckDB's own, which bind otherwise there.
        guard symbol != "//", symbol != "**", symbol != "==" else { return decline() }
        let head: Phrase = "(\(expression(left)) \(at: position)"
        switch (Self.likes[symbol], right.kind) {
        case (let words?, .call(["pg_catalog", "like_escape"], let parts, _)): return "\(head)\(sql: words) \(parts.map(expression), between: " ESCAPE "))"
        case (let words?, .string(let pattern)) where pattern.utf8.contains(UInt8(ascii: "\\")): return "\(head)\(sql: words) \(expression(right)) ESCAPE '\\')"
        case (_, .call(["pg_catalog", "similar_to_escape"], let parts, _)):
            return "\(head)`\(sql: symbol)= \("lbx_backslashed", if: parts.count > 1)(\(parts.map(expression))))"
        default:
            if let pattern = EngineWords.patterns[symbol] { return "\(head)\(sql: pattern.symbol) ('\(sql: pattern.prefix)' || \(expression(right)) || ').*'))" }
            return "\(head)\(sql: EngineWords.operators[symbol] ?? symbol) \(expression(right)))"
        }
    }

    /// The engine has ANY and ALL for comparisons alone.
    private func quantified(_ symbol: String, _ left: Phrase, _ right: Phrase, isAll: Bool, isQuery: Bool) -> Phrase {
        let word: Phrase = isAll ? "ALL" : "ANY"
        if QueryAnalyzer.comparisons.contains(symbol) { return "(\(left) \(sql: symbol) \(word) (\(right)))" }
        let array: Phrase = "\("ARRAY", if: isQuery)(\(right))"
        if let match = EngineWords.matches[symbol] { return "(\(left) `\("!", if: match.negates)\(sql: match.symbol + (isAll ? "&" : "|")) \(array))" }
        return "(true = \(word) (list_transform(\(array), lambda lbx_element: (\(left) \(sql: EngineWords.operators[symbol] ?? symbol) lbx_element))))"
    }
}
