// The extended protocol: Parse, Bind, Describe, Execute, Close, Sync.
internal import Base
internal import Catalog
internal import Columnar
internal import Doorway
internal import Reactor
internal import SQLSyntax
internal import ValueFormats

extension PostgresConnection {
    /// One message's work. After what it throws, all that follows is skipped until Sync.
    func extended(_ action: ConnectionMachine.Action) throws(LeibrixError) -> Step<Void> {
        let unsent = unsent.take()
        switch action {
        case .parse(let name, let sql, let types): return .goesOn { [self] () async throws(LeibrixError) in try await parse(name, sql, types) }
        case .bind(let message):
            self.unsent = unsent?.bound(by: message)
            return try bind(message)
        case .describe(let target):
            let offset = output.count
            try describe(target)
            self.unsent = unsent?.described(target, at: offset..<output.count)
        case .execute(let name, let rowsMax):
            let portal = try portal(name)
            if name.isEmpty, unsent?.descriptionRange?.upperBound == output.count { self.unsent = unsent }
            return try execute(portal, rowsMax)
        case .close(let target): return .goesOn { [self] () async throws(LeibrixError) in await close(target) }
        case .sync(let failed): return sync(failed: failed)
        default: break
        }
        return .done
    }

    func extendedFailed(_ error: LeibrixError) async throws(LeibrixError) {
        try await report(failure: error)
        machine.extendedFailed()
        await absorb()
    }

    private func parse(_ name: String, _ sql: String, _ types: [UInt32]) async throws(LeibrixError) {
        guard let session else { return }
        if !name.isEmpty, statements[name] != nil || session.namedStatement(name) != nil {
            throw LeibrixError(.duplicateStatement, "prepared statement \"\(name)\" already exists", hint: "Close it first, or use another name.")
        }
        if name.isEmpty { statements[""] = nil }
        descriptions.forget()
        try statements.checkRoom(for: sql.utf8.count)
        let texts = try session.split(sql)
        guard texts.count <= 1 else {
            throw LeibrixError(.syntax, "cannot insert multiple commands into a prepared statement", hint: "Prepare them one by one.")
        }
        let parameterTypes = types.map { oid in PostgresType[oid]?.dataType }
        statements[name] = try await session.prepare(texts.first ?? StatementText(sql: sql), parameterTypes: parameterTypes)
        statements.declare(types, of: name)
        if !name.isEmpty { session.note(protocolStatement: name, statements[name]) }
        reporter?.report(parsed: statements[name], to: output)
        output.parseComplete()
        if name.isEmpty { unsent = UnsentStatement(parameterTypes: parameterTypes) }
    }

    private func statement(_ name: String) throws(LeibrixError) -> PreparedStatement {
        if let statement = statements[name] ?? (name.isEmpty ? nil : session?.namedStatement(name)) { return statement }
        if name.isEmpty { throw LeibrixError(.undefinedStatement, "unnamed prepared statement does not exist") }
        throw LeibrixError(.undefinedStatement, "prepared statement \"\(name)\" does not exist")
    }

    private func portal(_ name: String) throws(LeibrixError) -> Portal {
        guard let portal = portals[name] else { throw LeibrixError(.undefinedCursor, "portal \"\(name)\" does not exist") }
        return portal
    }

    private func bind(_ bind: BindMessage) throws(LeibrixError) -> Step<Void> {
        guard let session else { return .done }
        if bind.portal.isEmpty, case .goesOn(let closing)? = portals.remove("")?.close() {
            return .goesOn { [self] () async throws(LeibrixError) in
                await closing()
                try await self.bind(bind).finished()
            }
        }
        let statement = try statement(bind.statement)
        let values = try parameters(bind, statement)
        // To PostgreSQL an array's dimensions belong to the value, and to the engine to its type.
        let isOfOtherTypes = zip(statement.parameterTypes, values).contains { type, value in
            if case .list = value { type.holding(value) != type } else { false }
        }
        let cast: StatementText? = try castingTexts(in: statement.text, values, statements.declared(of: bind.statement))
        guard isOfOtherTypes || cast != nil else { return .done(try open(bind, statement, values)) }
        return .goesOn { [self] () async throws(LeibrixError) in
            var fitting = try await session.prepare(
                cast ?? statement.text, parameterTypes: zip(statement.parameterTypes, values).map { $0.holding($1) })
            // A cast gives its name to a column of the result.
            if !isOfOtherTypes, fitting.columns.map(\.name) != statement.columns.map(\.name) { fitting = statement }
            try open(bind, fitting, try parameters(bind, fitting))
        }
    }

    /// The engine has one type for text and varchar, but beside a char(n) the trailing blanks of a text count. nil unless
    /// a parameter that was declared as text has any.
    private func castingTexts(in statement: StatementText, _ values: [Value], _ declared: [UInt32]) throws(LeibrixError)
        -> StatementText?
    {
        func needsCast(_ index: Int) -> Bool {
            guard declared.indices.contains(index), index < values.count, case .string(let value) = values[index]
            else { return false }
            return value.utf8.last == UInt8(ascii: " ") && PostgresType[declared[index]]?.name == "text"
        }
        guard declared.indices.contains(where: needsCast) else { return nil }
        var edits = TextEdits(try SQLText(statement.sql))
        for token in edits.text.tokens where edits.text.parameterNumber(token).map({ needsCast($0 - 1) }) == true {
            edits.insert(at: token.end, "::text")
        }
        return StatementText(sql: edits.sql, offset: statement.offset)
    }

    private func parameters(_ bind: BindMessage, _ statement: PreparedStatement) throws(LeibrixError) -> [Value] {
        var raw: [[UInt8]?] = bind.parameters
        // Those of the text format were converted with their message.
        if let encoding = recoder?.encoding {
            let formats: [WireFormat] = try WireFormat.expand(bind.parameterFormats, count: raw.count, of: "parameter")
            for (place, type) in zip(raw.indices, statement.parameterTypes) where formats[place] == .binary {
                guard let bytes = raw[place] else { continue }
                raw[place] = try BinaryTexts(convert: encoding.decoded).converted(bytes, type)
            }
        }
        return try ParameterDecoder(context: context, session: session).values(
            raw, formats: bind.parameterFormats, types: statement.parameterTypes)
    }

    private func open(_ bind: BindMessage, _ statement: PreparedStatement, _ parameters: [Value]) throws(LeibrixError) {
        if !bind.portal.isEmpty, portals[bind.portal] != nil {
            throw LeibrixError(.duplicateCursor, "cursor \"\(bind.portal)\" already exists", hint: "Close it first, or use another name.")
        }
        guard portals.count < DoorLimits.portalsMax else {
            throw LeibrixError(.limitExceeded, "too many open portals: \(portals.count)", hint: "Close those that are no longer used, or send Sync.")
        }
        let arrow = CopyFormat.Arrow(formatCodes: bind.resultFormats)
        let codes = bind.resultFormats
        let formats =
            arrow != nil || codes.isEmpty || codes == [0]
            ? textFormats(statement) : try WireFormat.expand(codes, count: statement.columns.count, of: "result")
        portals[bind.portal] = Portal(statement: statement, parameters: parameters, formats: formats)
        if arrow != nil { portals[bind.portal]?.arrow = arrow }
        if !bind.portal.isEmpty { session?.note(portal: bind.portal, statement) }
        output.bindComplete()
    }

    private func describe(_ target: FrontendMessage.Target) throws(LeibrixError) {
        switch target {
        case .statement(let name):
            let statement = try statement(name)
            output.parameterDescription(statement.parameterTypes, declared: statements.declared(of: name), found: statement.declaredParameters) {
                if case .enumeration = $0 { nil } else { session?.userTypeOID($0) }
            }
            describe(statement, textFormats(statement))
        case .portal(let name):
            // A cursor of SQL's DECLARE is a portal too; its rows are fetched as text unless FETCH itself is bound otherwise.
            if portals[name] == nil, let columns = session?.cursorColumns(name) {
                return output.rowDescription(columns, [WireFormat](repeating: .text, count: columns.count), context)
            }
            let portal = try portal(name)
            describe(portal.statement, portal.formats)
        }
    }

    private func describe(_ statement: PreparedStatement, _ formats: [WireFormat]) {
        if statement.describesRows {
            descriptions.append(statement, formats, context, to: output)
        } else {
            output.noData()
        }
    }

    func execute(_ portal: Portal, _ rowsMax: Int) throws(LeibrixError) -> Step<Void> {
        guard let session else { return .done }
        let before = session.transactionStatus
        // Of a portal that has begun the session hears no more.
        if before == .failed, portal.execution != nil || portal.isFinished { throw .failedTransaction }
        do throws(LeibrixError) {
            guard case .goesOn(let rest) = try run(portal, rowsMax: rowsMax, describes: false) else { return .done }
            return .goesOn { [self] () async throws(LeibrixError) in
                do throws(LeibrixError) { try await rest() } catch { throw await portal.failed(error) }
                // COMMIT and ROLLBACK take the transaction's portals with them.
                if before != .idle, session.transactionStatus == .idle { await closePortals(except: portal).finished() }
            }
        } catch {
            return .goesOn { () async throws(LeibrixError) in throw await portal.failed(error) }
        }
    }

    private func close(_ target: FrontendMessage.Target) async {
        switch target {
        case .statement(let name):
            statements[name] = nil
            descriptions.forget()
            session?.note(protocolStatement: name, nil)
        case .portal(let name):
            session?.note(portal: name, nil)
            if let portal = portals.remove(name) { await portal.close().finished() }
        }
        output.closeComplete()
    }
}
