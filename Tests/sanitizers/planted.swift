// Faults that a sanitizer must find before its silence counts, and correct code that it must accept.
import Glibc
import Synchronization

enum Shared {
    nonisolated(unsafe) static var continuation: CheckedContinuation<Void, Never>?
    static let mutex = Mutex(())
    nonisolated(unsafe) static let count = calloc(1, 8)!.assumingMemoryBound(to: Int.self)
}

func onTwoThreads(_ body: @escaping @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer?) {
    var threads: [pthread_t] = [0, 0]
    for index in threads.indices { pthread_create(&threads[index], nil, body, nil) }
    for thread in threads { pthread_join(thread, nil) }
}

func increment() {
    Shared.count.pointee += 1
    usleep(100)
}

/// The values of a vector of eight BIGINTs, such as DuckDB makes for a function's intermediate results.
func makeVector() -> UnsafeMutablePointer<Int> {
    typealias Function = @convention(c) (Int, Int) -> Int
    func call(_ name: String, _ first: Int, _ second: Int = 0) -> Int {
        unsafeBitCast(dlsym(dlopen(nil, RTLD_NOW), name), to: Function.self)(first, second)
    }
    let vector: Int = call("duckdb_create_vector", call("duckdb_create_logical_type", 5), 8)
    return UnsafeMutablePointer(bitPattern: call("duckdb_vector_get_data", vector))!
}

/// Another thread resumes the continuation before its task has been suspended, as after short work on a pool.
func resumeEarly() async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
        Shared.continuation = continuation
        var thread: pthread_t = 0
        let resume: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { _ in
            increment()
            Shared.continuation?.resume()
            return nil
        }
        pthread_create(&thread, nil, resume, nil)
        pthread_detach(thread)
        usleep(200_000)
    }
    increment()
}

Shared.mutex.withLock { _ in increment() }
makeVector()[7] = 1
switch CommandLine.arguments[1] {
case "heap-buffer-overflow": makeVector()[8] = 1
case "heap-use-after-free":
    free(Shared.count)
    increment()
case "race":
    onTwoThreads { _ in
        for _ in 0..<200 { increment() }
        return nil
    }
default:
    onTwoThreads { _ in
        for _ in 0..<200 { Shared.mutex.withLock { _ in increment() } }
        return nil
    }
    await resumeEarly()
}
