internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine
internal import TableEngine

extension StreamHost {
    /// Makes what a sink reads, and the sink, which starts later. At a restart a sink whose target is not there is kept, with its error.
    func buildSink(_ object: StreamObject) throws(LeibrixError) {
        if object.query != nil {
            try makeStream(object.hiddenStream, try following(object, parser.read(object)), Self.options(object), library(object), from: object.createdAt)
        }
        do throws(LeibrixError) {
            let name = object.readsFrom
            guard let buffer = state.withLock({ $0.buffers[name] }) else {
                throw LeibrixError(.streamUndefined, "stream \"\(name)\" does not exist", hint: "SHOW STREAMS lists what there is.")
            }
            let columns = buffer.columns.map { DataType.Field($0.name, $0.type.carried) }
            let changes = engine.changes(of: name) ?? .append
            let (writer, access, pacing) = try writer(object, columns, changes)
            let runner = SinkRunner(
                object.name, object.runsInTasks ? TaskSinkPlaceholder(writer) : writer, buffer,
                createdAt: object.createdAt, clock: configuration.clock, access: access, pacing: pacing)
            runner.setPaused(object.delivery.isPaused)
            if configuration.suspendsConnectors, isRecovering { runner.suspend() }
            runner.setCheck(rightsCheck(of: object.name))
            state.withLock { $0.sinks[object.name] = runner }
        } catch {
            if object.query != nil { try dropHidden(object) }
            throw error
        }
    }

    /// Before the host is opened.
    package func runStatementsOfSinks(by target: any SinkStatements) { sinkStatements.withLock { $0.target = target } }

    private func writer(_ object: StreamObject, _ columns: [DataType.Field], _ changes: RowChanges)
        throws(LeibrixError) -> (any SinkWriter, ConnectorAccess, SinkPacing)
    {
        if let writer = CutWriter(object, self) { return (writer, ConnectorAccess(), CutWriter.pacing) }
        if let table = object.table {
            guard let tables else { throw LeibrixError(.notSupported, "this host has no tables", hint: "Write into files.") }
            let writer = TableWriter(
                tables, table: table, columns: columns, mark: Self.mark(of: object), statements: sinkStatements.withLock { $0 }, fault: configuration.fault)
            if !isRecovering { try writer.check(retracts: changes == .retract) }
            writer.input = SinkInput(object, changes, self)
            engine.deleteFilteredRows(of: object.hiddenStream, sinkKey: writer.currentKey)
            return (writer, ConnectorAccess(), SinkPacing())
        }
        var context = ConnectorContext()
        context.hasCheckpoints = true
        context.deadLetterFolder = configuration.directory.map { $0 + "/bad/sinks" }
        (context.isNew, context.defersPlaceCheck) = (!isRecovering, isRecovering)
        let inheritedIdentity = isRecovering ? nil : object.delivery.inheritedIdentity
        if inheritedIdentity != nil { context.isNew = false }
        context.hasChanges = changes != .append
        context.deletesByKey = changes == .upsert
        (context.hasUniqueKey, context.columnOrigins) = (!object.delivery.mayCopyInput, columnOrigins(of: object))
        grant(&context)
        context.tableFormats = configuration.tableFormats
        let written = SinkColumns(columns, of: object)
        let columns: [DataType.Field] = written.fields
        let spec = ConnectorSpec(name: object.name, kind: object.connector ?? "", options: object.options, format: object.format, columns: columns)
        let path = configuration.directory.map { "\($0)/host/sink-\(object.number).state" }
        let access = ConnectorAccess(spec, context)
        if let sink = try configuration.connectors.makeTransactionalSink(spec, context) {
            let writer = TransactionalWriter(sink, columns: written, path: path, configuration)
            writer.origin = (spec, context)
            if let inheritedIdentity { writer.inherit(inheritedIdentity, as: object) }
            if writer.replacesRows, !isRecovering {
                try SinkInput.requireFirstRows(of: object, self)
                writer.beginReplacement(after: object.createdAt)
            }
            engine.deleteFilteredRows(of: object.hiddenStream, sinkKey: sink.key)
            if !sink.key.isEmpty { writer.input = SinkInput(object, changes, self) }
            return (writer, access, try configuration.connectors.makePacing(spec, context))
        }
        let sink = try configuration.connectors.makeSink(spec, context)
        let writer = ConnectorWriter(
            sink, columns: written, path: path, disk: configuration.disk, fault: configuration.fault)
        return (writer, access, try configuration.connectors.makePacing(spec, context))
    }

    /// Of a sink of one table. The names that it selects are taken for that table's.
    private func columnOrigins(of sink: StreamObject) -> [String: String] {
        guard sink.tables.count == 1, let table = tables?.catalog.table(sink.tables[0].tableID) else { return [:] }
        return Dictionary(table.columns.map { ($0.name, "\(table.id.rawValue).\($0.attributeNumber)") }) { $1 }
    }

    /// Once a new sink has been given its first rows. Does nothing for one that does not replace its target's.
    func commitReplacement(of object: StreamObject) throws(LeibrixError) {
        let (runner, position) = state.withLock { ($0.sinks[object.name], $0.durable) }
        guard let runner, let writer = runner.writer as? TransactionalWriter, writer.replacesRows else { return }
        StreamTasks(self).catchUp([object])
        if let error = StreamMemory(self).stopReason(object) { throw error }
        try runner.writeAll(through: position, waitMS: nil) { () throws(LeibrixError) in try writer.commitReplacement()
        }
        configuration.fault("sink-replaced")
    }

    func startSink(_ object: StreamObject) {
        guard object.kind == .sink else { return }
        state.withLock { $0.sinks[object.name] }?.wake()
    }

    func stopSink(_ object: StreamObject) {
        state.withLock { $0.sinks.removeValue(forKey: object.name) }?.stop(isDropped: true)
    }

    func closeSinks() {
        let sinks = state.withLock { state in
            defer { state.sinks = [:] }
            return state.sinks
        }
        for sink in sinks.values { sink.stop(isDropped: false) }
    }

    func wakeSinks() {
        // While the log is told again rows are there that the sinks have.
        if isRecovering { return }
        for sink in state.withLock({ Array($0.sinks.values) }) { sink.wake() }
    }

    func sinkStatus(_ name: String) -> SinkStatus {
        var status = state.withLock { $0.sinks[name] }?.status ?? SinkStatus()
        status.error = status.error ?? status.notice ?? object(name).flatMap { SinkNotices($0, self).missedColumn }
        return status
    }
}
