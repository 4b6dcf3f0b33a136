// A task at work. Its host reads, computes and writes by itself, also while the home is away. This adds the loop that
// reports to the home, and acts on the answer: new definitions, and event time for sources that are idle.
internal import Base
internal import Connectors
internal import Platform
internal import StreamEngine
internal import TaskProtocol
internal import WriteAheadLog

package final class TaskRunner: Sendable {
    private struct Source {
        var rows = 0
        /// When it was last seen with rows or a backlog, or not running.
        var busyMS: Int64
        /// The event time that it goes to once it has passed this check.
        var pending: (time: Int64, check: Int)?
        var followed = Int64.min
    }

    private struct State {
        var report: TaskReport
        var definitions: [StreamObject]?
        var refusals: [String: LeibrixError] = [:]
        var sources: [String: Source] = [:]
        /// By cut: a watermark, which counts as delivered when the rows up to this position are.
        var samples: [String: (watermark: Int64, position: Int64)] = [:]
        var turn = 0
        var isClosed = false
    }

    package let host: StreamHost
    private let channel: any HomeChannel
    /// Held for all work on the host, but not while the home is called.
    private let state: Lock<State>
    private let ticker = Lock<Ticker?>(nil)

    /// Starts a host that is open, and whose role is `.task(context)`.
    package init(_ host: StreamHost, _ context: TaskContext) {
        self.host = host
        channel = context.connect(true)
        state = Lock(State(report: TaskReport(group: context.group, index: context.index, term: context.term)))
        host.start()
        ticker.withLock {
            $0 = Ticker(name: "task-report", milliseconds: TaskLimits.reportMS) { [weak self] in self?.tick() }
        }
    }

    /// Writes a last checkpoint. Blocks.
    package func close() {
        ticker.withLock { $0?.stop() }
        state.withLock { $0.isClosed = true }
        host.close()
    }

    private func tick() {
        // DDL waits to hear that it was applied.
        if exchange() { exchange() }
    }

    /// Returns whether the answer brought new definitions.
    @discardableResult
    private func exchange() -> Bool {
        guard let report = state.withLock({ $0.isClosed ? nil : makeReport(&$0) }),
            let answer = try? channel.call(TaskMessage.encode(.report, report.json))
        else { return false }
        return state.withLock { state in
            guard !state.isClosed else { return false }
            for member in answer["times"]?.members ?? [] { offer(member.value.integer, to: member.name, &state) }
            guard let version = answer["version"]?.string, let given = answer["definitions"]?.array else {
                return false
            }
            let objects = given.compactMap { StreamObject(json: $0) }
            // To leave one out would drop it.
            guard objects.count == given.count else { return false }
            (state.definitions, state.refusals) = (objects, TaskDefinitions(host).apply(objects))
            (state.report.version, state.report.statuses, state.turn) = (version, [:], 0)
            return true
        }
    }

    private func makeReport(_ state: inout State) -> TaskReport {
        let isDue = state.turn % TaskLimits.reportsPerStatus == 0
        state.turn += 1
        if isDue, state.turn > 1, !state.refusals.isEmpty, let wanted = state.definitions {
            state.refusals = TaskDefinitions(host).apply(wanted)
        }
        let objects = host.objects
        if isDue || objects.contains(where: { state.report.statuses[$0.origin] == nil }) {
            state.report.statuses = TaskStatuses(host).all(refusals: state.refusals)
        }
        let earlier = (sources: state.sources, samples: state.samples, delivered: state.report.delivered)
        (state.sources, state.samples, state.report.times, state.report.delivered) = ([:], [:], [:], [:])
        for object in objects where object.failure == nil {
            if object.kind == .source, object.eventTime != nil { watch(object, earlier.sources[object.origin], &state) }
            guard let name = object.sharding?.copy?.cut.map(object.cutName) else { continue }
            (state.samples[name], state.report.delivered[name]) = (earlier.samples[name], earlier.delivered[name])
            sample(object, name, &state)
        }
        return state.report
    }

    // MARK: Event time

    private func watch(_ object: StreamObject, _ earlier: Source?, _ state: inout State) {
        let (runner, now) = (host.runners.withLock { $0[object.name] }, TaskRegistry.nowMS)
        let statistics = runner?.statistics
        var source = earlier ?? Source(busyMS: now)
        let isReading = statistics.map { [.idle, .running].contains($0.state) && $0.lag == 0 } ?? false
        if !isReading || statistics?.rows != source.rows { (source.busyMS, source.rows) = (now, statistics?.rows ?? 0) }
        if let (time, check) = source.pending {
            if runner?.shard?.hasPassed(check) == true, (try? host.advance(object.name, to: time)) != nil {
                (source.followed, source.pending) = (time, nil)
            } else if !isReading {
                // A new runner knows nothing of the check.
                source.pending = nil
            }
        }
        state.sources[object.origin] = source
        state.report.times[object.origin] = TaskReport.SourceTime(
            watermark: host.engine.watermarkOfRows(in: object.name), silenceMS: now - source.busyMS)
    }

    /// An idle source follows the other tasks, but only after the broker has confirmed that it has no backlog. Rows
    /// that it reads later were produced after those that moved the time, and would be as late on a single server.
    private func offer(_ time: Int64?, to origin: String, _ state: inout State) {
        guard let time, let source = state.sources[origin], let own = state.report.times[origin], own.isIdle,
            source.pending == nil, time > max(source.followed, own.watermark ?? .min),
            let name = host.objects.first(where: { $0.origin == origin })?.name,
            let shard = host.runners.withLock({ $0[name] })?.shard
        else { return }
        state.sources[origin]?.pending = (time, shard.requestCheck())
    }

    /// A cut's watermark is told only when the home has all rows that came before it.
    private func sample(_ object: StreamObject, _ name: String, _ state: inout State) {
        if let sample = state.samples[name] {
            guard host.state.withLock({ $0.sinks[object.name] })?.hasWritten(through: sample.position) == true else {
                return
            }
            (state.report.delivered[name], state.samples[name]) = (sample.watermark, nil)
        }
        let (watermark, position, end) = host.order.withLock { _ in
            let watermark = host.engine.watermark(of: object.hiddenStream)
            return host.state.withLock { (watermark, $0.position, $0.logEnd) }
        }
        guard let watermark, watermark > state.report.delivered[name] ?? .min,
            StreamMemory(host).stopReason(object) == nil, (try? host.settle(position, end)) != nil
        else { return }
        state.samples[name] = (watermark, position)
    }
}
