internal import Analyzer
package import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
package import SQLSyntax
package import SessionCore
internal import SessionDefinitions
internal import StreamEngine
package import StreamHost
internal import TableEngine

/// Statements that define streams. They cannot be rolled back, so they run outside transaction blocks only.
/// CREATE, ALTER and DROP of sources, streams, materialized views and sinks.
package struct StreamHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    func performStream(_ statement: StreamStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        try context.privileges.requireUsage(ofRoutinesIn: parsed.text)
        if let notices = try await ComputedViewHandler(context).performComputed(statement, parsed) {
            return SQLExecution(tag: .fixed(statement.tag), notices: context.wanted(notices))
        }
        let mayBeInBlock = if case .drop(let drop) = statement { drop.kind == .view } else { statement.mayBeInBlock }
        guard !context.transaction.isBlock || mayBeInBlock else {
            throw LeibrixError(
                .failedTransaction, "\(statement.tag) cannot run inside a transaction block",
                hint: "It cannot be rolled back: COMMIT first, or connect with autocommit.", sqlState: "25001")
        }
        // Several statements sent as one query are one transaction.
        guard context.tables?.hasDefined != true || mayBeInBlock else {
            throw LeibrixError(
                .failedTransaction, "\(statement.tag) cannot stand behind definitions of tables in one query",
                hint: "Send it as a query of its own: what stands before it is committed then.", sqlState: "25001")
        }
        if !statement.canBeFollowed { try context.requireLastOfMessage(statement.tag) }
        let host = try context.requireStreams()
        do throws(LeibrixError) {
            return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
                let notices = try await apply(statement, parsed, host)
                await TaskHome(host)?.waitUntilApplied()
                return context.wanted(notices)
            }
        } catch {
            throw error.inStreams
        }
    }

    private func apply(_ statement: StreamStatement, _ parsed: ParsedQuery, _ host: StreamHost) async throws(LeibrixError) -> [LeibrixError] {
        switch statement {
        case .createSource(let create):
            let name = try context.names.streamName(create.name)
            if create.ifNotExists, let notice = existing(name, host) { return [notice] }
            let object = try source(create, name, parsed)
            try await made(object, create.name, create.orReplace, nil, host)
        case .createStream(let create):
            let name = try context.names.streamName(create.name)
            if create.ifNotExists, let notice = existing(name, host) { return [notice] }
            if let notices = try await ComputedViewHandler(context).replacedComputed(create, parsed) { return notices }
            // A view has the casts and the declared types of its SELECT. A query over sources is none.
            let plan = create.isView ? try? await context.planner.enginePlan(parsed, [], range: create.query, tag: "SELECT") : nil
            var (object, query) = try stream(create, name, plan?.parsed ?? parsed)
            object.declared = (plan?.columns ?? []).filter { $0.declared != nil }.map { ColumnDefinition($0.name, showing: $0) }
            try checkLateName(create)
            try await TablePolicyHandler(context).reconcileHostViews()
            let hasLostEvents = try await host.pool.run { () throws(LeibrixError) in
                create.isView && host.object(name.name).map(ViewMaintenance(host).readsEvents) == true
            }
            try await context.planner.requireByteOrder(parsed, range: create.query)
            if create.isView { try await context.planner.requireDefaultOrder(parsed, range: create.query) }
            do throws(LeibrixError) { try await made(object, create.name, create.orReplace, query, host) } catch {
                return try await ComputedViewHandler(context).computed(create, object, parsed, host, instead: error)
            }
            try await TablePolicyHandler(context).reconcileHostViews(changed: name.name)
            return ViewMaintenance(host).notices(of: name.name, hasLostEvents: hasLostEvents)
                + host.missedRows(of: name.name)
        case .createSink(let create):
            let name = try context.names.streamName(create.name)
            if create.ifNotExists, let notice = existing(name, host) { return [notice] }
            let (object, query) = try sink(create, name, parsed)
            if case .query(let range, _) = create.input {
                try await context.planner.requireByteOrder(parsed, range: range)
            }
            let backlogs = SinkBacklogs(host)
            try await made(object, create.name, create.orReplace, query, host)
            var options = create.options
            if case .connector(let connector)? = create.target { options += connector.options }
            return ViewMaintenance(host).notices(of: name.name, hasLostEvents: false) + host.missedRows(of: name.name)
                + options.compactMap(\.retentionWarning) + backlogs.discarded
        case .createLookup(let create):
            let name = try context.names.streamName(create.name)
            if create.ifNotExists, let notice = existing(name, host) { return [notice] }
            let object = try lookup(create, name, parsed)
            try await made(object, create.name, create.orReplace, nil, host)
        case .drop(let drop):
            let backlogs = SinkBacklogs(host)
            return try await self.drop(drop, parsed, host) + backlogs.discarded
        case .mirror(let mirror): return try await MirrorHandler(context).perform(mirror)
        case .alterSource(let name, let action): try await alter(name, action, parsed, host)
        case .pauseSink(let name, let isPaused): try await setPaused(isPaused, sink: name, host)
        case .continueSink(let name, let allowsRepeats):
            return try await continueSink(name, allowsRepeats: allowsRepeats, host)
        case .alterSink(let name, let options):
            try await alter(sink: name, options, parsed, host)
            return options.compactMap(\.retentionWarning)
        case .refreshView(let name): return try await refresh(name, host)
        case .restore(let number, let isForced, let position): try await restore(number, isForced, position, host)
        case .subscribe, .explainState: throw LeibrixError(.internal, "this is no definition")
        }
        return []
    }

    /// A view that reads an older source stays, since it alone may hold rows that have arrived meanwhile. So does all
    /// behind a DROP, which cannot be undone: it may be the successor of what is gone.
    private func dropOnFailure(_ name: String, _ host: StreamHost) {
        guard !context.work.undo.hasDroppedStreams, let made = host.object(name) else { return }
        let newStreams: Set<String> = context.work.undo.newStreams
        context.work.undo.newStreams.insert(name.lowercased())
        context.work.undo.steps.append { [context] () async throws(LeibrixError) in
            let object: StreamObject? = try await host.pool.run { () throws(LeibrixError) in
                guard let object = host.object(name), object.number == made.number else { return nil }
                let holdsEvents: Bool =
                    object.kind == .view && ViewMaintenance(host).readsEvents(object, besides: newStreams)
                return holdsEvents ? nil : object
            }
            if let object { try await MaterializedViewHandler(context).drop(object, cascade: false, isDeferred: false) }
        }
    }

    private func existing(_ name: Identifier, _ host: StreamHost) -> LeibrixError? {
        host.object(name.name).map {
            LeibrixError(.duplicateObject, "\($0.kind.rawValue.lowercased()) \"\(name.name)\" already exists, skipping")
        }
    }

    // MARK: CREATE

    func newObject(_ kind: StreamObject.Kind, _ name: Identifier, _ parsed: ParsedQuery) -> StreamObject {
        let hasOptions = [.source, .sink, .lookup].contains(kind)
        var object = StreamObject(kind, name.name, tenant: context.user.tenant, owner: context.user.name, text: hasOptions ? parsed.text.withoutSecrets : parsed.sql)
        if kind != .sink { object.privileges = context.tableCatalog.defaultGrants(.relation, in: TableCatalog.publicSchema, of: context.user.name) }
        return object
    }

    /// Makes the object; positions in its query become positions in the statement.
    private func made(
        _ object: StreamObject, _ name: SQLSyntax.ObjectName, _ orReplace: Bool, _ query: StreamText?, _ host: StreamHost
    ) async throws(LeibrixError) {
        try context.privileges.require(.create, onSchema: TableCatalog.publicSchema)
        try checkFree(name.last)
        if orReplace, let old = host.object(object.name) {
            try context.privileges.requireOwner(old.owner, old.kind.rawValue.lowercased(), old.name)
            // Its state goes with the old one.
            try context.requireLastOfMessage("CREATE OR REPLACE \(old.kind.rawValue)")
        }
        do throws(LeibrixError) {
            if object.query != nil {
                try await context.privileges.requireReadableInputs(object, host)
            } else if let input = object.input {
                try context.privileges.requireReadable(stream: input, host)
            }
            let isNew: Bool = host.object(object.name) == nil
            try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                try await RemoteDefinition(host).create(object, orReplace: orReplace, check: check)
            }
            if isNew { dropOnFailure(object.name, host) }
        } catch {
            throw Self.told(error, query, name)
        }
    }

    /// An error of the host as the client is told it.
    static func told(_ error: LeibrixError, _ query: StreamText?, _ name: SQLSyntax.ObjectName) -> LeibrixError {
        var error = hinted(error)
        if let query, error.position != nil { return query.located(error) }
        error.position = error.position ?? name.last.position
        return error
    }

    /// Every refusal says what may be done instead.
    package static func hinted(_ error: LeibrixError) -> LeibrixError {
        guard error.hint == nil else { return error.inStreams }
        var error = error
        switch error.code {
        case .syntax: error.hint = "The query is read by DuckDB's grammar; EMIT and the like stand behind it."
        case .streamWindow:
            error.hint = "GROUP BY …, tumble(ts, size), hop(ts, slide, size), slide(ts, size, slide), session(ts, gap) or cumulate(ts, step, size), of fixed lengths."
        case .streamUnbounded: error.hint = "Say how many: ORDER BY … LIMIT 10."
        case .streamNotSupported: error.hint = "Leave it out, or SELECT it from a materialized view over the stream."
        case .streamJoin: error.hint = "ON a.key = b.key AND b.ts BETWEEN a.ts - INTERVAL '…' AND a.ts + INTERVAL '…'"
        case .typeMismatch: error.hint = "CAST one of them to the other's type."
        case .undefinedColumn: error.hint = "DESCRIBE shows the columns of a source or stream."
        default: break
        }
        return error.inStreams
    }

    package func stream(_ create: CreateStream, _ name: Identifier, _ parsed: ParsedQuery) throws(LeibrixError) -> (
        StreamObject, StreamText
    ) {
        guard create.columns.isEmpty else {
            throw LeibrixError(
                .streamNotSupported, "a view that a stream keeps takes no list of columns", hint: "Name them in its query, with AS.", position: name.position)
        }
        var object = newObject(create.isView ? .view : .stream, name, parsed)
        try refuseUser(in: create.query, of: parsed, isView: create.isView)
        let query = try streamText(typingLiterals(of: parsed, in: create.query), [.source(create.query)])
        take(query, into: &object)
        try take(create.emission, into: &object)
        return (object, query)
    }

    private func streamText(_ parsed: ParsedQuery, _ parts: [TextPart]) throws(LeibrixError) -> StreamText {
        try StreamText(
            parsed.text.spellingOutEnumerations(of: context.tableCatalog), parts, context.server.streams,
            isPostgres: !context.planner.mayBeDuckDB(parsed.text), session: context.describing())
    }

    /// Gives an object its query, which means what a SELECT of this session would.
    private func take(_ query: StreamText?, into object: inout StreamObject) {
        guard let query else { return }
        let (profile, hidden) = (context.profile, ["pg_catalog", "information_schema", context.names.temporarySchema])
        object.query = query.sql
        let isPostgres = (try? SQLText(query.sql)).map { !context.planner.mayBeDuckDB($0) } ?? false
        object.meaning = QueryMeaning(
            text: query.engineText, dialect: isPostgres ? .postgres : profile.dialect, dayOrder: profile.dayOrder,
            timeZone: profile.timeZone,
            searchPath: context.searchSchemas.map { $0 == "main" ? "public" : $0 }.filter { !hidden.contains($0) })
    }

    package func source(_ create: CreateSource, _ name: Identifier, _ parsed: ParsedQuery) throws(LeibrixError)
        -> StreamObject
    {
        var (object, create) = (newObject(.source, name, parsed), create)
        let shardOptions = create.options.filter { Sharding.options.contains($0.name.name) }
        if !shardOptions.isEmpty { object.sharding = try Sharding(shardOptions.map(\.spec)) }
        create.options.removeAll(where: shardOptions.contains)
        let given = ConnectorClause.given(create.connector, create.format, create.options)
        for column in create.columns {
            guard !object.columns.contains(where: { $0.name == column.name.name }) else {
                throw LeibrixError(
                    .streamConfiguration, "column \"\(column.name.name)\" specified more than once", hint: "Keep one of them.",
                    position: column.name.position, sqlState: "42701")
            }
            object.columns.append(try sourceField(column, parsed, given.connector?.kind.name, &object.rules))
        }
        guard !object.columns.isEmpty || create.connector != nil else {
            throw LeibrixError(.streamConfiguration, "a source has at least one column", hint: "CREATE SOURCE \(name.name) (column type, …)", position: name.position)
        }
        if let watermark = create.watermark {
            guard object.columns.isEmpty || object.columns.contains(where: { $0.name == watermark.column.name }) else {
                throw LeibrixError(
                    .undefinedColumn, "column \"\(watermark.column.name)\" does not exist",
                    hint: suggestion(for: watermark.column.name, among: object.columns.map(\.name), what: "columns") ?? "Event time is a column of the source.",
                    position: watermark.column.position)
            }
            object.eventTime = SourceDefinition.EventTime(watermark.column.name, delayMicros: watermark.delayMicros)
        }
        if var connector = given.connector {
            // With the connector in WITH its options are there too.
            let isOwn = { (option: StatementOption) in
                ["idle_timeout", "max_future", "partition", "partition_column", "watermark_key"]
                    .contains(option.name.name)
            }
            if create.connector == nil { connector.options = given.options.filter { !isOwn($0) } }
            try connect(connector, given.format, &object)
            for option in given.options where create.connector != nil || isOwn(option) { try take(option, into: &object) }
            return object
        }
        if let format = create.format {
            throw LeibrixError(
                .streamNotSupported, "FORMAT needs a connector", hint: "Rows come by INSERT and COPY: leave the clause out.", position: format.position)
        }
        for option in create.options { try take(option, into: &object) }
        return object
    }

    /// A source's column, whose constraints go into `rules`.
    func sourceField(
        _ column: CreateSource.Column, _ parsed: ParsedQuery, _ connector: String?, _ rules: inout SourceRules
    ) throws(LeibrixError) -> DataType.Field {
        let (name, type) = (column.name.name, try ColumnType(column.type))
        if column.isNotNull { rules.required.insert(name) }
        if type?.type == .varchar, type?.modifier != .anyLength, case .length(let length)? = type?.modifier {
            rules.lengths[name] = length
            return DataType.Field(name, .varchar)
        }
        guard type?.type == .numeric else { return try field(column, parsed) }
        // The generator makes up values that fit.
        if connector == "generator" { return DataType.Field(name, DataType.numeric.followed) }
        let takesAnyDigits: Bool = [nil, "files", "kafka", "websocket"].contains(connector)
        return takesAnyDigits ? DataType.Field(name, .numeric) : try field(column, parsed)
    }

    func field(_ column: CreateSource.Column, _ parsed: ParsedQuery) throws(LeibrixError) -> DataType.Field {
        guard let type = try ColumnType(column.type), !type.isSerial,
            type.modifier?.isImplied ?? true || type.modifier == .anyLength || type.type.isEarlierNumeric
        else {
            throw LeibrixError(
                .streamNotSupported, "a source's column cannot be of type \(parsed.text.string(column.type.range))",
                hint: "BOOLEAN, integers, REAL, DOUBLE, DECIMAL, VARCHAR, DATE, TIME, TIMESTAMP and TIMESTAMPTZ can, without a length.",
                position: column.type.position)
        }
        guard type.type != .numeric else {
            throw LeibrixError(
                .streamNotSupported, "this connector cannot keep all digits of a numeric without a precision",
                hint: "Declare the column as numeric(p, s).", position: column.type.position)
        }
        return DataType.Field(column.name.name, type.type.followed)
    }

    /// WITH (…) of a source.
    private func take(_ option: StatementOption, into object: inout StreamObject) throws(LeibrixError) {
        switch option.name.name {
        case "idle_timeout":
            guard object.eventTime != nil else { throw needsWatermark(option) }
            object.eventTime?.idleMicros = try duration(option)
        case "max_future":
            guard object.eventTime != nil else { throw needsWatermark(option) }
            object.rules.futureMicrosMax = try duration(option)
        case "partition", "partition_column":
            guard object.eventTime != nil else { throw needsWatermark(option) }
            guard let name = option.value.text, object.columns.contains(where: { $0.name == name }) else {
                throw LeibrixError(
                    .streamConfiguration, "option \"\(option.name.name)\" names a column of the source", hint: "Watermarks follow its slowest value.",
                    position: option.position)
            }
            object.eventTime?.partition = name
        case "watermark_key":
            guard object.eventTime != nil else { throw needsWatermark(option) }
            guard let name = option.value.text, object.columns.contains(where: { $0.name == name }) else {
                throw LeibrixError(
                    .streamConfiguration, "option \"watermark_key\" names a column of the source",
                    hint: "Each of its values gets its own watermark.", position: option.position)
            }
            object.eventTime?.key = name
        default:
            throw LeibrixError(
                .streamConfiguration, "unrecognized option \"\(option.name.name)\"",
                hint: suggestion(
                    for: option.name.name,
                    among: ["idle_timeout", "max_future", "partition", "watermark_key"] + Sharding.options,
                    what: "options")
                    ?? "A source has idle_timeout, max_future, partition and watermark_key.",
                position: option.name.position)
        }
    }

    func needsWatermark(_ option: StatementOption) -> LeibrixError {
        LeibrixError(
            .streamNoEventTime, "option \"\(option.name.name)\" needs a watermark", hint: "Write WATERMARK FOR column among the columns.",
            position: option.name.position)
    }

    func duration(_ option: StatementOption) throws(LeibrixError) -> Int64 {
        if let text = try option.value.text.map(context.requireStreams().expanded), let micros = DurationText.micros(text), micros > 0 { return micros }
        throw LeibrixError(
            .streamConfiguration, "option \"\(option.name.name)\" is a length of time", hint: "Write '30 seconds'.", position: option.position)
    }

    /// FROM KIND (…) FORMAT …: it reads where the server may.
    private func connect(_ connector: ConnectorClause, _ format: Identifier?, _ object: inout StreamObject) throws(LeibrixError) {
        guard context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "permission denied for CREATE SOURCE FROM \(connector.kind.name.uppercased())", hint: "Ask an administrator: SHOW USERS lists them.",
                position: connector.kind.position)
        }
        object.connector = connector.kind.name
        object.options = connector.options.map(\.spec)
        object.format = format?.name
    }

    private func take(_ emission: EmissionClauses, into object: inout StreamObject) throws(LeibrixError) {
        object.emit = emission.emit.map(EmitMode.init)
        object.latenessMicros = emission.latenessMicros
        object.stateTTLMicros = emission.stateTTLMicros
        if let late = emission.lateTarget {
            object.lateName = try context.names.streamName(late).name
        }
    }

    /// A sink, with the query of its own if it has one.
    package func sink(_ create: CreateSink, _ name: Identifier, _ parsed: ParsedQuery) throws(LeibrixError) -> (
        StreamObject, StreamText?
    ) {
        var object = newObject(.sink, name, parsed)
        let condition: [TextPart] = create.condition.map { [.text(" WHERE "), .source($0)] } ?? []
        if let range = create.condition { try refuseUser(in: range, of: parsed, isView: false) }
        var query: StreamText?
        switch create.input {
        case .relation(let input):
            let last = try context.names.streamName(input)
            let read = context.server.streams?.object(last.name)
            let isTable = read == nil && context.tableCatalog.table(schema: "public", name: last.name) != nil
            guard isTable || read != nil && read?.kind != .sink && read?.backedView == nil else {
                throw LeibrixError(
                    .streamUndefined, "stream \"\(last.name)\" does not exist", hint: "SHOW STREAMS lists what there is.", position: last.position)
            }
            object.input = last.name
            if !condition.isEmpty || isTable || read?.kind == .source {
                query = try streamText(parsed, [.text("SELECT * FROM \(sqlIdentifier(last.name))")] + condition)
            }
        case .query(let range, let emission):
            try refuseUser(in: range, of: parsed, isView: false)
            let parts = condition.isEmpty ? [.source(range)] : [.text("SELECT * FROM ("), .source(range), .text(")")] + condition
            query = try streamText(typingLiterals(of: parsed, in: range), parts)
            try take(emission, into: &object)
            guard object.lateName == nil else {
                throw LeibrixError(.streamNotSupported, "LATE DATA TO needs a stream with a name", hint: "CREATE STREAM first, then the sink.", position: name.position)
            }
        }
        take(query, into: &object)
        try target(create, name, &object)
        return (object, query)
    }

    /// Where a sink writes.
    private func target(_ create: CreateSink, _ name: Identifier, _ object: inout StreamObject) throws(LeibrixError) {
        switch create.target {
        case .table(let table):
            guard case .table(let id)? = try context.names.lookup(table), let definition = context.tableCatalog.table(id) else {
                throw try context.names.missing(table, wanted: "table")
            }
            for privilege in [TablePrivilege.insert, .update, .delete] { try context.privileges.require(privilege, on: definition) }
            try context.privileges.requireUnrestricted(id, for: "a sink into it")
            object.table = [definition.schema, definition.name]
            if let format = create.format ?? create.options.first?.name {
                throw LeibrixError(.streamConfiguration, "a sink into a table has no format and no options", hint: "Leave them out.", position: format.position)
            }
        case .connector(let connector): try write(connector, create.format, create.options, &object)
        case nil:
            let (connector, format, options) = ConnectorClause.given(nil, create.format, create.options)
            guard let connector else {
                throw LeibrixError(
                    .streamConfiguration, "a sink needs a target", hint: "INTO TABLE name, or INTO FILES(path = '…') FORMAT JSON.", position: name.position)
            }
            try write(connector, format, options, &object)
        }
    }

    private func write(_ connector: ConnectorClause, _ format: Identifier?, _ options: [StatementOption], _ object: inout StreamObject) throws(LeibrixError) {
        // It writes where the server may.
        guard context.user.isAdministrator else {
            throw LeibrixError(.permissionDenied, "permission denied for CREATE SINK INTO \(connector.kind.name.uppercased())", hint: "Ask an administrator: SHOW USERS lists them.", position: connector.kind.position)
        }
        object.connector = connector.kind.name
        object.options = (connector.options + options).map(\.spec)
        object.format = format?.name
    }

    // MARK: DROP

    private func drop(_ drop: DropStreams, _ parsed: ParsedQuery, _ host: StreamHost) async throws(LeibrixError) -> [LeibrixError] {
        let kind = StreamObject.Kind(drop.kind)
        if kind != .view, drop.names.contains(where: { context.names.streamObject($0) != nil }) {
            try context.requireLastOfMessage("DROP \(drop.kind.rawValue)")
        }
        let isDeferred = MaterializedViewHandler(context).isInTransaction
        let (names, dropped) = try await ComputedViewHandler(context).dropComputed(drop, parsed)
        var notices = dropped
        for name in names {
            let last = try context.names.streamName(name)
            guard let object = context.names.streamObject(name) else {
                let word = drop.kind.rawValue.lowercased()
                guard drop.ifExists else {
                    throw LeibrixError(
                        .streamUndefined, "\(word) \"\(last.name)\" does not exist",
                        hint: suggestion(for: last.name, among: host.objects.filter { $0.kind == kind }.map(\.name), what: "names")
                            ?? "SHOW \(drop.kind.rawValue)S lists what there is.", position: last.position)
                }
                notices.append(LeibrixError(.undefinedObject, "\(word) \"\(last.name)\" does not exist, skipping"))
                continue
            }
            try context.privileges.requireOwner(object.owner, object.kind.rawValue.lowercased(), object.name)
            do throws(LeibrixError) {
                // The host says what else it is.
                if object.kind != kind {
                    try await host.pool.run { () throws(LeibrixError) in
                        try host.drop(last.name, kind, cascade: drop.cascade)
                    }
                }
                try await MaterializedViewHandler(context).drop(object, cascade: drop.cascade, isDeferred: isDeferred)
                if !isDeferred { context.work.undo.hasDroppedStreams = true }
            } catch {
                var error = error
                error.position = error.position ?? last.position
                throw error
            }
        }
        return notices
    }
}

extension StreamObject.Kind {
    package init(_ kind: StreamObjectKind) {
        switch kind {
        case .source: self = .source
        case .stream: self = .stream
        case .view: self = .view
        case .sink: self = .sink
        case .lookup: self = .lookup
        }
    }
}

extension EmitMode {
    init(_ emit: EmissionClauses.Emit) {
        switch emit {
        case .onWindowClose: self = .onWindowClose
        case .onWatermark: self = .onWatermark
        case .onUpdate: self = .onUpdate
        case .changes: self = .changes
        case .final: self = .final
        case .every(let micros): self = .every(micros: micros)
        }
    }
}

extension OptionValue {
    /// A string or a word.
    var text: String? {
        switch self {
        case .string(let text), .word(let text): text
        default: nil
        }
    }
}
