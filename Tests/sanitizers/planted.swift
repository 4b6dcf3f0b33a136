// Faults that a sanitizer must find before its silence counts, and correct code that it must accept.
import Glibc
import Synchronization

enum Shared {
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

Shared.mutex.withLock { _ in increment() }
switch CommandLine.arguments[1] {
case "address":
    free(Shared.count)
    increment()
case "thread":
    onTwoThreads { _ in
        for _ in 0..<200 { increment() }
        return nil
    }
default:
    onTwoThreads { _ in
        for _ in 0..<200 { Shared.mutex.withLock { _ in increment() } }
        return nil
    }
}
