// Records of files: what is there, and, while it follows them, what is appended and what new files bring. Each file's progress
// is part of the position, so that every record is read once over any number of lives.
public import Base
internal import Catalog
public import Columnar
internal import Platform

final class FileSource: SourceConnector {
    struct Settings {
        var path: String
        var format: RecordFormat
        /// Goes on looking for appended lines and new files; else the source ends after what was there.
        var isFollowing: Bool
        var batchRows: Int
        var checkPlace: PlaceCheck?
        /// What its author says the files are written in.
        var encoding: String?
        var ignoresUnknown = false
        /// What cannot be read of it is the source's failure, and not one file's of many.
        var isOneFile = false
        var quietMS = ConnectorLimits.quietMS
        var clock = Clock.system
    }

    /// A file as it was last seen, and since when it has been so.
    private struct Sighting {
        let file: ListedFile
        let sinceNanos: UInt64
        /// It has been read to its very end.
        var isFinished = false
    }

    let schema: [DataType.Field]
    private var settings: Settings
    private let files: FileSet
    private let readers: [String: any TableFileFormat]
    private let builder: BatchBuilder
    private var progress = FileProgressTable()
    private var queue: ArraySlice<(file: ListedFile, end: RecordFileReader.End)> = []
    private var sightings: [String: Sighting] = [:]
    /// The readers that were used last, oldest first, and those of them whose files have gone.
    private var recent: [RecordFileReader] = []
    private var orphans: [RecordFileReader] = []
    /// The position has changed without a row.
    private var hasMoved = false
    private var hasListed = false
    private var current: (any FileReading)?

    init(_ settings: Settings, schema: [DataType.Field], readers: [String: any TableFileFormat]) throws(LeibrixError) {
        self.settings = settings
        self.schema = schema
        self.readers = readers
        files = FileSet(settings.path)
        builder = try BatchBuilder(schema.map(\.type), capacity: settings.batchRows)
        if case .table(let name) = settings.format, readers[name] == nil {
            throw LeibrixError(.streamConnector, "\(name.uppercased()) files cannot be read here", hint: "Formats are JSON and CSV.")
        }
    }

    func open() throws(LeibrixError) {
        progress = FileProgressTable()
        begin()
    }

    private func begin() {
        current = nil
        queue = []
        (sightings, recent, orphans) = ([:], [], [])
        hasListed = false
    }

    func close() { begin() }
    func position() -> String { progress.text }

    func restore(_ position: String) throws(LeibrixError) {
        progress = try FileProgressTable(position)
        begin()
    }

    func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        var mayList = true
        while true {
            if current == nil, orphans.isEmpty {
                if let (file, end) = queue.popFirst() {
                    current = try reader(of: file, end)
                } else if mayList {
                    try list()
                    mayList = false
                } else {
                    defer { hasMoved = false }
                    return hasMoved ? .rows(SourceRows(nil)) : settings.isFollowing ? .idle : .end
                }
            }
            guard let reader = current ?? orphans.last else { continue }
            let read = try reader.read(min(rowsMax, settings.batchRows))
            if current != nil { progress.update(reader.path, reader.progress) }
            if read.isAtEnd { if current == nil { orphans.removeLast() } else { current = nil } }
            guard read.rows.batch != nil || !read.rows.bad.isEmpty else { continue }
            hasMoved = false
            return .rows(read.rows)
        }
    }

    /// Looks what is there. A source that does not follow looks once.
    private func list() throws(LeibrixError) {
        if hasListed && !settings.isFollowing { return }
        let followed = try files.list()
        if followed.isEmpty, files.kind == .one, !settings.isFollowing {
            throw LeibrixError(.sourceUnavailable, "there is no file \(settings.path)")
        }
        let (known, rotated) = rotatedFiles(beside: followed)
        let matching = try FileMatching(known, rotated + followed, readsRecords: tableFormat == nil) {
            sightings[$0.path]?.file == $0
        }
        if matching.progress != progress.files {
            progress = FileProgressTable(files: matching.progress)
            hasMoved = true
        }
        orphans = recent.filter { matching.lost.contains($0.path) && !$0.progress.isWhole }
        for orphan in orphans { orphan.readToEnd() }
        recent.removeAll { progress[$0.path] != $0.progress }
        // Older records first.
        schedule(matching.moved + rotated.filter { progress[$0.path] != nil } + followed, moved: matching.moved.count)
        hasListed = true
    }

    /// Files that were rotated to a name which is not followed. Their writer may still have them open, so they stay
    /// known until they are quiet.
    private func rotatedFiles(beside followed: [ListedFile]) -> (known: [String: FileProgress], [ListedFile]) {
        var known = progress.files
        var rotated: [ListedFile] = []
        for file in Set(known.keys).subtracting(followed.map(\.path)).sorted().compactMap(ListedFile.init) {
            let seen = sightings[file.path]
            if seen?.file == file, seen?.isFinished == true { known[file.path] = nil } else { rotated.append(file) }
        }
        return (known, rotated)
    }

    /// Queues the files that have changed or have become quiet. The first `moved` of them were just rotated.
    private func schedule(_ found: [ListedFile], moved: Int) {
        let now = settings.clock.monotonicNanos()
        let before = sightings
        sightings = [:]
        for (index, file) in found.enumerated() where sightings[file.path] == nil {
            let same = before[file.path].flatMap { $0.file == file ? $0 : nil }
            var sighting = same ?? Sighting(file: file, sinceNanos: now)
            sighting.isFinished = (now &- sighting.sinceNanos) / 1_000_000 >= settings.quietMS
            sightings[file.path] = sighting
            let known = progress[file.path] ?? FileProgress()
            guard same?.isFinished != sighting.isFinished || index < moved, !known.isWhole,
                file.size > (tableFormat == nil ? known.bytes : 0)
            else { continue }
            let isComplete = index < moved || !settings.isFollowing
            queue.append((file, isComplete ? .complete : sighting.isFinished ? .quiet : .growing))
        }
    }

    private var tableFormat: (any TableFileFormat)? {
        if case .table(let name) = settings.format { readers[name] } else { nil }
    }

    /// nil for a file that has been replaced since it was listed: the next listing finds out by what.
    private func reader(of file: ListedFile, _ end: RecordFileReader.End) throws(LeibrixError) -> (any FileReading)? {
        // A link may lead elsewhere.
        try settings.checkPlace?(.file(file.path))
        let from = progress[file.path] ?? FileProgress(inode: file.inode)
        guard let now = ListedFile(file.path), now.inode == file.inode, try from.isContinued(by: now) else {
            sightings[file.path] = nil
            return nil
        }
        if let tableFormat { return try WholeFileReader(file.path, from: from, tableFormat, schema) }
        // Known only now: a path that was not there may have become a folder.
        settings.isOneFile = file.path == files.path
        let reader = try RecordFileReader(file.path, from: from, settings, schema, builder)
        reader.ending = end == .quiet && now != file ? .growing : end
        recent = recent.filter { $0.path != file.path }.suffix(ConnectorLimits.openFilesMax - 1) + [reader]
        return reader
    }
}

/// A file that is being read.
protocol FileReading: AnyObject {
    var path: String { get }
    var progress: FileProgress { get }

    /// The next rows; `isAtEnd` when there are no more just now.
    func read(_ rowsMax: Int) throws(LeibrixError) -> (rows: SourceRows, isAtEnd: Bool)
}

/// A format whose files are read and written whole: given by the host, which has an engine for it.
public protocol TableFileFormat: Sendable {
    /// The file's rows in its order, as the given columns by name, from row `skip` on. A column the file lacks is an error.
    func open(_ path: String, columns: [DataType.Field], skip: Int) throws(LeibrixError) -> any TableFileReader
    /// Writes a file of these rows; durable when it returns.
    func write(_ path: String, columns: [DataType.Field], _ batches: [Batch]) throws(LeibrixError)
}

public protocol TableFileReader: AnyObject {
    /// nil after the last row.
    func next() throws(LeibrixError) -> Batch?
}
