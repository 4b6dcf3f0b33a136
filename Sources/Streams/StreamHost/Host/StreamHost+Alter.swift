public import Base
public import Catalog
public import Columnar
internal import Connectors
internal import ControlStore
internal import DuckDBKit
internal import StreamEngine
internal import Platform

/// What ALTER SOURCE changes.
public enum SourceChange: Sendable, Hashable {
    /// Behind the columns there are. Rows that came before, and streams made before, do not have it.
    case addColumn(DataType.Field)
    /// nil: event time waits for rows again.
    case idleTimeout(micros: Int64?)
    /// Options of the source's connector, which begins again with them at the place it has reached.
    case options([SpecOption])
    /// For rows that come from now on.
    case rules(SourceRules)
}

extension StreamHost {
    /// Changes a source at this place of the log. `text` is the statement, for SHOW CREATE. Blocks. Throws `streamUndefined`, `streamConfiguration`
    /// and what the connector refuses; nothing is changed then.
    public func alter(_ name: String, _ changes: [SourceChange], text: String) throws(LeibrixError) {
        try defining { () throws(LeibrixError) in
            guard let old = object(name), old.kind == .source else {
                throw LeibrixError(.streamUndefined, "source \"\(name)\" does not exist", hint: "SHOW SOURCES lists what there is.")
            }
            var object = old
            for change in changes { try Self.apply(change, to: &object) }
            object.text += ";\n" + text
            try engine.check(object.definition(version: object.earlier.count))
            let runner = try makeRunner(object)
            // Its rows come before the change or behind it, never with the columns of the other side.
            if runner != nil { stopRunner(name) }
            do throws(LeibrixError) {
                try atRest { () throws(LeibrixError) in try self.put(&object, in: old) }
            } catch {
                if let runner = try? makeRunner(old) { startRunner(old, runner) }
                throw error
            }
            try relations.withLock { $0 }?.publish([])
            if let runner { startRunner(object, runner) }
        }
    }

    /// Who may read an object, or insert into it, besides its owner. Blocks. Throws `streamUndefined`.
    public func setPrivileges(_ privileges: [PrivilegeGrant], of name: String) throws(LeibrixError) { try amend(name) { $0.privileges = privileges } }

    public func setOwner(_ owner: String, of name: String) throws(LeibrixError) {
        try StreamOwners(self).setOwner(owner, of: name)
    }

    /// `column` is nil for the object's own.
    public func setComment(_ text: String?, of name: String, column: String?) throws(LeibrixError) { try amend(name) { $0.comments[column ?? ""] = text } }

    /// After a pause has returned, the sink writes nothing more. Blocks.
    package func setPaused(_ isPaused: Bool, sink: StreamObject) throws(LeibrixError) {
        guard let runner = state.withLock({ $0.sinks[sink.name] }) else { throw Self.failed(sink) }
        // First, because a statement that waits for this sink's backlog may hold the definitions.
        if !isPaused { runner.setPaused(false) }
        do throws(LeibrixError) {
            try amend(sink.name) { object in
                object.delivery.isPaused = isPaused
                runner.setPaused(isPaused)
            }
        } catch {
            runner.setPaused(sink.delivery.isPaused)
            throw error
        }
        if isPaused { runner.waitForCurrentWrite() } else { runner.wake() }
    }

    /// Changes what no row depends on.
    func amend(_ name: String, _ change: (inout StreamObject) -> Void) throws(LeibrixError) {
        try defining { () throws(LeibrixError) in
            guard var object = object(name) else { throw LeibrixError(.streamUndefined, "stream \"\(name)\" does not exist", hint: "SHOW STREAMS lists what there is.") }
            change(&object)
            try store.commit([.put(.setting(name: key(object), value: object.json.text()))])
            let made = object
            state.withLock { $0.objects[made.name] = made }
            // pg_catalog is made anew after a publication, also an empty one.
            try relations.withLock { $0 }?.publish([])
        }
    }

    /// Between two records.
    private func put(_ object: inout StreamObject, in old: StreamObject) throws(LeibrixError) {
        if object.columns != old.columns || object.eventTime != old.eventTime {
            let (number, position) = state.withLock { state in
                defer { state.nextNumber += 1 }
                return (state.nextNumber, state.position)
            }
            object.earlier.append(SourceVersion(number: number, position: position, columns: old.columns, eventTime: old.eventTime))
        }
        try store.commit([.put(.setting(name: key(object), value: object.json.text()))])
        try change(object, to: object.earlier.count)
        let made = object
        state.withLock { $0.objects[made.name] = made }
    }

    /// The engine's source, with the columns and times of its change number `version`.
    func change(_ object: StreamObject, to version: Int) throws(LeibrixError) {
        try engine.alterSource(object.definition(version: version))
        let handle = try engine.source(object.name)
        state.withLock { $0.handles[object.name] = handle }
        handlesVersion += 1
    }

    private static func apply(_ change: SourceChange, to object: inout StreamObject) throws(LeibrixError) {
        switch change {
        case .addColumn(let column):
            guard !object.columns.contains(where: { $0.name.lowercased() == column.name.lowercased() }) else {
                throw LeibrixError(
                    .streamConfiguration, "column \"\(column.name)\" of source \"\(object.name)\" already exists", hint: "Choose another name.", sqlState: "42701")
            }
            object.columns.append(column)
        case .idleTimeout(let micros):
            guard object.eventTime != nil else {
                throw LeibrixError(
                    .streamNoEventTime, "option \"idle_timeout\" needs a watermark", hint: "CREATE SOURCE … (…, WATERMARK FOR column).")
            }
            guard object.eventTime?.key == nil else {
                throw LeibrixError(
                    .streamConfiguration, "option \"idle_timeout\" of a source with watermark_key cannot be changed",
                    hint: "Its windows keep the timeout they were made with: CREATE OR REPLACE SOURCE makes it anew. "
                        + StreamHost.readersLossWarning)
            }
            object.eventTime?.idleMicros = micros
        case .rules(let rules): object.rules = rules
        case .options(let options):
            guard object.connector != nil else {
                let names = options.map { "\"\($0.name)\"" }.joined(separator: ", ")
                throw LeibrixError(
                    .streamConfiguration, "unrecognized option \(names)", hint: "A source without a connector has idle_timeout.")
            }
            for option in options {
                object.options.removeAll { $0.name == option.name }
                object.options.append(option)
            }
        }
    }

    /// `${NAME}` in a text, replaced. Throws `streamConfiguration` with the name of one that is not set.
    public func expanded(_ text: String) throws(LeibrixError) -> String { try ConfigVariables.expand(text, configuration.variables) }

    /// Throws for rows that a source cannot take, before they are in the log.
    func checkRows(_ batches: [Batch], for source: String) throws(LeibrixError) {
        guard let object = object(source), object.kind == .source else {
            throw LeibrixError(.streamUndefined, "source \"\(source)\" does not exist", hint: "SHOW SOURCES lists what there is.")
        }
        try TaskDefinitions(self).requireWholeQueries()
        for batch in batches where !batch.columns.map(\.type).elementsEqual(object.columns.map(\.type)) {
            throw LeibrixError(
                .streamSchema, "rows do not have the columns of source \"\(source)\"",
                detail: "It has \(object.columns.map { "\($0.name) \($0.type)" }.joined(separator: ", ")), the rows \(batch.columns.map { "\($0.type)" }.joined(separator: ", ")).",
                hint: "Give every column of the source, in its order.")
        }
    }
}
