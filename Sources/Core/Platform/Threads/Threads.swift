internal import CLinux
internal import Glibc

/// Threads of the system's.
enum Threads {
    private final class Start: Sendable {
        let name: String
        let body: @Sendable () -> Void

        init(_ name: String, _ body: @escaping @Sendable () -> Void) {
            self.name = name
            self.body = body
        }
    }

    /// How often a thread that must be is asked for, 10 ms apart.
    private static let triesMax = 500

    /// Runs `body` on a new thread. Where the machine has none to give now, asks again as long as `isNeeded` says so; false when the
    /// thread was not started. Ends the process when one that is needed does not come for seconds: nothing would go on.
    static func start(name: String, isNeeded: () -> Bool = { true }, _ body: @escaping @Sendable () -> Void) -> Bool {
        for _ in 0..<triesMax {
            if start(Start(name, body)) { return true }
            if !isNeeded() { return false }
            Pause.milliseconds(10)
        }
        preconditionFailure("no thread for \(name): the limit of processes or memory is reached")
    }

    private static func start(_ start: Start) -> Bool {
        var thread = pthread_t()
        let context = unsafe Unmanaged.passRetained(start)
        let failed = unsafe pthread_create(
            &thread, nil,
            { context in
                let start = unsafe Unmanaged<Start>.fromOpaque(context!).takeRetainedValue()
                unsafe lbx_name_thread(String(start.name.prefix(15)))
                let stack = unsafe lbx_signal_stack_make()
                start.body()
                unsafe lbx_signal_stack_free(stack)
                return nil
            }, context.toOpaque())
        guard failed == 0 else {
            unsafe context.release()
            return false
        }
        pthread_detach(thread)
        return true
    }
}
