// Asks a shard: one copy after another, until one has answered to its end. All of it runs on one loop.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import ProcessLink
internal import Reactor

final class ShardClient: @unchecked Sendable {
    let loop: EventLoop
    private let group: EventLoopGroup
    private let configuration: ShardConfiguration
    private let secret: String
    private var shunnedUntilNanos: [String: UInt64] = [:]
    /// Questions that each worker has from this one now.
    private var asked: [String: Int] = [:]
    private var turn = 0

    /// The links of one question, so that they can be ended together.
    private final class Links: @unchecked Sendable {
        var sockets: [Socket] = []
        var isEnded = false
        var hasFailed: Bool = false
        let tally = AnswerTally()
    }

    init(_ configuration: ShardConfiguration, secret: String) throws(LeibrixError) {
        self.configuration = configuration
        self.secret = secret
        group = try EventLoopGroup(loops: 1)
        loop = group.loops[0]
    }

    /// Runs a stage at every shard. Any thread; does not wait.
    func dispatch(_ stage: StageGather, _ versions: [ShardedVersion], fail: @escaping @Sendable (LeibrixError) -> Void)
    {
        let links = Links()
        let wanted = Set(stage.keys.map { ShardKey.index(of: $0, count: stage.shards) })
        Task(executorPreference: loop) { [self] in
            turn += 1
            await withDiscardingTaskGroup { [turn] shards in
                for index in 0..<stage.shards where wanted.isEmpty || wanted.contains(index) {
                    shards.addTask { [self] in
                        do throws(LeibrixError) {
                            let request = ShardRequest(.stage, versions, index: index)
                            try await ask(request, stage.request, links, turn: turn) { piece in
                                links.tally.note(piece, of: index)
                                if let piece { _ = stage.add(piece, shard: index) } else { stage.reset(shard: index) }
                            }
                            links.tally.noteEnd(of: index, covering: [Int64(request.index)])
                        } catch {
                            links.hasFailed = true
                            fail(error)
                        }
                    }
                }
            }
            guard !links.hasFailed, !links.isEnded else { return stage.finish() }
            let keyed: [Int] = stage.keys.map { ShardKey.index(of: $0, count: stage.shards) }
            do throws(LeibrixError) {
                try links.tally.requireEachOnce(of: (keyed.isEmpty ? Array(0..<stage.shards) : keyed).map { Int64($0) })
                stage.finish()
            } catch { fail(error) }
        }
        Task(executorPreference: loop) { [self] in
            repeat { await loop.sleep(nanos: ShardLimits.pollNanos) } while stage.poll()
            links.isEnded = true
            for socket in links.sockets { socket.abort() }
        }
    }

    /// The same question to several shards at once: what each answers, in their order.
    @discardableResult
    func ask(_ action: ShardRequest.Action, _ version: ShardedVersion, of indexes: some Sequence<Int>) async throws(LeibrixError) -> [JSON] {
        let questions = indexes.map { index in
            Task(executorPreference: loop) { [self] () -> Result<JSON, LeibrixError> in
                var answer: JSON?
                do throws(LeibrixError) {
                    try await ask(ShardRequest(action, [version], index: index), nil, Links(), turn: 0) { answer = $0.flatMap { try? JSON.parse(utf8: Array($0)) } }
                } catch { return .failure(error) }
                return .success(answer ?? .null)
            }
        }
        var answers: [JSON] = []
        for question in questions { answers.append(try await question.value.get()) }
        return answers
    }

    /// Why one worker's last load of a dataset has failed. nil also if the worker does not answer.
    func failure(of version: ShardedVersion, at worker: WorkerReport) async -> LeibrixError? {
        await Task(executorPreference: loop) { [self] () -> LeibrixError? in
            do throws(LeibrixError) {
                try await ask(worker, ShardRequest(.check, [version], index: ShardRequest.whole), nil, Links()) { _ in }
            } catch { return error.isOfOneCopy ? nil : error }
            return nil
        }.value
    }

    /// `receive` gets the pieces, and nil when those so far do not count. Throws `outOfReach` when no copy answers.
    private func ask(_ request: ShardRequest, _ body: [UInt8]?, _ links: Links, turn: Int, receive: (ArraySlice<UInt8>?) -> Void) async throws(LeibrixError) {
        var tried: Set<String> = []
        var reason = "no worker that holds it runs"
        while !links.isEnded, let worker = candidates(request, turn).first(where: { !tried.contains($0.name) }) {
            tried.insert(worker.name)
            try links.tally.willAsk(for: request.index)
            asked[worker.name, default: 0] += 1
            defer { asked[worker.name]? -= 1 }
            do throws(LeibrixError) { return try await ask(worker, request, body, links, receive) } catch {
                // What is wrong with the statement is wrong at every copy.
                guard error.isOfOneCopy else { throw error }
                if error.code == .io, !links.isEnded { shunnedUntilNanos[worker.name] = loop.nowNanos + ShardLimits.shunNanos }
                reason = "worker \(worker.name): \(error.message)"
                receive(nil)
            }
        }
        throw LeibrixError(
            .outOfReach, "shard \"\(request.versions[0].name)#\(request.index)\" does not answer: \(reason)",
            hint: "Try again; leibrix status tells where its copies are.")
    }

    private func candidates(_ request: ShardRequest, _ turn: Int) -> [WorkerReport] {
        let (all, now) = (configuration.view().workers(ofShards: request.shards), loop.nowNanos)
        func rank(_ place: Int) -> (Int, Int, Int, Int) {
            let name = all[place].worker.name
            return (shunnedUntilNanos[name, default: 0] > now ? 1 : 0, all[place].isCurrent ? 0 : 1, asked[name] ?? 0, (place + turn) % all.count)
        }
        return all.indices.sorted { rank($0) < rank($1) }.map { all[$0].worker }
    }

    private func ask(_ worker: WorkerReport, _ request: ShardRequest, _ body: [UInt8]?, _ links: Links, _ receive: (ArraySlice<UInt8>?) -> Void)
        async throws(LeibrixError)
    {
        let link = try await Link.open(
            worker, request.json(configuration.stageVersion), secret: secret, tls: configuration.tls, on: loop)
        defer { link.socket.close() }
        guard !links.isEnded else { return }
        links.sockets.append(link.socket)
        // Beside the reading, whose patience also ends a send to a worker that froze.
        if let body { Task(executorPreference: loop) { try? await link.send(body) } }
        while true {
            let frame = try await link.receive(patienceNanos: UInt64(configuration.patienceMS) * 1_000_000, bytesMax: ShardLimits.frameBytesMax)
            switch frame.last.flatMap(ShardFrame.init) {
            case .piece: receive(frame.dropLast())
            case .failure: throw LeibrixError(message: try JSON.parse(utf8: Array(frame.dropLast())))
            case .end: return
            case nil: throw LeibrixError(.protocolViolation, "its answer cannot be read", hint: "Bring all workers to one release.")
            }
        }
    }
}

extension LeibrixError {
    /// Whether another worker's copy may answer where this one failed.
    var isOfOneCopy: Bool {
        [.io, .notReady, .shuttingDown, .corruptSegment, .protocolViolation, .undefinedDataset].contains(code)
    }
}
