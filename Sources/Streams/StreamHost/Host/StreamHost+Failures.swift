// A start never ends because of one stream. What cannot be made again is FAILED: it keeps its name, its definition and its reason until it is made anew
// or dropped, and all others go on. What reads it fails with it.
//
// Where the log or every checkpoint is damaged the state of all is lost. It is put aside, not deleted; sources and lookup tables go on,
// and streams, views and sinks have failed. Where a disk or a lock is in the way nothing is touched, and all rest until the next start.
public import Base
internal import ControlStore
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import Synchronization
internal import WriteAheadLog

extension StreamHost {
    /// A step of the history, while the log is told again.
    func take(_ step: HistoryStep) {
        let object = step.object
        if object.failure != nil { return state.withLock { $0.objects[object.name] = object } }
        if step.version > 0, self.object(object.name)?.failure != nil { return }
        do throws(LeibrixError) {
            if object.kind == .late, let owner = object.input.flatMap({ self.object($0) }), owner.failure != nil { throw Self.failed(owner) }
            if step.version == 0 { try build(object) } else { try change(object, to: step.version) }
        } catch { fail(object, error) }
    }

    /// Takes an object out of the engine, with all that reads it, and keeps the reason. Between two records.
    func fail(_ object: StreamObject, _ error: LeibrixError) {
        var failed = object
        let bad = failedInput(of: object)
        failed.failure = bad.map { "\"\($0)\", which it reads, has failed" } ?? ([error.message] + [error.detail].compactMap { $0 }).joined(separator: ": ")
        Log.warning("streams.failed", .text("stream", object.name), .text("error", failed.failure ?? ""))
        let readers = readers(of: object).filter { $0.failure == nil }
        state.withLock { [failed] in $0.objects[failed.name] = failed }
        for reader in readers { fail(reader, Self.failed(failed)) }
        if let late = object.lateName.flatMap({ self.object($0) }), late.failure == nil { fail(late, Self.failed(failed)) }
        stopSink(object)
        clear(object)
    }

    /// What it reads and has failed.
    private func failedInput(of object: StreamObject) -> String? {
        let names = (object.query == nil ? nil : try? parser.read(object).relations.map(\.name)) ?? [object.input].compactMap { $0 }
        return names.first { (self.object($0) ?? self.object($0.lowercased()))?.failure != nil }
    }

    /// What is said to who uses an object that has failed.
    static func failed(_ object: StreamObject) -> LeibrixError {
        let kind = object.kind.rawValue
        return LeibrixError(.streamStopped, "\(kind.lowercased()) \"\(object.name)\" has failed: \(object.failure ?? "")", hint: wayBack(object))
    }

    /// The same; nil for one that has not failed.
    public static func failure(of object: StreamObject) -> LeibrixError? { object.failure == nil ? nil : failed(object) }

    private static func wayBack(_ object: StreamObject) -> String {
        let kind = object.kind.rawValue
        switch object.kind {
        case .late: return "It comes back with \"\(object.input ?? "")\", whose late rows it has."
        case .view:
            return "REFRESH MATERIALIZED VIEW \(object.name) makes it anew; DROP MATERIALIZED VIEW ends it. "
                + lossWarning
        default:
            return
                "CREATE OR REPLACE \(kind) \(object.name) makes it anew (SHOW CREATE \(kind) has its definition); DROP \(kind) ends it. "
                + lossWarning
        }
    }

    /// The reason with the way back, for leibrix.streams and its like.
    static func explained(_ object: StreamObject) -> String? { object.failure.map { "\($0). \(wayBack(object))" } }

    /// What has failed is remembered: its state is no longer in checkpoints, so it must not go on at a later start as if nothing was.
    func rememberFailures(_ before: [StreamObject]) {
        let known = Set(before.filter { $0.failure != nil }.map(\.number))
        let failed = objects.filter { $0.failure != nil && !known.contains($0.number) }
        state.withLock { state in for object in state.objects.values where object.failure != nil { state.following.members.remove(object.number) } }
        guard !failed.isEmpty else { return }
        do throws(LeibrixError) {
            try store.commit(failed.map { .put(.setting(name: key($0), value: $0.json.text())) })
        } catch { Log.warning("streams.failed", .text("error", error.message)) }
    }

    // MARK: all at once

    /// Whether what was written is damaged, and will be at the next start.
    static func isDamage(_ error: LeibrixError) -> Bool { [.corruptLog, .streamCheckpointCorrupt, .streamStateCorrupt].contains(error.code) }

    /// Puts the state that there is aside, and begins with the definitions alone.
    func beginAnew(_ objects: [StreamObject], _ directory: String, _ error: LeibrixError) throws(LeibrixError) {
        var number = 1
        while Files.exists("\(directory)/damaged-\(number)") { number += 1 }
        let folder = "\(directory)/damaged-\(number)"
        Log.error("streams.damaged", .text("error", error.message), .text("folder", folder))
        log?.close()
        log = nil
        let last = state.withLock { state in max(state.position, state.checkpoints.map(\.position).max() ?? 0) }
        try Files.createDirectory(folder)
        for part in ["log", "checkpoints", "host"] where Files.exists("\(directory)/\(part)") { try Files.rename("\(directory)/\(part)", to: "\(folder)/\(part)") }
        state.withLock { $0.checkpoints = [] }
        startAgain()
        let left = objects.map { object in
            var object = object
            object.createdAt = max(object.createdAt, object.kind == .source || object.kind == .lookup ? 0 : last)
            if object.failure == nil, object.kind != .source, object.kind != .lookup {
                object.failure = "the streams' state was damaged (\(error.message)) and lies in \(folder)"
            }
            return object
        }
        try restoreAll(left, directory, from: last)
    }

    /// Nothing runs until the next start, and nothing is lost.
    func rest(_ objects: [StreamObject], _ error: LeibrixError) {
        Log.error("streams.resting", .text("error", error.message))
        startAgain()
        log?.close()
        log = nil
        checkpointStore = nil
        state.withLock { state in
            state.trouble = error
            for var object in objects {
                object.failure = object.failure ?? "the streams rest until the server is started again: \(error.message)"
                state.objects[object.name] = object
            }
        }
    }

    /// Throws where nothing runs.
    func checkRunning() throws(LeibrixError) {
        guard let trouble = state.withLock({ $0.trouble }) else { return }
        throw LeibrixError(
            .streamStopped, "the streams rest until the server is started again: \(trouble.message)", detail: trouble.detail,
            hint: trouble.hint ?? "Look after the disk, then start the server again: nothing of theirs is lost.")
    }
}
