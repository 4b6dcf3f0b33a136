// An etcd process of our own: started, started again when it ends, and ended with us.
public import Base
internal import Glibc
internal import Platform
internal import ProcessLink

public final class EtcdMember: Sendable {
    private struct State {
        var process: ChildProcess?
        var isStopped = false
        var starts = 0
    }

    private static let pauseMS = 500
    private static let stopMS = 5_000

    private let configuration: EtcdMemberConfiguration
    private let state = Lock(State())
    /// The kernel ends a child with the thread that started it: this one lives as long as the member.
    private let pool = BlockingPool(name: "etcd", threads: 1)

    /// Starts at once. Throws `configuration` when it is not among its own peers or there is no etcd.
    public init(_ configuration: EtcdMemberConfiguration) throws(LeibrixError) {
        guard configuration.peer != nil else {
            throw LeibrixError(.configuration, "etcd member \(configuration.name) is not among the members", hint: "Name it with its own address for peers.")
        }
        // A name that does not resolve fails the start, not every restart.
        _ = try configuration.arguments(nil)
        self.configuration = configuration
        try Files.createDirectory(configuration.directory)
        pool.start { [self] in run() }
    }

    deinit { stop() }

    /// Times that the process was started.
    public var starts: Int { state.withLock { $0.starts } }
    public var processID: Int32? { state.withLock { $0.process?.processID } }

    /// Lets it leave in order; ends it when that takes long. Blocks.
    public func stop() {
        let process = state.withLock { state in
            state.isStopped = true
            return state.process
        }
        if let process { end(process) }
    }

    /// Ends the process, which is then started again: etcd reads its trusted roots only once. Blocks.
    public func restart() {
        if let process = state.withLock({ $0.process }) { end(process) }
    }

    private func end(_ process: ChildProcess) {
        kill(process.processID, SIGTERM)
        var left = Self.stopMS
        while left > 0, state.withLock({ $0.process === process }) {
            Pause.milliseconds(20)
            left -= 20
        }
        process.end()
    }

    private var isStopped: Bool { state.withLock { $0.isStopped } }

    private func run() {
        var configuration = configuration
        while !isStopped {
            do throws(LeibrixError) {
                let process = try start(configuration)
                // Alone it begins once; after that it has the cluster that it made.
                configuration.isAlone = false
                let outcome = process.outcome()
                state.withLock { $0.process = nil }
                if !isStopped { Log.warning("etcd.ended", .text("member", configuration.name), .text("outcome", outcome)) }
            } catch {
                Log.warning("etcd.start", .text("member", configuration.name), .text("error", error.description))
            }
            if !isStopped { Pause.milliseconds(Self.pauseMS) }
        }
    }

    private func start(_ configuration: EtcdMemberConfiguration) throws(LeibrixError) -> ChildProcess {
        var join: EtcdJoin?
        if !Files.exists(configuration.directory + "/member") {
            do throws(EtcdError) { join = try configuration.join() } catch { throw error.asLeibrixError }
        }
        let process = try ChildProcess("/usr/bin/setpriv", ["--pdeathsig", "KILL", "--", configuration.program] + configuration.arguments(join))
        let isLate = state.withLock { state in
            state.process = process
            state.starts += 1
            return state.isStopped
        }
        if isLate { process.end() }
        return process
    }
}
