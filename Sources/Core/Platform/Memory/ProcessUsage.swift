package import Base
internal import CLinux
internal import Glibc
internal import Synchronization

/// Counters of what a process does, in a page that it shares with its server. So a statement tells the server of itself
/// without a system call. Each process has its own page, and the server must not trust the values in it.
@safe
package final class ProcessUsage: @unchecked Sendable {
    package enum Counter: Int {
        case runningStatements
        /// The elapsed time of statements' finished turns on a thread.
        case statementNanos
        /// Those that wait or run, and that no client waits for.
        case backgroundJobs
        case backgroundNanos
        case busyLoaders
        /// The server sets it to 1 while the process's background work has to wait.
        case isBackgroundPaused
    }

    private static let bytes: Int = 4_096
    /// A cache line for each counter.
    private static let stride: Int = 8

    /// This process's. It is private memory until `share` is called.
    package static let own = ProcessUsage()

    private let counters: UnsafeMutablePointer<Atomic<Int>>

    private init() {
        let page = unsafe mmap(nil, Self.bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        guard let page = unsafe page, unsafe page != MAP_FAILED else { preconditionFailure("no memory for a page") }
        unsafe counters = page.assumingMemoryBound(to: Atomic<Int>.self)
    }

    deinit { _ = unsafe munmap(counters, Self.bytes) }

    /// A page for another process, with the descriptor that the caller passes to it and closes.
    package static func makeShared() throws(LeibrixError) -> (usage: ProcessUsage, descriptor: Int32) {
        let descriptor: Int32 = lbx_shared_memory(bytes)
        guard descriptor >= 0 else { throw .io("create", "shared memory") }
        let usage = ProcessUsage()
        do throws(LeibrixError) { try usage.share(descriptor) } catch {
            close(descriptor)
            throw error
        }
        return (usage, descriptor)
    }

    /// Replaces the counters by those of a page from `makeShared`. Call it before anything is counted.
    package func share(_ descriptor: Int32) throws(LeibrixError) {
        let page = unsafe mmap(counters, Self.bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, descriptor, 0)
        guard unsafe page != MAP_FAILED else { throw .io("map", "shared memory") }
    }

    package subscript(counter: Counter) -> Int {
        unsafe counters[counter.rawValue * Self.stride].load(ordering: .relaxed)
    }

    package func set(_ counter: Counter, to value: Int) {
        unsafe counters[counter.rawValue * Self.stride].store(value, ordering: .relaxed)
    }

    package func add(_ amount: Int, to counter: Counter) {
        unsafe counters[counter.rawValue * Self.stride].wrappingAdd(amount, ordering: .relaxed)
    }
}
