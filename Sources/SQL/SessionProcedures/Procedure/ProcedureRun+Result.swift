// RETURN in its forms. Rows leave a function as texts, which its macro casts to their types.
internal import Base
internal import Catalog
package import Columnar
internal import SQLSyntax
internal import SessionCore

package struct ProcedureResult {
    private(set) var rows: [[Value]] = []
    private(set) var memoryBytes: Int = 0
    /// What a trigger has returned; nil is NULL.
    package var record: [Value]?
    var hasReturned = false
    /// What anyelement and its kin stand for in this call.
    var polymorphic: [String: String] = [:]

    mutating func append(_ answer: ProcedureAnswer) {
        rows += answer.rows
        memoryBytes += answer.memory.bytes
    }
}

extension ProcedureRun {
    /// Of the values in one row of the result.
    private var resultTypes: [String] {
        guard let function else { return [] }
        return (function.columns.isEmpty ? [function.result] : function.columns).map { result.polymorphic[$0.engineType] ?? $0.engineType }
    }

    func returns(_ range: Range<Int>) async throws(LeibrixError) {
        result.hasReturned = true
        guard let function, !function.returnsVoid else { return }
        guard !function.returnsSet else {
            throw LeibrixError(.typeMismatch, "RETURN cannot have a parameter in function returning set", hint: "Use RETURN NEXT or RETURN QUERY.")
        }
        if function.returnsTrigger { result.record = try await row(range)?.map(\.value) } else { try await returnNext(range) }
    }

    /// Without a range, the parameters that are OUT.
    func returnNext(_ range: Range<Int>?) async throws(LeibrixError) {
        guard result.rows.count < ProcedureAnswer.rowsMax else { throw ProcedureAnswer.tooMany }
        let values: [String]
        if let range, function?.columns.isEmpty == true {
            values = [try expression(range)]
        } else if let range {
            values = try await row(range)?.map(\.sql) ?? resultTypes.map { _ in "NULL" }
        } else {
            let outputs = (function?.parameters ?? []).enumerated().filter(\.element.isResult).compactMap { variables["$\($0.offset + 1)"] }
            values = outputs.count < resultTypes.count ? outputs.flatMap { $0.fields.map(\.sql) } : outputs.map(\.sql)
        }
        result.append(try await session.answer(to: "SELECT " + texts(values)))
    }

    func returnRows(_ query: String) async throws(LeibrixError) {
        // Throws if there is no room to plan it.
        _ = try session.server.parsed.parse(query, reserving: session.makeReservation())
        guard case .rows(let columns) = try await session.prepare(StatementText(sql: query), parameterTypes: []).outcome, function?.returnsVoid == false else {
            return try await take(try await session.answer(to: query), nil)
        }
        let names = columns.indices.map { "c\($0)" }
        var values = names
        // One column that is the whole row.
        if columns.count == 1, case .structure(let fields) = columns[0].type.base, function?.columns.count == fields.count {
            values = fields.enumerated().map { "struct_extract(c0, \($1.name.isEmpty ? String($0 + 1) : sqlString($1.name)))" }
        }
        let answer = try await session.answer(to: "WITH lbx_rows (\(names.joined(separator: ", "))) AS (\(query)\n) SELECT \(try texts(values)) FROM lbx_rows")
        guard result.rows.count + answer.rows.count <= ProcedureAnswer.rowsMax else { throw ProcedureAnswer.tooMany }
        try await take(answer, nil)
        result.append(answer)
    }

    /// The fields of an expression that is a row; nil where it is NULL.
    private func row(_ range: Range<Int>) async throws(LeibrixError) -> [ProcedureVariable.Field]? {
        if let named = variables[text.string(range).lowercased()], named.isRow { return named.isAbsent || named.fields.isEmpty ? nil : named.fields }
        guard let (fields, values) = try await field(try expression(range)).row else {
            throw LeibrixError(.typeMismatch, "cannot return non-composite value from function returning composite type", hint: "Write ROW(…).")
        }
        return values.map { ProcedureVariable.row(fields, $0).fields }
    }

    /// A select list that makes the result's texts of these values.
    private func texts(_ values: [String]) throws(LeibrixError) -> String {
        let types = resultTypes
        guard values.count == types.count else {
            throw LeibrixError(
                .typeMismatch, "structure of query does not match function result type",
                detail: "Number of returned columns (\(values.count)) does not match expected column count (\(types.count)).", hint: "Give one value a column.")
        }
        return zip(values, types).map { "CAST(\(ProcedureText.cast($0, to: $1)) AS VARCHAR)" }.joined(separator: ", ")
    }
}
