// Sources with a connector: a runner each, whose rows come through the log like anybody's, with the connector's position in the
// same record. What the log has the next life does not read again, and the rest it does.
public import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

extension StreamHost {
    /// Checks a source's connector and makes its runner; nil for a source without one. Nothing is read yet.
    func makeRunner(_ object: StreamObject, isNew: Bool = true) throws(LeibrixError) -> SourceRunner? {
        guard object.kind == .source, let kind = object.connector else { return nil }
        var context = ConnectorContext()
        context.deadLetterFolder = configuration.directory.map { $0 + "/bad" }
        context.hasCheckpoints = configuration.directory != nil
        context.tableFormats = configuration.tableFormats
        grant(&context)
        (context.isNew, context.defersPlaceCheck) = (isNew, !isNew)
        (context.clock, context.shard) = (configuration.clock, object.shard(of: configuration.taskRole?.task?.index))
        var spec = ConnectorSpec(
            name: object.name, kind: kind, options: object.options, format: object.format, columns: object.columns)
        spec.eventTime = object.eventTime?.column
        let runner = try configuration.connectors.makeSource(spec, context)
        guard runner.settings.alignmentGroup == nil || object.eventTime != nil && object.eventTime?.key == nil else {
            throw LeibrixError(
                .streamNoEventTime, "option \"alignment_group\" needs a watermark for the whole source",
                hint: "Write WATERMARK FOR column among the columns, and leave watermark_key out.")
        }
        return runner
    }

    /// Begins to read, at the position the log has.
    func startRunner(_ object: StreamObject, _ runner: SourceRunner) {
        guard !object.runsInTasks, let handle = state.withLock({ $0.handles[object.name] }) else { return }
        runners.withLock { $0[object.name] = runner }
        let name = object.name
        var target = SourceTarget(position: handle.position) { [weak self] (batch, position) throws(LeibrixError) in
            guard let self else { throw LeibrixError(.shuttingDown, "the database is shut down") }
            _ = try push(name, batch.map { [$0] } ?? [], position: position)
        } end: { [weak self] () throws(LeibrixError) in try self?.end(name) }
        target.mayRead = { [weak self] in self?.isAligned(name) ?? true }
        target.readers = { [weak self] in Set(self?.readers(of: object).map(\.origin) ?? []).count }
        runner.start(target)
    }

    /// A notice for each source of files that had begun to read when this stream, view or sink of it was made.
    public func missedRows(of name: String) -> [LeibrixError] {
        guard let reader = object(name) else { return [] }
        return (reader.kind == .sink ? SinkNotices(reader, self).atCreation : []) + earlierRows(of: reader, named: name)
    }

    private func earlierRows(of reader: StreamObject, named name: String) -> [LeibrixError] {
        if let notice = SinkInput.skippedRows(of: reader, self) { return [notice] }
        let inputs = inputs(of: reader)
        return objects.filter { $0.connector?.lowercased() == "files" && inputs.contains($0.name.lowercased()) }.compactMap { source in
            guard let runner = runners.withLock({ $0[source.name] }), readers(of: source).count > runner.settings.readersAwaited,
                let rows = engine.report.offset(of: source.name), rows > 0
            else { return nil }
            return LeibrixError(
                .streamConnector, "source \"\(source.name)\" has read \(rows) rows; those from before \"\(name)\" was made are not in it",
                hint: "A source made with FILES (…, wait_for_readers = 1) reads nothing until so many streams, views and sinks of it are there.")
        }
    }

    /// Whether no source of the same group is so far behind that this one must wait. The slowest never waits, and nobody waits for one that finds
    /// nothing, or has ended.
    private func isAligned(_ name: String) -> Bool {
        let all = runners.withLock { $0 }
        guard let settings = all[name]?.settings, let group = settings.alignmentGroup, let own = engine.eventTimeMicros(of: name) else { return true }
        return all.allSatisfy { other, runner in
            guard other != name, runner.settings.alignmentGroup == group, ![.idle, .ended, .failed, .stopped].contains(runner.statistics.state) else { return true }
            guard let time = engine.eventTimeMicros(of: other) else { return false }
            return own / 1_000 - time / 1_000 <= settings.driftMaxMS
        }
    }

    /// After a restart. A connector that cannot be made any more leaves its source without one, with a warning: rows may still be
    /// pushed, and a restart with what it lacks makes it again.
    func startRunners() {
        if configuration.suspendsConnectors { return }
        for object in objects where object.kind == .source {
            do throws(LeibrixError) {
                if let runner = try makeRunner(object, isNew: false) { startRunner(object, runner) }
            } catch {
                Log.warning("streams.source", .text("source", object.name), .text("error", error.message))
            }
        }
    }

    /// Waits until the runner's thread has ended.
    func stopRunner(_ name: String) { runners.withLock { $0.removeValue(forKey: name) }?.stop() }

    func stopRunners() {
        let all = runners.withLock { runners in
            defer { runners = [:] }
            return runners.values
        }
        for runner in all { runner.stop() }
    }

    /// The epoch of the last rows that are durable.
    public var epoch: Int64 { state.withLock { $0.durable } }

    /// Tells the streams the time now, as the clock does from time to time: idle sources go on, EMIT EVERY emits. Blocks.
    public func tellTime() throws(LeibrixError) {
        let (number, end) = try told(InputRecord.tick(micros: 0), InputRecord.tickKind, urgency: .now) { () throws(LeibrixError) in engine.tick() }
        try settle(number, end)
    }

    func runner(_ name: String) -> Connectors.SourceStatistics? { runners.withLock { $0[name] }?.statistics }

    /// The source's connector has given all it had: event time goes to its end, in the log's order.
    private func end(_ name: String) throws(LeibrixError) {
        guard let object = object(name), let handle = state.withLock({ $0.handles[name] }) else { return }
        let payload = log == nil ? [] : InputRecord.end(micros: 0, object: object.number)
        let (number, end) = try told(payload, InputRecord.endKind, urgency: .now) { () throws(LeibrixError) in handle.end() }
        try settle(number, end)
    }
}
