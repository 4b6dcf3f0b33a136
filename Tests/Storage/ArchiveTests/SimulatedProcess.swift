import Base
import Platform

@testable import Archive
@testable import ControlStore

/// The disk as one process has it. Once that has ended, its threads that still run can change nothing.
final class ProcessDisk: Disk {
    private let disk: Lock<SimulatedDisk?>

    init(_ disk: SimulatedDisk) { self.disk = Lock(disk) }

    /// Files that are open end with `SimulatedDisk.crash`.
    func end() { disk.withLock { $0 = nil } }

    private func use<T: Sendable>(_ body: (SimulatedDisk) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        try disk.withLock { (disk) throws(LeibrixError) in
            guard let disk else { throw LeibrixError(.io, "the process has ended") }
            return try body(disk)
        }
    }

    func createDirectory(_ path: String) throws(LeibrixError) {
        try use { (disk) throws(LeibrixError) in try disk.createDirectory(path) }
    }

    func files(in directory: String) throws(LeibrixError) -> [String] {
        try use { (disk) throws(LeibrixError) in try disk.files(in: directory) }
    }

    func openFile(_ path: String, _ mode: File.Mode) throws(LeibrixError) -> any DiskFile {
        try use { (disk) throws(LeibrixError) in try disk.openFile(path, mode) }
    }

    func renameFile(_ path: String, to target: String) throws(LeibrixError) {
        try use { (disk) throws(LeibrixError) in try disk.renameFile(path, to: target) }
    }

    func removeFile(_ path: String) throws(LeibrixError) {
        try use { (disk) throws(LeibrixError) in try disk.removeFile(path) }
    }

    func syncDirectory(_ path: String) throws(LeibrixError) {
        try use { (disk) throws(LeibrixError) in try disk.syncDirectory(path) }
    }

    func lockFile(_ path: String) throws(LeibrixError) -> (any Sendable & AnyObject)? {
        try use { (disk) throws(LeibrixError) in try disk.lockFile(path) }
    }
}

/// Stands in for SQLite, which cannot use the simulated disk. Each commit is durable at once, as there.
final class MemoryControlStore: ControlSource {
    let fence: Int64 = 1
    private let state: Lock<ControlState>
    private let refusal = Lock<LeibrixError?>(nil)

    init(_ state: ControlState = ControlState()) { self.state = Lock(state) }

    func load() -> ControlState { state.withLock { $0 } }
    func loadCurrent() -> ControlState { load() }
    func revision() -> Int64 { load().revision }
    func refuseDefinitions(_ reason: LeibrixError) { refusal.withLock { $0 = reason } }
    func nextVersion() throws(LeibrixError) -> Int64 { try commit([]) }
    func close() {}

    @discardableResult
    func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 {
        if let reason = refusal.withLock({ $0 }) { throw reason }
        return state.withLock { state in
            for write in writes {
                guard case .put(let record) = write else { preconditionFailure("the simulation deletes no record") }
                state.add(record)
            }
            state.revision += 1
            return state.revision
        }
    }
}
