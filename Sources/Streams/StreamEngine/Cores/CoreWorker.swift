// One core beside the pusher's: a thread that takes its rows from the chunks it is shown, or whole chunks, and runs its own copy of the operators.
//
// The ring has one producer, the pusher, and one consumer, the thread; `published` and `done` only grow. Chunks are views that
// stay until the pusher has joined, or as long as their pin says. Whoever waits spins for a moment and then sleeps, or lets others go first. Once
// `done` has caught up the pusher may touch everything the worker owns: it reads `done` with acquire what the worker stored with release.
internal import CLinux
internal import Platform
internal import Synchronization

final class CoreWorker: @unchecked Sendable {
    /// Enough for one core to keep working while another grows a table.
    static let slots: Int = 32
    private static let spins = 4_000
    /// Tasks between two looks at where the pusher runs.
    private static let placed = 16

    /// What is done next: rows of an input, or its event time.
    private struct Task: BitwiseCopyable {
        var input: Int
        var chunk: Chunk
        var watermark = Int64.min
        /// All rows are this core's.
        var isWhole = false
        var isJob: Bool = false
    }

    private let ring: Lane<Task>
    /// Set before the first rows, as is `window`.
    var inputs: [CoreInput] = []
    let output: OutputBuffer
    /// The largest number of groups in one of its windows, where it has some.
    private let groups = SharedCounter()
    var window: WindowOperator?
    private var job: (() -> Void)?
    private let jobDone: Parker = Parker()
    /// The processor the pusher runs on, plus one: where this thread does not.
    private let home = SharedCounter()
    private let published = SharedCounter()
    private let done = SharedCounter()
    private let isStopped = Atomic<Bool>(false)
    private let isAsleep = Atomic<Bool>(false)
    private let parker = Parker()
    private let pool: BlockingPool
    private let arena = Arena()

    init(core: Int, output: OutputBuffer) {
        self.output = output
        ring = arena.lane(Task.self, count: Self.slots)
        pool = BlockingPool(name: "stream-\(core)", threads: 1)
        pool.start { [self] in loop() }
    }

    deinit { for counter in [groups, home, published, done] { counter.free() } }

    func stop() {
        isStopped.store(true, ordering: .releasing)
        parker.unpark()
    }

    // MARK: the pusher's side

    /// Shows the worker rows of an input. They stay as they are until `join`, or as long as they are pinned.
    func push(_ input: Int, _ chunk: Chunk, isWhole: Bool = false) {
        chunk.pin?.add(1)
        publish(Task(input: input, chunk: chunk, isWhole: isWhole))
    }

    func advance(_ input: Int, _ watermark: Int64) { publish(Task(input: input, chunk: Chunk(count: 0, columns: .absent), watermark: watermark)) }

    /// Runs `body` on the worker's thread and waits for it: the memory that it writes first is on the worker's node.
    func perform(_ body: @escaping () -> Void) {
        job = body
        publish(Task(input: 0, chunk: Chunk(count: 0, columns: .absent), isJob: true))
        jobDone.park()
        join()
        job = nil
    }

    /// What it has not done yet.
    @inline(__always)
    var backlog: Int { published.value - done.value }

    /// How many groups one of its windows had after a chunk.
    var groupCount: Int { groups.value }

    private func publish(_ task: Task) {
        let number = published.value
        if number - done.value >= Self.slots { SharedCounter.wait { number - done.value < Self.slots } }
        // The kernel moves threads now and then, and would leave two that share a processor there for a while.
        // After a job the pusher is probably another thread than the one that made the stream.
        if number % Self.placed == 0 || ring[(number - 1) % Self.slots].isJob {
            if let processor = Cores.current, home.value != processor + 1 { home.store(processor + 1) }
        }
        ring[number % Self.slots] = task
        published.storeFenced(number + 1)
        if isAsleep.load(ordering: .sequentiallyConsistent) { parker.unpark() }
    }

    /// Waits until the worker has done all it was given.
    @inline(__always)
    func join() {
        let number = published.value
        if done.value < number { SharedCounter.wait { done.value >= number } }
    }

    // MARK: the worker's side

    private func loop() {
        var number = 0
        var avoided = 0
        let placement: NUMAPlacement = NUMAPlacement()
        while wait(for: number) {
            if home.value != avoided {
                avoided = home.value
                placement.pin(avoiding: avoided - 1)
            }
            let task = ring[number % Self.slots]
            if task.isJob {
                job?()
                jobDone.unpark()
            } else if task.chunk.count == 0 {
                inputs[task.input].head.advance(task.watermark)
            } else if task.isWhole {
                inputs[task.input].head.push(task.chunk)
            } else {
                inputs[task.input].push(task.chunk)
            }
            if let window { groups.store(window.groupsMax) }
            task.chunk.pin?.add(-1)
            number += 1
            done.store(number)
        }
    }

    /// False when the worker is to end.
    private func wait(for number: Int) -> Bool {
        while true {
            for _ in 0..<Self.spins {
                if published.value > number { return true }
                if isStopped.load(ordering: .relaxed) { return false }
                lbx_spin_pause()
            }
            isAsleep.store(true, ordering: .sequentiallyConsistent)
            if published.valueFenced <= number && !isStopped.load(ordering: .acquiring) { parker.park() }
            isAsleep.store(false, ordering: .relaxed)
        }
    }
}
