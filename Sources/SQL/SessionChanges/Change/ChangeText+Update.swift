internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension ChangeText {
    /// What is assigned, by place.
    func assigned(_ assignments: [Assignment]) throws(LeibrixError) -> [Int: [TextPart]] {
        var assigned: [Int: [TextPart]] = [:]
        for assignment in assignments {
            switch assignment.source {
            case .value(let value) where !assignment.path.isEmpty: try assign(assignment, value, &assigned)
            case .value(let value): try assign(assignment.columns[0], value, &assigned)
            case .row(let values): for (name, value) in zip(assignment.columns, values) { try assign(name, value, &assigned) }
            case .query(let range): try assign(assignment.columns, range, &assigned)
            }
        }
        return assigned
    }

    private func assign(_ name: Identifier, _ value: ChangeValue, _ assigned: inout [Int: [TextPart]]) throws(LeibrixError) {
        let place = try claim(name, assigned)
        let column = table.columns[place]
        if value != .defaultValue {
            if column.generatedSQL != nil { throw onlyDefault(column, "Column \"\(column.name)\" is a generated column.", name.position) }
            if column.identity?.kind == .always {
                throw onlyDefault(column, "Column \"\(column.name)\" is an identity column defined as GENERATED ALWAYS.", name.position)
            }
        }
        if column.generatedSQL == nil { assigned[place] = try self.value(value, column) }
    }

    // MARK: Parts of a value

    /// a[2] = x, j['key'] = x, c.field = x: what is there, or what an assignment before this one has made of it, with another part.
    private func assign(_ assignment: Assignment, _ value: ChangeValue, _ assigned: inout [Int: [TextPart]]) throws(LeibrixError) {
        let name = assignment.columns[0]
        let place = try place(name)
        let column = table.columns[place]
        guard case .expression(let range) = value else {
            throw LeibrixError(.syntax, "cannot set an array element to DEFAULT", hint: "Write a value.", position: name.position, sqlState: "0A000")
        }
        if column.generatedSQL != nil { throw onlyDefault(column, "Column \"\(column.name)\" is a generated column.", name.position) }
        let whole = assigned[place] ?? [.text("\(alias).\(quoted(column.name))")]
        assigned[place] = Self.called(column.opensCast, try Self.changed(whole, column.type, assignment.path[...], [.source(range)], name), column.closesCast)
    }

    /// `whole` with another value at the end of a path.
    private static func changed(
        _ whole: [TextPart], _ type: DataType, _ path: ArraySlice<Assignment.Subscript>, _ value: [TextPart], _ column: Identifier
    ) throws(LeibrixError) -> [TextPart] {
        guard let step = path.first else { return value }
        // An array stands twice in what is made of it, so the text doubles with each assignment.
        guard whole.count <= SessionLimits.assignedPartsMax else {
            throw LeibrixError(
                .limitExceeded, "too many parts of column \"\(column.name)\" are assigned", hint: "Assign a slice, or the whole value.", position: column.position)
        }
        if type == .jsonb { return try jsonb(whole, Array(path), value) }
        switch (step, type.base) {
        case (.element(let place), .list(let element)):
            let old = called("(", whole, ")[") + called("", [.source(place)], "]")
            return list(
                whole, [.source(place)], [.source(place)], called("[CAST((", try changed(old, element, path.dropFirst(), value, column), ") AS \(element))]"), element)
        case (.slice(let first, let last), .list(let element)) where path.count == 1:
            let upper = last.map { [.source($0)] } ?? called("coalesce(len(", whole, "), 0)")
            return list(whole, first.map { [.source($0)] } ?? [.text("1")], upper, called("CAST((", value, ") AS \(element)[])"), element)
        case (.field(let name), .structure(let fields)):
            guard let field = fields.first(where: { $0.name == name.name }) else {
                throw LeibrixError(
                    .undefinedColumn, "cannot assign to field \"\(name.name)\" of column \"\(column.name)\" because there is no such column in its data type",
                    hint: "Its fields are \(fields.map(\.name).joined(separator: ", ")).", position: name.position)
            }
            let new = try changed(called("(", whole, ").\(sqlIdentifier(field.name))"), field.type, path.dropFirst(), value, column)
            let blank = "CAST(row(\(fields.map { _ in "NULL" }.joined(separator: ", "))) AS \(type))"
            return called("struct_update(coalesce(", whole, ", \(blank)), ") + called("\(sqlIdentifier(field.name)) := CAST((", new, ") AS \(field.type)))")
        default:
            throw LeibrixError(
                .typeMismatch, "cannot assign to this part of column \"\(column.name)\": type \(type.postgresName) has none", hint: "Assign the whole value.",
                position: column.position, sqlState: "42804")
        }
    }

    /// What lies before the part, the part, and what lies behind it. Places between an array's end and a new element are NULL.
    private static func list(_ whole: [TextPart], _ lower: [TextPart], _ upper: [TextPart], _ items: [TextPart], _ element: DataType) -> [TextPart] {
        let list = called("coalesce(", whole, ", CAST([] AS \(element)[]))")
        let before = called("list_resize(", list, ", (") + called("", lower, ") - 1)")
        let behind = called("(", list, ")[(") + called("", upper, ") + 1:]")
        return called("list_concat(list_concat(", before, ", ") + called("", items, "), ") + called("", behind, ")")
    }

    private static func jsonb(_ whole: [TextPart], _ path: [Assignment.Subscript], _ value: [TextPart]) throws(LeibrixError) -> [TextPart] {
        var call = called("lbx_jsonb_assigned(", whole, ", ") + called("CAST((", value, ") AS jsonb)")
        for step in path {
            guard case .element(let key) = step else {
                throw LeibrixError(.typeMismatch, "jsonb subscript does not support slices", hint: "Name one key or place.", sqlState: "42804")
            }
            call += called(", CAST((", [.source(key)], ") AS VARCHAR)")
        }
        return call + [.text(")")]
    }

    private static func called(_ opens: String, _ parts: [TextPart], _ closes: String) -> [TextPart] { [.text(opens)] + parts + [.text(closes)] }

    /// (a, b) = (SELECT x, y …): the query runs once, and the first column carries its row to `unpacked`.
    private func assign(_ names: [Identifier], _ query: Range<Int>, _ assigned: inout [Int: [TextPart]]) throws(LeibrixError) {
        let list = names.indices.map { "c\($0)" }.joined(separator: ", ")
        for (index, name) in names.enumerated() {
            let place = try claim(name, assigned)
            let column = table.columns[place]
            if column.generatedSQL != nil { throw onlyDefault(column, "Column \"\(column.name)\" is a generated column.", name.position) }
            assigned[place] = index > 0 ? [.text("NULL")] : [.text("(SELECT struct_pack(\(list)) FROM ("), .source(query), .text(") AS lbx_query (\(list)))")]
        }
    }

    private func unpacked(_ parts: [TextPart], _ assignments: [Assignment]) throws(LeibrixError) -> [TextPart] {
        var items: [String] = []
        for assignment in assignments {
            guard case .query = assignment.source else { continue }
            let columns = try places(assignment.columns).map { table.columns[$0] }
            items += columns.enumerated().map { "\($1.opensCast)struct_extract(lbx_packed.\(quoted(columns[0].name)), 'c\($0)')\($1.closesCast) AS \(quoted($1.name))" }
        }
        return items.isEmpty ? parts : Self.called("SELECT * REPLACE (\(items.joined(separator: ", "))) FROM (", parts, ") AS lbx_packed")
    }

    private func claim(_ name: Identifier, _ assigned: [Int: [TextPart]]) throws(LeibrixError) -> Int {
        let place = try place(name)
        guard assigned[place] == nil else {
            throw LeibrixError(
                .syntax, "multiple assignments to same column \"\(name.name)\"", hint: "Keep one of them.", position: name.position)
        }
        return place
    }

    private func onlyDefault(_ column: TableColumn, _ detail: String, _ position: Int) -> LeibrixError {
        LeibrixError(
            .syntax, "column \"\(column.name)\" can only be updated to DEFAULT", detail: detail, hint: "Leave it out.", position: position,
            sqlState: "428C9")
    }

    /// Whether an UPDATE must compute the whole row.
    func needsWholeRow(_ returning: Returning?) -> Bool {
        returning != nil || !table.triggers.isEmpty || !table.checks.isEmpty || !table.derived.isEmpty || table.columns.contains { $0.generatedSQL != nil }
    }

    /// Whether a part of a key is assigned that is looked at as a whole afterwards.
    private func splitsKey(_ assigned: [Int: [TextPart]]) -> Bool {
        table.lateKeys.contains { key in
            let places = key.columns.compactMap { table.position(ofAttribute: $0) }
            return places.contains { assigned[$0] != nil } && !places.allSatisfy { assigned[$0] != nil }
        }
    }

    /// Row ids and new values: of the assigned columns, or of all where something is computed from the row.
    func update(
        _ assignments: [Assignment], with: Range<Int>?, from: [TextPart], condition: [TextPart], returning: Returning?
    ) throws(LeibrixError) -> (parts: [TextPart], columns: [Int]) {
        let assigned = try assigned(assignments)
        let whole = needsWholeRow(returning) || splitsKey(assigned)
        let columns = whole ? Array(table.columns.indices) : assigned.keys.sorted()
        var parts: [TextPart] = [.text("SELECT \(identity) AS \(Self.rowID)")]
        for place in columns {
            let name = quoted(table.columns[place].name)
            parts.append(.text(", "))
            parts += assigned[place] ?? [.text("\(alias).\(name)")]
            parts.append(.text(" AS \(name)"))
        }
        for other in others { parts.append(.text(", \(quoted(other)) AS \(quoted(other))")) }
        parts = try unpacked(parts + [.text(" FROM ")] + from + condition, assignments)
        guard whole else { return (withClause(with) + parts, columns) }
        let layered = try withReturning(withChecks(withGenerated(parts, hasRowID: true)), returning)
        return (withClause(with) + layered, columns + table.derived.indices.map { table.columns.count + $0 })
    }

    /// Row ids, and what RETURNING names of the rows that go.
    func delete(
        with: Range<Int>?, from: [TextPart], condition: [TextPart], returning: Returning?
    ) throws(LeibrixError) -> [TextPart] {
        var parts: [TextPart] = [.text("SELECT \(identity) AS \(Self.rowID)")]
        if let returning { parts += [.text(", ")] + (try items(returning)) }
        return withClause(with) + parts + [.text(" FROM ")] + from + condition
    }

    func withClause(_ with: Range<Int>?) -> [TextPart] { with.map { [.source($0), .text(" ")] } ?? [] }

    /// relation [, others] WHERE condition
    func sources(_ others: Range<Int>?) -> [TextPart] {
        [.text(relation)] + (others.map { [.text(", "), .relations($0)] } ?? [])
    }

    func filter(_ condition: Range<Int>?) -> [TextPart] {
        guard let narrowing else { return condition.map { [.text(" WHERE "), .source($0)] } ?? [] }
        let own = " WHERE (\(rewritten(narrowing)))"
        return condition.map { [.text(own + " AND ("), .source($0), .text(")")] } ?? [.text(own)]
    }
}
