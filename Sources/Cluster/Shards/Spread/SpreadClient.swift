// Reads a spread dataset: asks the workers that `SpreadRead` names, round after round, until each period is answered
// once. All of it runs on one loop.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import Reactor

final class SpreadClient: @unchecked Sendable {
    /// Gets the pieces of each numbered answer, and nil when those so far do not count.
    private typealias Receiver = @Sendable (_ answer: Int, _ piece: ArraySlice<UInt8>?) -> Void
    private typealias Reply = Result<SpreadLinks.Outcome, LeibrixError>

    private let configuration: ShardConfiguration
    private let links: SpreadLinks
    private let loop: EventLoop
    private var shunnedUntilNanos: [String: UInt64] = [:]
    private var turn = 0
    /// Stages that statements wait for.
    private var waiting: [(stage: StageGather, call: SpreadLinks.Call)] = []
    private var isPolling = false

    init(_ configuration: ShardConfiguration, _ links: SpreadLinks, on loop: EventLoop) {
        (self.configuration, self.links, self.loop) = (configuration, links, loop)
    }

    /// Any thread; does not wait.
    func dispatch(_ stage: StageGather, _ version: ShardedVersion, fail: @escaping @Sendable (LeibrixError) -> Void) {
        Task(executorPreference: loop) { [self] in
            let call = SpreadLinks.Call()
            watch(stage, call)
            defer { waiting.removeAll { $0.call === call } }
            let needed = Set(stage.keys.map { Int64(bitPattern: $0) })
            do throws(LeibrixError) {
                try await read(.stage, version, needed: needed, body: stage.request, call) { answer, piece in
                    if let piece { _ = stage.add(piece, shard: answer) } else { stage.reset(shard: answer) }
                }
                stage.finish()
            } catch { fail(error) }
        }
    }

    /// Together they cover each of these periods once.
    func summaries(of periods: Set<Int64>, _ version: ShardedVersion) async throws(LeibrixError) -> [ShareSummary] {
        final class Answers: Sendable { let all = Lock<[Int: [UInt8]]>([:]) }
        let answers = Answers()
        try await onLoop { [self] () async throws(LeibrixError) in
            try await read(.describe, version, needed: periods, body: [], SpreadLinks.Call()) { answer, piece in
                answers.all.withLock { $0[answer] = piece.map { Array($0) } }
            }
        }
        return try answers.all.withLock { Array($0.values) }.map { (bytes) throws(LeibrixError) in
            guard let summary = ShareSummary(json: try JSON.parse(utf8: bytes)) else {
                throw LeibrixError(
                    .protocolViolation, "a worker's summary cannot be read", hint: "Bring all workers to one release.")
            }
            return summary
        }
    }

    /// A request without periods, to several workers at once. Returns their errors; `outOfReach` for one that does not
    /// answer.
    func ask(_ action: SpreadRequest.Action, _ version: ShardedVersion, of workers: [WorkerReport]) async
        -> [LeibrixError]
    {
        let requests = workers.map { worker in
            start(worker, SpreadRequest(action, version), SpreadLinks.Call()) { _ in }
        }
        var errors: [LeibrixError] = []
        for (worker, request) in zip(workers, requests) {
            guard case .failure(let error) = await request.value else { continue }
            let isAway = [.io, .notReady, .shuttingDown, .protocolViolation, .undefinedDataset].contains(error.code)
            errors.append(isAway ? LeibrixError(.outOfReach, "worker \(worker.name): \(error.message)") : error)
        }
        return errors
    }

    /// For EXPLAIN. Any thread.
    func workers(for periods: [Int64], of version: ShardedVersion) -> String {
        let cluster = configuration.view().spread(version.dataset.shard(0))
        var read = SpreadRead(needed: Set(periods), cluster.placement, formerWorkers: version.workers ?? [])
        switch read.next(cluster) {
        case .ask(let shares): return shares.map(\.worker).joined(separator: ", ")
        case .done: return "no worker"
        case .unserved: return "workers that are down"
        }
    }

    func closeIdleLinks() { Task(executorPreference: loop) { [links] in links.closeIdleLinks() } }

    private func onLoop(_ body: @escaping @Sendable () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        let task = Task(executorPreference: loop) { () -> LeibrixError? in
            do throws(LeibrixError) { try await body() } catch { return error }
            return nil
        }
        if let error = await task.value { throw error }
    }

    /// One timer serves all statements, which notice by it that they were cancelled.
    private func watch(_ stage: StageGather, _ call: SpreadLinks.Call) {
        waiting.append((stage, call))
        guard !exchange(&isPolling, with: true) else { return }
        Task(executorPreference: loop) { [self] in
            repeat {
                await loop.sleep(nanos: ShardLimits.pollNanos)
                for (stage, call) in waiting where !stage.poll() { call.end() }
            } while !waiting.isEmpty
            isPolling = false
        }
    }

    private func start(
        _ worker: WorkerReport, _ request: SpreadRequest, _ call: SpreadLinks.Call,
        receive: @escaping @Sendable (ArraySlice<UInt8>) -> Void
    ) -> Task<Reply, Never> {
        Task(executorPreference: loop) { [self] () -> Reply in
            do throws(LeibrixError) {
                return .success(try await links.ask(worker, request, call, receive: receive))
            } catch {
                if error.code == .io, !call.isEnded {
                    shunnedUntilNanos[worker.name] = loop.nowNanos + ShardLimits.shunNanos
                }
                return .failure(error)
            }
        }
    }

    private func read(
        _ action: SpreadRequest.Action, _ version: ShardedVersion, needed: Set<Int64>, body: [UInt8],
        _ call: SpreadLinks.Call, receive: @escaping Receiver
    ) async throws(LeibrixError) {
        guard !needed.isEmpty else {
            return try await readNothing(SpreadRequest(action, version, body: body), call, receive: receive)
        }
        let shard = version.dataset.shard(0)
        var view = configuration.view()
        turn += 1
        var read = SpreadRead(
            needed: needed, view.spread(shard).placement, formerWorkers: version.workers ?? [], turn: turn)
        var (answers, reason) = (0, "no running worker has it at the statement's snapshot")
        var deadline: UInt64?
        let tally = AnswerTally()
        let counted: Receiver = { answer, piece in
            tally.note(piece, of: answer)
            receive(answer, piece)
        }
        while !call.isEnded {
            let now = loop.nowNanos
            shunnedUntilNanos = shunnedUntilNanos.filter { $0.value > now }
            switch read.next(view.spread(shard, shunning: Set(shunnedUntilNanos.keys))) {
            case .done: return try tally.requireEachOnce(of: needed)
            case .unserved(let period, let mayPass):
                deadline = deadline ?? now + ShardLimits.movingNanos
                guard mayPass, now < deadline ?? 0 else {
                    throw Self.unserved(view.label(ofPeriod: period, of: shard), version, reason)
                }
                await loop.sleep(nanos: ShardLimits.pollNanos)
                read.forgetRefusals()
            case .ask(let shares):
                let replies = shares.enumerated().map { [answers, view] index, share in
                    let request = SpreadRequest(action, version, periods: share.periods, body: body)
                    return view.map.workers[share.worker].map {
                        start($0, request, call) { counted(answers + index, $0) }
                    }
                }
                for (share, reply) in zip(shares, replies) {
                    defer { answers += 1 }
                    switch await reply?.value {
                    case .success(.answered)?: tally.noteEnd(of: answers, covering: share.periods)
                    case .success(.lacking(let periods))?: read.refuse(share, lacking: periods)
                    // What is wrong with the statement is wrong at every copy.
                    case .failure(let error)? where !error.isOfOneCopy:
                        call.end()
                        throw error
                    case let failed:
                        if case .failure(let error)? = failed { reason = "worker \(share.worker): \(error.message)" }
                        counted(answers, nil)
                        read.fail(share)
                    }
                }
                if read.isDone { return try tally.requireEachOnce(of: needed) }
            }
            view = configuration.view()
        }
        throw LeibrixError(.cancelled, "the statement has ended")
    }

    /// An aggregate over no rows still has a row, and a dataset without rows has columns. Any holder can tell them.
    private func readNothing(_ request: SpreadRequest, _ call: SpreadLinks.Call, receive: @escaping Receiver)
        async throws(LeibrixError)
    {
        let (view, version) = (configuration.view(), request.version)
        let names = view.assigned(version.dataset.shard(0)) + (version.workers ?? [])
        for worker in names.compactMap({ view.map.workers[$0] }) {
            switch await start(worker, request, call, receive: { receive(0, $0) }).value {
            case .success(.answered): return
            case .failure(let error) where !error.isOfOneCopy: throw error
            default: receive(0, nil)
            }
        }
        throw Self.unserved(nil, version, "no running worker has it at the statement's snapshot")
    }

    private static func unserved(_ period: String?, _ version: ShardedVersion, _ reason: String) -> LeibrixError {
        let what = period.map { "period \"\($0)\" of " } ?? ""
        return LeibrixError(
            .outOfReach, "\(what)dataset \"\(version.name)\" does not answer: \(reason)",
            hint: "Try again; leibrix.assignments tells where its copies are. With replicas = 2 one worker may be lost."
        )
    }
}
