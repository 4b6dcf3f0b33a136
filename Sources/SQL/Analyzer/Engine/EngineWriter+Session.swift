// What the session answers in the engine's place, and the columns that every row has in PostgreSQL.
internal import Base
internal import SQLSyntax

extension EngineWriter {
    static func asksSession(_ function: String) -> Bool { EngineWords.sessionCalls[function] != nil || EngineWords.settingCalls.contains(function) }

    /// The name of an item's column, where the engine's text has another word in its place.
    func lostName(of value: ExpressionSyntax) -> String? {
        switch value.kind {
        case .session(let kind): return EngineWords.sessionValues[kind.names.column] == nil ? nil : kind.names.column
        case .column(let names):
            if case .twin(let path)? = text.notes.meanings[value.position], path.last != names.last { return names.last }
            return systemColumn(names) == nil ? nil : names.last
        case .call(let names, _, let clauses):
            guard let name = names.last else { return nil }
            let isSet = name == "generate_series" || EngineWords.sets[name] != nil
            return isSet || Self.asksSession(name) || EngineWords.servedCalls.contains(name) || clauses?.isWithinGroup == true ? name : nil
        default: return nil
        }
    }

    func session(_ kind: SessionValue, _ position: Int) -> Phrase {
        let word = kind.names.column
        // Relations may have a column of this name.
        if kind == .user, !text.readsNothing, text.notes.meanings[position] != .user { return name(word) }
        if let reference = EngineWords.sessionValues[word] { return "\(session: reference)" }
        return Phrase(token(at: position, skipping: 1).kind == .leftParen ? "\(word)(\(text.string(token(at: position, skipping: 2))))" : word)
    }

    /// `values` are the arguments as they are written for the engine.
    func sessionCall(_ function: String, _ arguments: [ExpressionSyntax], _ values: [Phrase]) -> Phrase? {
        if arguments.isEmpty, let reference = EngineWords.sessionCalls[function] { return "\(session: reference)" }
        if EngineWords.withSearchPath.contains(function) { return "\(sql: function)(\(session: .searchPath), \(values))" }
        if EngineWords.asksOfUser(function, count: values.count) { return "\(name(function))(\(session: .currentUser), \(values))" }
        if EngineWords.servedCalls.contains(function) {
            var values = values
            // The server finds a sequence by its name.
            if case .cast(let inner, let type)? = arguments.first?.kind, case .string = inner.kind, ["regclass", "text"].contains(type.names.last) {
                values[0] = expression(inner)
            }
            return "\(session: .sequence(function))\(values))"
        }
        guard EngineWords.settingCalls.contains(function) else { return nil }
        do {
            let reference = try EngineWords.setting(
                function, count: values.count, constants: arguments.compactMap(Self.constant),
                isDeferred: defersSettingCalls)
            return reference.map { "\(session: $0)" } ?? "lbx_\(sql: function)(\(values))"
        } catch {
            return decline()
        }
    }

    private static func constant(_ argument: ExpressionSyntax) -> SessionReference.Argument? {
        switch argument.kind {
        case .parameter(let number): .parameter(number)
        case .string(let text): .text(text)
        case .boolean(let flag): .text(String(flag))
        case .integer(let number): .text(String(number))
        case .cast(let inner, let type) where type.modifiers.isEmpty: constant(inner)
        default: nil
        }
    }

    /// ctid and xmin change with every update, and xmax is 0 for a row that is read. pg_dump finds objects by the tableoid of pg_catalog's rows.
    func systemColumn(_ names: [String]) -> Phrase? {
        guard let column = names.last, TextNotes.systemColumns.contains(column) else { return nil }
        let owner = names.dropLast().last
        guard let relation = (owner == nil ? scopes.last?.first : scopes.joined().last { $0.reference == owner }) else { return nil }
        let oid = EngineWords.oidType
        if relation.name.hasPrefix("pg_"), column == "xmin" { return "CAST(1 AS xid)" }
        if relation.name.hasPrefix("pg_"), column == "tableoid" { return "CAST(CAST(\(sql: sqlString("pg_catalog." + relation.name)) AS regclass) AS \(sql: oid))" }
        guard text.notes.showsSystemColumns else { return nil }
        let qualifier = owner.map { sqlIdentifier($0) + "." } ?? ""
        switch column {
        case "ctid": return "lbx_ctid(\(sql: qualifier)rowid)"
        case "xmin": return "CAST(\(sql: qualifier)rowid & 4294967295 AS xid)"
        case "tableoid":
            let table = [relation.schema, relation.name].compactMap { $0.map(sqlIdentifier) }.joined(separator: ".")
            return "CAST(\(session: .tableOID(table, qualifier: qualifier)) AS \(sql: oid))"
        default: return "CAST(0 AS xid)"
        }
    }
}
