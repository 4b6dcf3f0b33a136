// A worker's lease, its report under it, and what it asks of the leader. Performs what WorkerSession decides.
internal import Base
internal import Coordination
internal import EtcdClient
internal import Platform

final class WorkerTie: Sendable {
    private struct State {
        var session: WorkerSession
        var lease: Int64?
        var requests: Int64 = 0
        var isStopped = false
    }

    /// How long a change waits for a leader.
    static let requestMS = 20_000
    /// How long it waits for the store.
    private static let electionMS: Int64 = 8_000

    private let name: String
    private let secret: String
    private let client: EtcdClient
    private let keys: ClusterKeys
    private let leaseSeconds: Int
    private let clock: Clock
    private let pool = BlockingPool(name: "worker-lease", threads: 1)
    private let state: Lock<State>
    private let ticker = Lock<Ticker?>(nil)

    init(name: String, secret: String, _ client: EtcdClient, keys: ClusterKeys, leaseSeconds: Int, clock: Clock) {
        self.name = name
        self.secret = secret
        self.client = client
        self.keys = keys
        self.leaseSeconds = leaseSeconds
        self.clock = clock
        state = Lock(State(session: WorkerSession(leaseMS: Int64(leaseSeconds) * 1_000)))
    }

    func start() {
        post(.start)
        let ticker = Ticker(name: "lease-tick", milliseconds: 200) { [weak self] in self?.tick() }
        self.ticker.withLock { $0 = ticker }
    }

    /// Gives the lease back: everybody hears at once that the worker is gone. Blocks.
    func stop() {
        ticker.withLock { $0 }?.stop()
        let lease = state.withLock { state in
            state.isStopped = true
            return state.lease
        }
        if let lease { try? client.revokeLease(lease) }
    }

    var hasLease: Bool { state.withLock { $0.lease != nil } }

    func report(_ report: WorkerReport) { post(.report(report)) }

    func reportAgain() { post(.storeReread) }

    private var nowMS: Int64 { Int64(clock.monotonicNanos() / 1_000_000) }
    private func post(_ event: WorkerSession.Event) { pool.start { [weak self] in self?.handle(event) } }

    /// While the store does not answer each tick takes seconds: no more than one waits.
    private func tick() { if pool.queued == 0 { post(.tick) } }

    private func handle(_ event: WorkerSession.Event) {
        let now = nowMS
        let actions = state.withLock { $0.isStopped ? [] : $0.session.handle(event, nowMS: now) }
        for action in actions { perform(action) }
    }

    private func perform(_ action: WorkerSession.Action) {
        let asked = nowMS
        do throws(EtcdError) {
            switch action {
            case .askForLease:
                let lease = try client.grantLease(seconds: leaseSeconds)
                state.withLock { $0.lease = lease }
                handle(.leaseGranted(lease, askedMS: asked))
            case .keepLease(let lease):
                try client.keepLease(lease)
                handle(.leaseKept(askedMS: asked))
            case .write(let report, let lease):
                _ = try client.transact([.put(keys.worker(report.name), report.json.text(), lease: lease)])
                handle(.reported(report, lease: lease))
            }
        } catch {
            handle(error.kind == .leaseGone ? .leaseEnded : .failed)
        }
    }

    // MARK: - Requests

    /// Asks the leader, whoever it is by then, and waits. Throws its answer where it refuses, and `notReady` when none answers: then nothing was
    /// changed. Blocks.
    func ask(_ request: LeaderRequest) throws(LeibrixError) -> (tokens: [Int64], revision: Int64) {
        let (lease, number) = state.withLock { state in
            state.requests += 1
            return (state.lease, state.requests)
        }
        guard let lease else {
            throw LeibrixError(.notReady, "the cluster's store does not answer: nothing can be changed now", hint: "What is served goes on. Try again.")
        }
        let place = "\(name)/\(lease)-\(number)"
        let answer: EtcdEntry?
        do throws(EtcdError) {
            let sent = try send(request, as: place, lease: lease)
            answer = try wait(place, sent)
        } catch { throw error.asLeibrixError }
        guard let answer else {
            throw LeibrixError(.notReady, "no master leads the cluster: nothing was changed", hint: "Most of the masters must be up. Try again.")
        }
        return (try LeaderAnswer(answer.value).result.get(), answer.modRevision)
    }

    /// Writes the request once, however many attempts that takes while etcd elects a leader. Returns the revision from
    /// which to watch for the answer.
    private func send(_ request: LeaderRequest, as place: String, lease: Int64) throws(EtcdError) -> Int64 {
        let (key, answer) = (keys.requests + place, keys.answers + place)
        let deadline = nowMS + Self.electionMS
        var uncertain: EtcdError?
        while true {
            do throws(EtcdError) {
                let outcome = try client.transact(
                    if: [.value(keys.secret, secret), .createRevision(key, 0), .createRevision(answer, 0)],
                    [.put(key, request.text, lease: lease)], else: [.get(.key(key)), .get(.key(answer))])
                if outcome.succeeded { return outcome.revision }
                guard let earlier = outcome.found.joined().first else { break }
                return earlier.createRevision
            } catch {
                if error.kind == .outcomeUnknown { uncertain = error }
                guard [.outcomeUnknown, .unavailable].contains(error.kind), nowMS < deadline else {
                    throw uncertain ?? error
                }
                Pause.milliseconds(100)
            }
        }
        throw .foreignCluster
    }

    /// nil when the request was taken back because nobody answered it.
    private func wait(_ place: String, _ sent: Int64) throws(EtcdError) -> EtcdEntry? {
        let key = keys.answers + place
        // An election in etcd renews the lease of a leader that has died.
        let deadline = nowMS + Int64(max(Self.requestMS, leaseSeconds * 2_000))
        while nowMS < deadline {
            do throws(EtcdError) {
                let watch = try client.watch(key, from: sent, silenceMS: Int(max(1, deadline - nowMS)))
                while true {
                    for case .put(let entry) in try watch.next().changes where entry.key == key { return take(entry) }
                }
            } catch {
                // Another member may be able to tell.
                guard nowMS < deadline else { break }
                Pause.milliseconds(100)
            }
        }
        let back = try client.transact(
            if: [.createRevision(keys.requests + place, sent)], [.delete(.key(keys.requests + place))], else: [.get(.key(key))])
        return back.succeeded ? nil : back.found.first?.first.map(take)
    }

    private func take(_ entry: EtcdEntry) -> EtcdEntry {
        _ = try? client.transact([.delete(.key(entry.key))])
        return entry
    }
}
