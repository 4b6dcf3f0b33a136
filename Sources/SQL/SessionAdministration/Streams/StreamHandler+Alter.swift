internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import StreamHost

extension StreamHandler {
    /// ALTER SOURCE name ADD COLUMN column type | SET (option = value, …)
    func alter(_ name: SQLSyntax.ObjectName, _ action: AlterSourceAction, _ parsed: ParsedQuery, _ host: StreamHost) async throws(LeibrixError) {
        let last = try context.names.streamName(name)
        guard let object = host.object(last.name), object.kind == .source else {
            let names = host.objects.filter { $0.kind == .source }.map(\.name)
            throw LeibrixError(
                .streamUndefined, "source \"\(last.name)\" does not exist",
                hint: suggestion(for: last.name, among: names, what: "sources") ?? "SHOW SOURCES lists what there is.", position: last.position)
        }
        try context.privileges.requireOwner(object.owner, "source", object.name)
        var changes: [SourceChange] = []
        var position = last.position
        switch action {
        case .addColumn(let column):
            position = column.name.position
            var rules = object.rules
            changes = [.addColumn(try sourceField(column, parsed, object.connector, &rules)), .rules(rules)]
        case .set(let options):
            position = options[0].name.position
            changes = try self.changes(options, of: object)
        }
        do throws(LeibrixError) {
            let text = parsed.text.withoutSecrets
            try await host.pool.run { [changes] () throws(LeibrixError) in try host.alter(last.name, changes, text: text) }
        } catch {
            var error = error
            error.position = error.position ?? position
            throw error
        }
    }

    /// ALTER SINK name PAUSE | RESUME
    func setPaused(_ isPaused: Bool, sink name: SQLSyntax.ObjectName, _ host: StreamHost) async throws(LeibrixError) {
        let object = try ownedSink(name, host)
        try await host.pool.run { () throws(LeibrixError) in try host.setPaused(isPaused, sink: object) }
    }

    /// ALTER SINK name CONTINUE [WITH REPEATS]
    func continueSink(_ name: SQLSyntax.ObjectName, allowsRepeats: Bool, _ host: StreamHost) async throws(LeibrixError)
        -> [LeibrixError]
    {
        let object = try ownedSink(name, host)
        return try await host.pool.run { () throws(LeibrixError) in
            try SinkBacklogs(host).continueBehindTarget(object, allowsRepeats: allowsRepeats)
        }
    }

    /// ALTER SINK name SET (option = value, …)
    func alter(sink name: SQLSyntax.ObjectName, _ options: [StatementOption], _ parsed: ParsedQuery, _ host: StreamHost)
        async throws(LeibrixError)
    {
        let (object, text, changes) = (try ownedSink(name, host), parsed.text.withoutSecrets, options.map(\.spec))
        guard context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "permission denied for options of a connector",
                hint: "Ask an administrator: SHOW USERS lists them.", position: options[0].name.position)
        }
        try await host.pool.run { () throws(LeibrixError) in
            try SinkOptions.change(changes, of: object, text: text, host)
        }
    }

    private func ownedSink(_ name: SQLSyntax.ObjectName, _ host: StreamHost) throws(LeibrixError) -> StreamObject {
        let last = try context.names.streamName(name)
        guard let object = host.object(last.name), object.kind == .sink else {
            throw LeibrixError(
                .streamUndefined, "sink \"\(last.name)\" does not exist", hint: "SHOW SINKS lists what there is.",
                position: last.position)
        }
        try context.privileges.requireOwner(object.owner, "sink", object.name)
        return object
    }

    /// A view is kept up to date by itself; one that has lost its tables' changes begins anew.
    func refresh(_ name: SQLSyntax.ObjectName, _ host: StreamHost) async throws(LeibrixError) -> [LeibrixError] {
        if let view = try ComputedViewHandler(context).computedView(name) {
            return try ComputedViewHandler(context).refresh(view)
        }
        let last = try context.names.streamName(name)
        guard let object = host.object(last.name), object.kind == .view else {
            throw LeibrixError(
                .streamUndefined, "materialized view \"\(last.name)\" does not exist",
                hint: suggestion(for: last.name, among: host.objects.filter { $0.kind == .view }.map(\.name), what: "names")
                    ?? "SHOW MATERIALIZED VIEWS lists what there is.", position: last.position)
        }
        try context.privileges.requireOwner(object.owner, "materialized view", object.name)
        let notices: [LeibrixError] = try await host.pool.run { () throws(LeibrixError) in
            let views: ViewMaintenance = ViewMaintenance(host)
            defer { views.finish() }
            try host.refresh(object)
            guard let made = host.object(object.name), made.number != object.number else { return [] }
            return views.notices(of: made.name, hasLostEvents: views.readsEvents(made))
        }
        return try await notices + MaterializedViewHandler(context).showOwnWrites(in: object)
    }

    /// RESTORE FROM CHECKPOINT: the streams go back to it.
    func restore(_ number: Int, _ isForced: Bool, _ position: Int, _ host: StreamHost) async throws(LeibrixError) {
        guard context.user.isAdministrator else {
            throw LeibrixError(.permissionDenied, "permission denied for RESTORE", hint: "Ask an administrator: SHOW USERS lists them.", position: position)
        }
        do throws(LeibrixError) {
            _ = try await host.pool.run { () throws(LeibrixError) in try host.restore(checkpoint: number, isForced: isForced) }
        } catch {
            var error = error
            error.position = error.position ?? position
            throw error
        }
    }

    /// The source's own options, and those of its connector, which reads where the server may.
    private func changes(_ options: [StatementOption], of object: StreamObject) throws(LeibrixError) -> [SourceChange] {
        var changes: [SourceChange] = []
        var others: [SpecOption] = []
        for option in options {
            switch option.name.name {
            case "idle_timeout": changes.append(.idleTimeout(micros: Self.isOff(option.value) ? nil : try duration(option)))
            case "max_future":
                guard object.eventTime != nil else { throw needsWatermark(option) }
                var rules = object.rules
                rules.futureMicrosMax = Self.isOff(option.value) ? nil : try duration(option)
                changes.append(.rules(rules))
            case "partition", "partition_column", "watermark_key":
                throw LeibrixError(
                    .streamConfiguration, "option \"\(option.name.name)\" cannot be changed",
                    hint: "Streams have been told the time by it: CREATE OR REPLACE SOURCE makes it anew. "
                        + StreamHost.readersLossWarning, position: option.name.position)
            case let name where Sharding.options.contains(name):
                throw LeibrixError(
                    .streamConfiguration, "option \"\(name)\" cannot be changed",
                    hint: "It decides which task has a key's state: CREATE OR REPLACE SOURCE starts anew. "
                        + StreamHost.readersLossWarning, position: option.name.position)
            default: others.append(option.spec)
            }
        }
        guard !others.isEmpty else { return changes }
        guard object.connector == nil || context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "permission denied for options of a connector", hint: "Ask an administrator: SHOW USERS lists them.", position: options[0].name.position)
        }
        return changes + [.options(others)]
    }

    /// off, no, false or NULL
    private static func isOff(_ value: OptionValue) -> Bool { value == .null || value == .boolean(false) }
}
