// A value gets its variable's type when it is assigned, as when it is written to a column: a mean is rounded into an integer, and a text that is too
// long is refused where a cast would cut it.
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension ProcedureRun {
    func assign(_ target: ProcedureTarget, _ expression: String) async throws(LeibrixError) {
        let (place, part) = try found(target)
        guard let part else { return try await put(try await field(expression), in: [target]) }
        let old = variables[place].fields[part]
        guard !target.subscripts.isEmpty else { return try put(try await field(ProcedureText.cast(expression, to: old.assignedType)).value, in: target) }
        if old.type.lowercased() == "jsonb" {
            let keys = try target.subscripts.map { range throws(LeibrixError) in ", CAST(\(try self.expression(range)) AS VARCHAR)" }
            return try put(try await field("lbx_jsonb_assigned(\(old.sql), CAST(\(expression) AS jsonb)\(keys.joined()))").value, in: target)
        }
        let index = try await number(target.subscripts[0])
        guard target.subscripts.count == 1, (1...ProcedureAnswer.rowsMax).contains(index),
            case .list(let new) = try await field(ProcedureText.cast("ARRAY[\(expression)]", to: old.assignedType)).value
        else {
            throw LeibrixError(.notSupported, "this element of \"\(target.names[0])\" cannot be assigned", hint: "Arrays have one dimension here, and begin at 1.")
        }
        // A parameter is a text until it is read.
        var items = try await (old.value.asText == nil ? old.value : field(old.sql).value).asList ?? []
        items += repeatElement(.null, count: max(index - items.count, 0))
        items[index - 1] = new[0]
        try put(.list(items), in: target)
    }

    private func change(_ target: ProcedureTarget, _ body: (inout ProcedureVariable, _ field: Int?) -> Void) throws(LeibrixError) {
        let (place, field) = try found(target)
        var variable = variables[place]
        guard !variable.isConstant else {
            throw LeibrixError(.syntax, "variable \"\(target.names[0])\" is declared CONSTANT", hint: "Leave CONSTANT out.", sqlState: "22005")
        }
        body(&variable, field)
        try requireValue(variable, target.names[0])
        variables[place] = variable
    }

    func requireValue(_ variable: ProcedureVariable, _ name: String) throws(LeibrixError) {
        guard variable.isNotNull, variable.isRow ? variable.isAbsent : variable.fields[0].value == .null else { return }
        throw LeibrixError(.invalidValue, "null value cannot be assigned to variable \"\(name)\" declared NOT NULL", hint: "Give it a value.", sqlState: "22004")
    }

    private func plainField(_ target: ProcedureTarget) throws(LeibrixError) -> ProcedureVariable.Field {
        guard case (let place, let field?) = try found(target) else {
            throw LeibrixError(.typeMismatch, "\"\(target.names[0])\" takes rows", hint: "Name a field of it.")
        }
        return variables[place].fields[field]
    }

    /// One value that has the variable's type.
    func put(_ value: Value, in target: ProcedureTarget) throws(LeibrixError) {
        let value = try plainField(target).limits?.fitted(value) ?? value
        try change(target) { variable, field in
            variable.fields[field ?? 0].value = value
            variable.isAbsent = false
        }
    }

    /// One value to a plain variable; a row to a record, or to a variable a field.
    func put(_ computed: Computed, in targets: [ProcedureTarget]) async throws(LeibrixError) {
        if targets.count == 1, try found(targets[0]).field != nil { return try await put([computed.value], [DataType.Field("", computed.type)], in: targets) }
        guard let (fields, values) = computed.row else {
            throw LeibrixError(.typeMismatch, "cannot assign non-composite value to a record variable", hint: "Write ROW(…).")
        }
        try await put(values, fields, in: targets)
    }

    /// A record's fields get the `collations`.
    func put(_ row: [Value]?, of answer: ProcedureAnswer, collations: [String?], in targets: [ProcedureTarget])
        async throws(LeibrixError)
    {
        try await put(row, answer.fields, in: targets)
        guard !collations.isEmpty, case (let place, nil) = try found(targets[0]) else { return }
        for (field, name) in collations.enumerated() { variables[place].fields[field].collation = name }
    }

    /// Those of an answer's columns, if the target is a record. `query` is the answered statement, or a DECLARE.
    func collations(of answer: ProcedureAnswer, query: String, for targets: [ProcedureTarget])
        async throws(LeibrixError) -> [String?]
    {
        guard targets.count == 1, case (let place, nil) = try found(targets[0]), case .record = variables[place].shape,
            case let context = session.context, let written = try? context.server.parsed.parse(query),
            context.mayCollate(written)
        else { return [] }
        if case .cursor(.declare(_, _, _, _, let range)) = written.statement {
            return try await collations(of: answer, query: written.text.string(range), for: targets)
        }
        let parsed: ParsedQuery = try context.server.parsed.parse(context.withEngineCollations(written.text) ?? query)
        // A change, and a query that locks rows, has no plan of this kind. Its tables' columns are known all the same.
        guard case .query = parsed.statement,
            let plan = try? await context.planner.enginePlan(parsed, [], tag: "SELECT")
        else { return answer.columns.map { collation(ofTable: $0.tableOID, attribute: $0.attributeNumber) } }
        let names: [String?] = try await context.planner.collations(of: plan, [])
        return names.prefix(answer.columns.count).map { $0?.isEmpty == false ? $0 : nil }
    }

    /// `attribute` counts a table's columns from 1, as clients are told.
    func collation(ofTable table: UInt32, attribute: Int16) -> String? {
        let columns: [TableColumn] = session.context.tableCatalog.table(TableID(rawValue: table))?.columns ?? []
        return columns.indices.contains(Int(attribute) - 1) ? columns[Int(attribute) - 1].engineCollation : nil
    }

    /// A row to one record, or to a variable a column; nil is no row.
    func put(_ row: [Value]?, _ fields: [DataType.Field], in targets: [ProcedureTarget]) async throws(LeibrixError) {
        guard targets.count == 1, case (let place, nil) = try found(targets[0]) else {
            for (value, target) in zip(try await converted(row ?? [], fields.map(\.type), for: targets.map(plainField)), targets) { try put(value, in: target) }
            return
        }
        var own = variables[place].fields
        if case .record = variables[place].shape {
            own = ProcedureVariable.row(fields, row).fields
        } else {
            for (place, value) in try await converted(row ?? [], fields.map(\.type), for: own).enumerated() { own[place].value = value }
        }
        try change(targets[0]) { record, _ in
            record.fields = own
            record.isAbsent = row == nil
        }
    }

    /// The values of a row for these fields, with one query for all that have another type.
    private func converted(_ row: [Value], _ given: [DataType], for fields: [ProcedureVariable.Field]) async throws(LeibrixError) -> [Value] {
        var values = fields.indices.map { $0 < row.count ? row[$0] : .null }
        let others = fields.indices.filter { values[$0] != .null && "\(given[$0])".lowercased() != fields[$0].assignedType.lowercased() }
        if !others.isEmpty {
            let casts = others.map { ProcedureText.cast(Computed(value: values[$0], type: given[$0]).sql, to: fields[$0].assignedType) }
            for (place, value) in zip(others, try await session.answer(to: "SELECT " + casts.joined(separator: ", ")).rows.first ?? []) { values[place] = value }
        }
        return try zip(fields, values).map { (field, value) throws(LeibrixError) in try field.limits?.fitted(value) ?? value }
    }
}

extension ProcedureVariable.Field {
    fileprivate var assignedType: String { limits.map { "\($0.type)" } ?? type }
}
