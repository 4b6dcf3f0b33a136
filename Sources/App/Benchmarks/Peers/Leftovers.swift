// Processes and temporary folders of a run, for the signal that ends it early: nobody else would clean up after it.
internal import Foundation
internal import Synchronization

enum Leftovers {
    private struct State {
        var processes: Set<Int32> = []
        var folders: [String] = []
    }

    private static let state = Mutex(State())

    static func add(process: Int32) { state.withLock { _ = $0.processes.insert(process) } }
    static func remove(process: Int32) { state.withLock { _ = $0.processes.remove(process) } }
    static func add(folder: String) { state.withLock { $0.folders.append(folder) } }

    static func clear() {
        state.withLock { state in
            for process in state.processes { _ = Foundation.kill(process, SIGKILL) }
            for folder in state.folders { try? FileManager.default.removeItem(atPath: folder) }
            state = State()
        }
    }
}

extension Bench {
    /// Ends every process that the run has started, and deletes its temporary folders.
    public static func abandon() { Leftovers.clear() }
}
