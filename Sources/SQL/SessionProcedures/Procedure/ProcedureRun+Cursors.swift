// Cursors of a block are the session's: a variable holds the name of one, which a client can FETCH from, too.
internal import Base
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension ProcedureRun {
    func open(_ name: Identifier, _ query: String, isScroll: Bool) async throws(LeibrixError) {
        var portal = try variable(name).fields[0].value.asText
        if portal == nil {
            portal = (1...).lazy.map { "<unnamed portal \($0)>" }.first { self.session.cursors[$0] == nil }
            try put(.optional(portal), in: ProcedureTarget([name.name]))
        }
        _ = try await session.answer(to: "DECLARE \(sqlIdentifier(portal ?? "")) \(isScroll ? "SCROLL " : "")CURSOR FOR \(query)")
    }

    /// With the query that it was declared with.
    func open(_ name: Identifier, _ arguments: [ProcedureCursor.Argument]) async throws(LeibrixError) {
        guard let cursor = try variable(name).cursor, cursor.arguments.count == arguments.count else {
            throw LeibrixError(
                .syntax, "cursor \"\(name.name)\" has no query of \(arguments.count) arguments", hint: "Give what it was declared with, or OPEN it FOR a query.")
        }
        let values = try arguments.map { argument throws(LeibrixError) in try expression(argument.value) }
        variables.open()
        defer { variables.close() }
        for parameter in cursor.arguments { try await declare(parameter) }
        for (place, argument) in arguments.enumerated() { try await assign(ProcedureTarget([argument.name ?? cursor.arguments[place].name.name]), values[place]) }
        try await open(name, try filled(cursor.query), isScroll: cursor.isScroll)
    }

    /// Whether there was a row.
    @discardableResult
    func fetch(_ name: Identifier, _ direction: String, _ count: Range<Int>?, into targets: [ProcedureTarget]?) async throws(LeibrixError) -> Bool {
        let number = if let count { String(try await number(count)) } else { "" }
        let answer = try await session.answer(to: "\(targets == nil ? "MOVE" : "FETCH") \(direction) \(number) FROM \(try portal(name))")
        try await take(answer, nil)
        if let targets {
            let query: String = session.cursors[try variable(name).fields[0].value.asText ?? ""]?.text ?? ""
            let collations: [String?] = try await collations(of: answer, query: query, for: targets)
            try await put(answer.rows.first, of: answer, collations: collations, in: targets)
        }
        return answer.count > 0
    }

    func close(_ name: Identifier) async throws(LeibrixError) { _ = try await session.answer(to: "CLOSE " + portal(name)) }

    private func variable(_ name: Identifier) throws(LeibrixError) -> ProcedureVariable {
        guard let variable = variables[name.name], !variable.isRow else {
            throw LeibrixError(.syntax, "\"\(name.name)\" is not a cursor", hint: "DECLARE it as refcursor.")
        }
        return variable
    }

    private func portal(_ name: Identifier) throws(LeibrixError) -> String {
        guard let portal = try variable(name).fields[0].value.asText else {
            throw LeibrixError(.invalidValue, "cursor variable \"\(name.name)\" is null", hint: "OPEN it first.", sqlState: "22004")
        }
        return sqlIdentifier(portal)
    }
}
