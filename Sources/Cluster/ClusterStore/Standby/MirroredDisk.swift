// The disk of a home: every change below its folder is repeated on the standby, in the same order, and a sync returns when both have done it. The
// standby's folder therefore always looks as the primary's could after a crash, and taking over is the recovery that every start does.
//
// A change and its place in the feed are made under one lock, and so is each piece of the first copy: whatever is written while files are copied
// arrives either within its piece or after it.
internal import Base
internal import Platform

final class MirroredDisk: Disk {
    /// How far a standby may be behind before local syncs wait for it too: what a takeover can lose of them.
    static let lagMSMax = 1_000
    private static let pieceBytes = 512 << 10

    /// What an open file is called now; nil once it is deleted. Guarded by the disk's lock.
    fileprivate final class Name: @unchecked Sendable {
        var path: String?
        init(_ path: String) { self.path = path }
    }

    private struct State {
        var feed: StandbyFeed?
        /// The record names the standby, or may come to.
        var isRequired = false
        var failure: LeibrixError?
        var isFenced = false
        var names: [String: Name] = [:]

        mutating func name(_ path: String) -> Name {
            let name = names[path] ?? Name(path)
            names[path] = name
            return name
        }

        mutating func detach() { (feed, isRequired) = (nil, false) }
    }

    let folder: String
    /// False for a blank copy.
    let isPrimary = Lock(false)
    private let local = LinuxDisk()
    private let state = Lock(State())
    private let release: @Sendable (LeibrixError) -> Bool

    /// `release` is called when a required standby is lost, while all writers wait: true once the record names it no more.
    init(_ folder: String, release: @escaping @Sendable (LeibrixError) -> Bool) {
        self.folder = folder
        self.release = release
    }

    // MARK: - The standby

    /// Copies everything while writers go on. From its return on, syncs require the standby. Blocks.
    func attach(clock: Clock = .system, _ send: @escaping StandbyFeed.Send) throws(LeibrixError) {
        do throws(LeibrixError) {
            let names = try locked { (state) throws(LeibrixError) in
                (state.feed, state.failure) = (StandbyFeed(clock, send), nil)
                return try outline(folder, &state)
            }
            for name in names {
                var offset = 0
                while try locked({ (state) throws(LeibrixError) in try copy(name, at: offset, &state) }) {
                    offset += Self.pieceBytes
                    // The lock is not fair: commits that wait for it get their turn here.
                    Pause.milliseconds(1)
                }
            }
            try locked { (state) throws(LeibrixError) in
                try feed(.complete, folder, waits: true, &state)
                if let failure = state.failure { throw failure }
                state.isRequired = true
            }
        } catch {
            detach()
            throw error
        }
    }

    /// Makes all folders and files at the standby, empty, so that changes of any of them can be applied from now on.
    private func outline(_ directory: String, _ state: inout State) throws(LeibrixError) -> [Name] {
        var names: [Name] = []
        for entry in try Files.list(directory) {
            let path = directory + "/" + entry.name
            try feed(entry.isDirectory ? .createDirectory : .create, path, &state)
            names += entry.isDirectory ? try outline(path, &state) : [state.name(path)]
        }
        try feed(.syncDirectory, directory, &state)
        return names
    }

    /// False after the file's last piece.
    private func copy(_ name: Name, at offset: Int, _ state: inout State) throws(LeibrixError) -> Bool {
        if let failure = state.failure { throw failure }
        guard let path = name.path else { return false }
        let data = try File(path, .read).read(Self.pieceBytes, at: offset)
        try feed(.write, path, offset: offset, data: data, &state)
        if data.count < Self.pieceBytes { try feed(.sync, path, waits: true, &state) }
        return data.count == Self.pieceBytes
    }

    /// For a standby that the record does not name.
    func detach() { state.withLock { $0.detach() } }

    /// Nothing is written any more.
    func fence() {
        state.withLock { state in
            state.detach()
            state.isFenced = true
        }
    }

    /// Sends what nobody waits for, while writers go on. It is a sign of life for the standby, and the way to notice its loss while nobody writes. Blocks.
    func heartbeat() {
        do throws(LeibrixError) { try state.withLock { $0.feed }?.flush() } catch { try? locked { (state) throws(LeibrixError) in try flush(&state) } }
    }

    private static let fenced = LeibrixError(
        .io, "this worker may no longer write the tenant's tables and streams", hint: "Connect again, and look whether the last commit was done.", sqlState: "08007")

    private func locked<T: Sendable>(_ body: (inout State) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        try state.withLock { (state) throws(LeibrixError) in
            guard !state.isFenced else { throw Self.fenced }
            return try body(&state)
        }
    }

    private func relative(_ path: String) -> String { String(decoding: path.utf8.dropFirst(folder.utf8.count), as: UTF8.self) }

    private func feed(_ kind: FileChange.Kind, _ path: String?, offset: Int = 0, data: [UInt8] = [], waits: Bool = false, _ state: inout State) throws(LeibrixError) {
        guard let feed = state.feed, let path, path.hasPrefix(folder) else { return }
        let waiting = feed.append(FileChange(kind, relative(path), offset: offset, data: data))
        if waits || waiting >= Self.pieceBytes { try flush(&state) }
    }

    private func flush(_ state: inout State) throws(LeibrixError) {
        do throws(LeibrixError) {
            try state.feed?.flush()
        } catch {
            state.failure = error
            state.isFenced = state.isRequired && !release(error)
            state.detach()
            if state.isFenced { throw Self.fenced }
        }
    }

    // MARK: - Disk

    func files(in directory: String) throws(LeibrixError) -> [String] { try local.files(in: directory) }
    func mapFile(_ path: String) throws(LeibrixError) -> MappedFile { try local.mapFile(path) }
    func lockFile(_ path: String) throws(LeibrixError) -> (any Sendable & AnyObject)? { try local.lockFile(path) }

    func createDirectory(_ path: String) throws(LeibrixError) {
        try locked { (state) throws(LeibrixError) in
            try local.createDirectory(path)
            try feed(.createDirectory, path, &state)
        }
    }

    func openFile(_ path: String, _ mode: File.Mode) throws(LeibrixError) -> any DiskFile {
        if mode == .read { return try local.openFile(path, mode) }
        return try locked { (state) throws(LeibrixError) in
            let file = try local.openFile(path, mode)
            if mode != .write { try feed(.create, path, &state) }
            return MirroredFile(file, state.name(path), self)
        }
    }

    func renameFile(_ path: String, to target: String) throws(LeibrixError) {
        try locked { (state) throws(LeibrixError) in
            try local.renameFile(path, to: target)
            let name = state.names.removeValue(forKey: path)
            state.names[target]?.path = nil
            name?.path = target
            state.names[target] = name
            try feed(.rename, path, data: Array(relative(target).utf8), &state)
        }
    }

    func removeFile(_ path: String) throws(LeibrixError) {
        try locked { (state) throws(LeibrixError) in
            try local.removeFile(path)
            state.names.removeValue(forKey: path)?.path = nil
            try feed(.remove, path, &state)
        }
    }

    func syncDirectory(_ path: String) throws(LeibrixError) {
        try local.syncDirectory(path)
        try locked { (state) throws(LeibrixError) in try feed(.syncDirectory, path, waits: true, &state) }
    }

    fileprivate func write(_ bytes: RawSpan, at offset: Int, _ file: any DiskFile, _ name: Name) throws(LeibrixError) {
        for start in stride(from: 0, to: bytes.byteCount, by: Self.pieceBytes) {
            let data = unsafe bytes.withUnsafeBytes { unsafe Array(UnsafeRawBufferPointer(rebasing: $0[start..<min(start + Self.pieceBytes, $0.count)])) }
            try locked { (state) throws(LeibrixError) in
                try unsafe file.write(data.span.bytes, at: offset + start)
                try feed(.write, name.path, offset: offset + start, data: data, &state)
            }
        }
    }

    fileprivate func sync(_ kind: FileChange.Kind, _ file: any DiskFile, _ name: Name, isLocal: Bool = false) throws(LeibrixError) {
        if kind == .sync { try file.sync() } else { try file.dataSync() }
        try locked { (state) throws(LeibrixError) in try feed(kind, name.path, waits: !isLocal || state.feed?.lagMS ?? 0 >= Self.lagMSMax, &state) }
    }
}

private final class MirroredFile: DiskFile {
    private let file: any DiskFile
    private let name: MirroredDisk.Name
    private let disk: MirroredDisk

    init(_ file: any DiskFile, _ name: MirroredDisk.Name, _ disk: MirroredDisk) { (self.file, self.name, self.disk) = (file, name, disk) }

    func size() throws(LeibrixError) -> Int { try file.size() }
    func read(_ count: Int, at offset: Int) throws(LeibrixError) -> [UInt8] { try file.read(count, at: offset) }
    func write(_ bytes: RawSpan, at offset: Int) throws(LeibrixError) { try disk.write(bytes, at: offset, file, name) }
    func dataSync() throws(LeibrixError) { try disk.sync(.dataSync, file, name) }
    func localDataSync() throws(LeibrixError) { try disk.sync(.dataSync, file, name, isLocal: true) }
    func sync() throws(LeibrixError) { try disk.sync(.sync, file, name) }
}
