// Expressions, variables and statements of a block.
internal import Analyzer
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore

extension ProcedureRun {
    /// What an expression came to.
    struct Computed {
        var value: Value
        var type: DataType

        var sql: String { type == .null ? "NULL" : type.hasUnnamedFields ? value.duckDBLiteral : ProcedureVariable.plain("\(type)", value).sql }

        /// Of a row; nil of any other value.
        var row: (fields: [DataType.Field], values: [Value]?)? {
            guard case .structure(let fields) = type.base else { return value == .null ? ([], nil) : nil }
            let named = fields.enumerated().map { DataType.Field($1.name.isEmpty ? "f\($0 + 1)" : $1.name, $1.type) }
            if case .structure(let members) = value { return (named, members.map(\.value)) } else { return (named, nil) }
        }
    }

    // MARK: Expressions

    func filled(_ range: Range<Int>, without left: Range<Int>? = nil) throws(LeibrixError) -> String {
        var part = ProcedureText(text, range, variables)
        part.memory = session.makeReservation()
        if conflictRule != .variable { part.conflicts = (conflictRule, session.context.planner.namespace) }
        return try part.filled(without: left)
    }

    func expression(_ range: Range<Int>) throws(LeibrixError) -> String {
        ProcedureText(text, range, variables).readsRelation ? "(SELECT \(try filled(range)))" : "(\(try filled(range)))"
    }

    func field(_ expression: String) async throws(LeibrixError) -> Computed {
        let answer = try await session.answer(to: "SELECT " + expression)
        return Computed(value: answer.rows.first?.first ?? .null, type: answer.columns[0].type)
    }

    func holds(_ condition: String) async throws(LeibrixError) -> Bool { try await field("CAST(\(condition) AS BOOLEAN)").value == true }

    func number(_ range: Range<Int>) async throws(LeibrixError) -> Int {
        guard case .integer(let number) = try await field("CAST(\(try expression(range)) AS INTEGER)").value else {
            throw LeibrixError(.invalidValue, "a bound, subscript or count cannot be null", hint: "coalesce() gives it a value.", sqlState: "22004")
        }
        return Int(number)
    }

    /// As PostgreSQL writes it; nil without a range.
    func shown(_ range: Range<Int>?) async throws(LeibrixError) -> String? {
        guard let range else { return nil }
        let row = try await session.answer(to: "SELECT v, CAST(v AS VARCHAR) FROM (SELECT \(try expression(range)) AS v)").rows.first ?? []
        if case .boolean(let flag)? = row.first { return flag ? "t" : "f" }
        return row.last?.asText ?? "<NULL>"
    }

    /// Of EXECUTE the text is made first, and $n in it are the values of USING.
    func sql(_ rows: ProcedureRows) async throws(LeibrixError) -> String {
        switch rows {
        case .query(let range): return try filled(range)
        case .executed(let command, let values):
            guard let sql = try await field("CAST(\(try expression(command)) AS VARCHAR)").value.asText else {
                throw LeibrixError(.invalidValue, "query string argument of EXECUTE is null", hint: "format() and coalesce() help.", sqlState: "22004")
            }
            var given = variables.relations
            for (place, range) in values.enumerated() {
                let computed = try await field(try expression(range))
                let row = computed.value == .null ? nil : computed.row
                given.declare("$\(place + 1)", row.map { .row($0.fields, $0.values) } ?? .plain("\(computed.type == .null ? .varchar : computed.type)", computed.value))
            }
            let statements = try splitStatements(sql).map { statement throws(LeibrixError) in
                let text = try SQLText(statement.sql)
                var part = ProcedureText(text, 0..<text.bytes.count, given)
                part.memory = session.makeReservation()
                return try part.filled()
            }
            for statement in statements.dropLast() { _ = try await session.answer(to: statement) }
            return statements.last ?? ""
        }
    }

    // MARK: Variables

    func declare(_ variable: ProcedureBlock.Variable) async throws(LeibrixError) {
        let name = variable.name.name
        switch variable.kind {
        case .alias(let other): variables.declare(name, at: try found(other).place)
        case .cursor(let cursor):
            var made = ProcedureVariable.plain("VARCHAR", .string(name))
            made.cursor = cursor
            variables.declare(name, made)
        case .value(let type, let initial):
            let given = try initial.map { range throws(LeibrixError) in try expression(range) }
            var made: ProcedureVariable = try blank(type, name: name)
            if let written = variable.collation, !made.isRow {
                made.fields[0].collation = try CollationName.ofBody(written)
            }
            try await declare(name, made, as: given)
            let place = try found(ProcedureTarget([name])).place
            variables[place].isConstant = variable.isConstant
            variables[place].isNotNull = variable.isNotNull
            try requireValue(variables[place], name)
        }
    }

    func declare(_ name: String, _ variable: ProcedureVariable, as expression: String?) async throws(LeibrixError) {
        variables.declare(name, variable)
        if let expression { try await assign(ProcedureTarget([name]), expression) }
    }

    /// A variable of a type as it was written, which is NULL. Without a name it is a parameter, whose type has no length or precision.
    func blank(_ type: String, name: String? = nil) throws(LeibrixError) -> ProcedureVariable {
        if type.lowercased() == "record" { return ProcedureVariable(shape: .record, fields: []) }
        if let names = Names.columnNames(ofType: type), let (place, count) = variables.find(names) {
            let other = variables[place]
            let fields = other.fields.filter { names.count == count || $0.name == names[count] }.map {
                ProcedureVariable.Field(
                    name: $0.name, type: $0.type, value: .null, limits: $0.limits, collation: $0.collation)
            }
            if !fields.isEmpty { return ProcedureVariable(shape: names.count == count ? other.shape : .plain, fields: fields) }
        }
        let resolved = try session.context.names.functionType(result.polymorphic[type.lowercased()] ?? type, keepsModifiers: name != nil)
        guard resolved.fields.isEmpty else { return .row(of: resolved.fields, nil) }
        var made = ProcedureVariable.plain(resolved.sql, .null)
        if let name { made.fields[0].limits = try session.context.names.limits(ofType: type, name: name) }
        if let names = Names.columnNames(ofType: type), names.count > 1 {
            let (schema, table): (String?, String) = (names.dropLast(2).last, names[names.count - 2])
            let found = session.context.planner.namespace.relation(schema: schema, name: table)
            let origin = found?.columns.first { $0.name == names.last }?.origin
            made.fields[0].collation = origin.flatMap { collation(ofTable: $0.relation, attribute: $0.attribute) }
        }
        return made
    }

    /// The variable, and its field that is meant; nil is all of it.
    func found(_ target: ProcedureTarget) throws(LeibrixError) -> (place: Int, field: Int?) {
        guard let (place, count) = variables.find(target.names), target.names.count <= count + 1 else {
            throw LeibrixError(.syntax, "\"\(target.names.joined(separator: "."))\" is not a known variable", hint: "DECLARE it.")
        }
        guard variables[place].isRow else { return (place, 0) }
        guard target.names.count > count else { return (place, nil) }
        guard let field = variables[place].fields.firstIndex(where: { $0.name == target.names[count] }) else {
            throw LeibrixError(
                .undefinedColumn, "record \"\(target.names[count - 1])\" has no field \"\(target.names[count])\"", hint: "Its fields are the columns of its row.")
        }
        return (place, field)
    }

    // MARK: Statements

    func perform(_ range: Range<Int>, _ into: ProcedureStep.Into?) async throws(LeibrixError) {
        let query: String = try filled(range, without: into?.range)
        let answer = try await session.answer(to: query)
        if answer.command == "CALL", let row = answer.rows.first { return try await takeResults(row, answer.fields, of: range) }
        if into != nil, answer.command != "SELECT", answer.rows.count > 1 { throw Self.notOneRow(answer) }
        let setsFound: Bool = ["SELECT", "INSERT", "UPDATE", "DELETE", "MERGE"].contains(answer.command)
        try await take(answer, into, query: query, setsFound: setsFound)
    }

    /// What a procedure gives back goes to the variables that stand in the places of its OUT and INOUT parameters.
    private func takeResults(_ row: [Value], _ fields: [DataType.Field], of call: Range<Int>) async throws(LeibrixError) {
        guard case .call(let name, let range) = try ParsedStatement(text.string(call)).statement,
            let procedure = try session.context.names.functions(named: name).first(where: { $0.columns.map(\.name) == fields.map(\.name) })
        else { return }
        let list = try SQLText(text.string(call))
        var depth = 0
        let arguments = list.tokens(in: range).split { token in
            depth += [.leftParen, .leftBracket].contains(token.kind) ? 1 : [.rightParen, .rightBracket].contains(token.kind) ? -1 : 0
            return depth == 0 && token.kind == .comma
        }
        for (value, (place, parameter)) in zip(zip(row, fields.map(\.type)).map(Computed.init), procedure.arguments.enumerated().filter(\.element.isResult)) {
            let named = arguments.first { $0.count == 3 && list.name($0[$0.startIndex]) == parameter.name && $0[$0.startIndex + 1].kind != .dot }?.suffix(1)
            let tokens = named ?? (place < arguments.count ? arguments[place] : [])
            guard !tokens.isEmpty, tokens.allSatisfy({ $0.isName || $0.kind == .dot }) else {
                throw LeibrixError(
                    .syntax, "procedure parameter \(place + 1) is an output parameter but corresponding argument is not writable", hint: "Give a variable.")
            }
            try await put(value, in: [ProcedureTarget(tokens.compactMap { list.name($0) })])
        }
    }

    /// What a statement leaves: FOUND, ROW_COUNT and the variables behind INTO.
    func take(_ answer: ProcedureAnswer, _ into: ProcedureStep.Into?, query: String = "", setsFound: Bool = true)
        async throws(LeibrixError)
    {
        rowCount = answer.count
        if setsFound { setFound(answer.count > 0) }
        guard let into else { return }
        if into.isStrict, answer.rows.count != 1 { throw Self.notOneRow(answer) }
        let collations: [String?] = try await collations(of: answer, query: query, for: into.targets)
        try await put(answer.rows.first, of: answer, collations: collations, in: into.targets)
    }

    private static func notOneRow(_ answer: ProcedureAnswer) -> LeibrixError {
        let (message, state) = answer.rows.isEmpty ? ("query returned no rows", "P0002") : ("query returned more than one row", "P0003")
        return LeibrixError(.invalidValue, message, hint: "Make sure that one row is found.", sqlState: state)
    }
}

extension DataType {
    /// The type of ROW(…) cannot be written.
    fileprivate var hasUnnamedFields: Bool {
        switch base {
        case .list(let element): element.hasUnnamedFields
        case .structure(let fields): fields.contains { $0.name.isEmpty || $0.type.hasUnnamedFields }
        default: false
        }
    }
}
