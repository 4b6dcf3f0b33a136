// Threads of their own for calls that block: DuckDB, fsync, SQLite. Work waits in one FIFO queue; threads are started
// when work finds none idle, up to a bound, and end after a time without work.
// Swift's cooperative pool and the reactors never block.
public import Base
internal import CLinux
internal import Glibc
internal import Synchronization

public final class BlockingPool: Sendable {
    /// How long a thread waits for work before it ends.
    static let idleMS: Int = 3_000

    public let name: String
    public let threadsMax: Int
    private let queue: WorkQueue

    public init(name: String, threads: Int, priority: ThreadPriority = .normal) {
        precondition(threads > 0)
        self.name = name
        self.threadsMax = threads
        self.queue = WorkQueue(name: name, threadsMax: threads, priority: priority)
    }

    deinit { queue.stop() }

    /// Runs `body` on a thread of the pool and resumes the caller where it was. Not cancellable: `body` returns when it does.
    public func run<T: Sendable>(_ body: @escaping @Sendable () throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        let result: Result<T, LeibrixError> = await withCheckedContinuation { continuation in
            queue.push {
                do throws(LeibrixError) {
                    continuation.resume(returning: .success(try body()))
                } catch {
                    continuation.resume(returning: .failure(error))
                }
            }
        }
        return try result.get()
    }

    /// Runs `body` on a thread of the pool without waiting for it.
    public func start(_ body: @escaping @Sendable () -> Void) { queue.push(body) }

    /// Has every thread of every pool end when it next runs out of work. An unprivileged process cannot raise a thread's
    /// priority, but a new thread has that of its pool.
    package static func replaceThreads() { WorkQueue.generation.add(1, ordering: .relaxed) }

    /// Work waiting for a thread.
    public var queued: Int { queue.waiting }
}

/// The queue and its threads. `lock` guards every field; `ready` wakes one idle thread a push. Work leaves the queue when a thread takes
/// it and ends on that thread: what it held may be the last of its kind, and ending it may push here again.
@safe
private final class WorkQueue: @unchecked Sendable {
    static let generation = Atomic<Int>(0)

    private let name: String
    private let threadsMax: Int
    private let priority: ThreadPriority
    private let lock: UnsafeMutablePointer<pthread_mutex_t>
    private let ready: UnsafeMutablePointer<pthread_cond_t>
    private let watch = LockWatch()
    private var work = FIFO<@Sendable () -> Void>()
    private var threads = 0
    private var idle = 0
    private var stopped = false

    init(name: String, threadsMax: Int, priority: ThreadPriority) {
        self.name = name
        self.priority = priority
        self.threadsMax = threadsMax
        unsafe lock = .allocate(capacity: 1)
        unsafe ready = .allocate(capacity: 1)
        unsafe pthread_mutex_init(lock, nil)
        unsafe SteadyWait.initialize(ready)
    }

    deinit {
        unsafe pthread_cond_destroy(ready)
        unsafe pthread_mutex_destroy(lock)
        unsafe ready.deallocate()
        unsafe lock.deallocate()
    }

    private func take() {
        watch.willTake()
        unsafe pthread_mutex_lock(lock)
    }

    private func give() {
        unsafe pthread_mutex_unlock(lock)
        watch.didGive()
    }

    var waiting: Int {
        take()
        defer { give() }
        return work.count
    }

    func push(_ body: @escaping @Sendable () -> Void) {
        take()
        work.append(body)
        let wanted = idle < work.count && threads < threadsMax
        if wanted { threads += 1 } else { unsafe pthread_cond_signal(ready) }
        give()
        guard wanted else { return }
        // A new thread inherits its creator's priority, and could not raise it.
        if !priority.isAboveCallers || !TimerThread.shared.callSoon({ self.startThread() }) { startThread() }
    }

    func stop() {
        take()
        stopped = true
        unsafe pthread_cond_broadcast(ready)
        give()
    }

    /// A machine that has no thread to give ends nothing as long as the pool has one.
    private func startThread() {
        let isStarted = Threads.start(name: name, isNeeded: { self.isAlone }) { [self] in loop() }
        if isStarted { return }
        take()
        threads -= 1
        unsafe pthread_cond_signal(ready)
        give()
    }

    private var isAlone: Bool {
        take()
        defer { give() }
        return threads == 1
    }

    private func loop() {
        if priority != .normal { priority.adopt() }
        let generation: Int = Self.generation.load(ordering: .relaxed)
        while let body = next(generation) { body() }
    }

    /// The next piece of work, or nil when the thread is to end.
    private func next(_ generation: Int) -> (@Sendable () -> Void)? {
        take()
        defer { give() }
        var hasTimedOut: Bool = false
        while work.isEmpty {
            if stopped || hasTimedOut || generation != Self.generation.load(ordering: .relaxed) {
                threads -= 1
                return nil
            }
            var until: timespec = SteadyWait.deadline(milliseconds: BlockingPool.idleMS)
            idle += 1
            hasTimedOut = unsafe pthread_cond_timedwait(ready, lock, &until) == ETIMEDOUT
            idle -= 1
        }
        return work.popFirst()
    }
}
