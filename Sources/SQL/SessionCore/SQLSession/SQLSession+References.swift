internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax

extension SQLSession {
    /// SQL for what a query asks of its session, while it is only described: parameters have no values yet.
    func describing() -> @Sendable (SessionReference) -> String {
        let facts = SessionFacts(self)
        return { reference in
            switch reference {
            case .currentSetting(.parameter, _), .setConfig: "CAST(NULL AS VARCHAR)"
            case .currentSetting(.text(let name), _): facts.settings.value(name.lowercased()).map(sqlString) ?? "CAST(NULL AS VARCHAR)"
            default: facts.sql(reference)
            }
        }
    }

    /// SQL for each reference when the statement runs; an unconditional set_config takes its effect here.
    func resolve(_ references: [SessionReference], _ parameters: [Value]) throws(LeibrixError) -> [SessionReference: String] {
        var resolved: [SessionReference: String] = [:]
        for reference in references {
            if case .setConfig = reference {} else if resolved[reference] != nil { continue }
            switch reference {
            case .currentSetting(let name, let missingOK):
                let name = try text(name, parameters).lowercased()
                let value = missingOK ? settings.value(name) : try settings.required(name)
                resolved[reference] = value.map(sqlString) ?? "CAST(NULL AS VARCHAR)"
            case .setConfig(let name, let value, let isLocal):
                let isNull = if case .parameter(let number) = value { parameters.dropFirst(number - 1).first?.isNull == true } else { false }
                resolved[reference] = sqlString(try setConfig(text(name, parameters), isNull ? nil : text(value, parameters), isLocal: flag(isLocal, parameters)))
            case .transactionID where transaction.number == 0:
                transaction.number = server.nextTransaction()
                fallthrough
            default: resolved[reference] = SessionFacts(self).sql(reference)
            }
        }
        return resolved
    }

    /// set_config(); NULL is RESET. Returns the value that the setting has then.
    func setConfig(_ name: String?, _ value: String?, isLocal: Bool) throws(LeibrixError) -> String {
        guard let name = name?.lowercased() else { throw LeibrixError(.invalidValue, "SET requires parameter name", hint: "Name a setting.", sqlState: "22004") }
        let isList: Bool = SettingDefinition.table[name]?.isList == true
        if name.hasSuffix("transaction_read_only") { holdAccessMode() }
        try assign(name, value.map { isList ? SessionSettings.listElements($0) : [$0] }, isLocal: isLocal)
        return settings.value(name) ?? ""
    }

    private func text(_ argument: SessionReference.Argument, _ parameters: [Value]) throws(LeibrixError) -> String {
        switch argument {
        case .text(let text): return text
        case .parameter(let number):
            guard number <= parameters.count, case .string(let text) = parameters[number - 1] else {
                throw LeibrixError(.invalidValue, "parameter $\(number) must be a text here", hint: "Bind a text that is not NULL.")
            }
            return text
        }
    }

    private func flag(_ argument: SessionReference.Argument, _ parameters: [Value]) throws(LeibrixError) -> Bool {
        switch argument {
        case .text(let text): return ["true", "t", "on", "1", "yes"].contains(text.lowercased())
        case .parameter(let number):
            guard number <= parameters.count else { return false }
            switch parameters[number - 1] {
            case .boolean(let flag): return flag
            case .string(let text): return ["true", "t", "on", "1", "yes"].contains(text.lowercased())
            default: return false
            }
        }
    }
}

/// What a session says of itself in SQL.
private struct SessionFacts: Sendable {
    let settings: SessionSettings
    let user: String
    let database: String
    let version: String
    let login: String
    let process: Int32
    let transaction: UInt64
    let triggerDepth: Int
    let startedMicros: Int64
    let statements: [String: StatementNote]
    let cursors: [String: StatementNote.Cursor]
    let path: [String]
    let temporarySchema: String
    let catalog: TableCatalog

    init(_ session: SQLSession) {
        settings = session.settings
        (user, login) = (session.currentUserName, session.login.name)
        path = session.searchSchemas
        temporarySchema = session.context.names.temporarySchema
        catalog = session.tableCatalog
        database = session.server.configuration.database
        version = session.server.versionText
        process = session.cancelKey.processID
        transaction = session.transaction.number
        triggerDepth = session.nesting.triggers
        startedMicros = session.server.startedMicros
        statements = session.statements.statementNotes
        cursors = session.statements.portalNotes.mapValues { StatementNote.Cursor($0) }.merging(
            session.cursors.mapValues { StatementNote.Cursor($0) }) { $1 }
    }

    func sql(_ reference: SessionReference) -> String {
        switch reference {
        case .currentUser: sqlString(user)
        case .sessionUser: sqlString(login)
        case .currentDatabase: sqlString(database)
        case .currentSchema:
            path.first { !$0.hasPrefix(TableCatalog.temporaryPrefix) }.map(sqlString) ?? "CAST(NULL AS VARCHAR)"
        case .currentSchemas(let implicit): schemas(implicit)
        case .searchPath: schemas(true)
        case .version: sqlString(version)
        case .backendPID: "CAST(\(process) AS INTEGER)"
        case .triggerDepth: "CAST(\(triggerDepth) AS INTEGER)"
        case .transactionID: "CAST(\(transaction) AS BIGINT)"
        case .postmasterStart: "(make_timestamp(\(startedMicros)) AT TIME ZONE 'UTC')"
        case .temporarySchema: "coalesce((SELECT oid FROM pg_namespace WHERE nspname = \(sqlString(temporarySchema))), 0)"
        // With one more argument than it is called with: the bracket is the text's own.
        case .sequence("pg_promote"): "lbx_pg_promote(\(process) "
        case .sequence("pg_listening_channels"): "unnest(lbx_pg_listening_channels(\(process))"
        case .sequence(let name): "lbx_\(name)(\(process)" + (["lastval", "pg_advisory_unlock_all"].contains(name) ? "" : ", ")
        case .relation(let name): sqlString(relation(name).map { String($0.id.rawValue) } ?? name)
        case .tableOID(let name, let qualifier): tableOID(name, qualifier)
        case .currentSetting, .setConfig: "CAST(NULL AS VARCHAR)"
        case .preparedStatements: StatementNote.relation(statements)
        case .cursors: StatementNote.relation(cursors)
        }
    }

    private func tableOID(_ name: String, _ qualifier: String) -> String {
        guard let id = relation(name)?.id, catalog.partitioning(of: id) != nil, let table = catalog.table(catalog.view(id)?.partition?.table ?? id),
            let text = try? SQLText(PartitionText(catalog: catalog, table: table).number(below: id))
        else { return sql(.relation(name)) }
        var edits = TextEdits(text)
        for mention in text.columnMentions() where table.position(ofColumn: mention.name) != nil { edits.insert(at: mention.range.lowerBound, qualifier) }
        return StoredExpression.engineText(edits.sql)
    }

    /// nil: no table and nothing that belongs to one. The catalog of everybody may know the name, as that of a dataset.
    private func relation(_ text: String) -> NamedRelation? {
        guard let name = try? SQLSyntax.ObjectName(spelled: text) else { return nil }
        let written = name.parts.dropLast().last?.name
        let schemas = written.map { [$0 == "pg_temp" ? temporarySchema : $0 == "main" ? "public" : $0] } ?? path
        return schemas.firstNonNil { catalog.lookup(schema: $0, name: name.last.name) }
    }

    private func schemas(_ implicit: Bool) -> String {
        var names = path
        if implicit && !names.contains("pg_catalog") { names.insert("pg_catalog", at: 0) }
        return "CAST([\(names.map(sqlString).joined(separator: ", "))] AS VARCHAR[])"
    }
}

extension SQLServer {
    var engineVersion: String { Database.version }

    /// version()
    var versionText: String {
        "PostgreSQL \(configuration.compatibleVersion) (Leibrix \(configuration.productVersion), DuckDB \(engineVersion)) on x86_64-pc-linux-gnu, 64-bit"
    }
}
