// What a data directory has uploaded, in its folder `archive-state`. The owner's name is copied with a directory, and
// so is this, but only the copy that goes on writing keeps it current. docs/contributing/formats/archive.md has the files.
package import Base
package import Platform

/// Shared by a server's processes. Calls block.
package struct UploadLedger: Sendable {
    /// A series' file is one sector, overwritten in place: that is atomic, and works on a full disk.
    private static let fileBytes = 512
    private static let processesMax = 16

    private let folder: String
    private let disk: any Disk
    /// False on a worker, where the cluster says which copy of a database may write.
    let tracksPositions: Bool

    package init(directory: String, tracksPositions: Bool, disk: any Disk = LinuxDisk()) {
        (folder, self.tracksPositions, self.disk) = (directory + "/archive-state", tracksPositions, disk)
    }

    // MARK: Positions

    /// Whether this directory has written the series up to that number, as that process.
    func covers(_ number: Int, by process: String, in series: String) throws(LeibrixError) -> Bool {
        try positions(series).contains { $0.process == process && $0.number >= number }
    }

    /// Before the object of that number is created. `predecessor` wrote the last one, and is not forgotten.
    func willWrite(_ number: Int, as process: String, after predecessor: String?, in series: String)
        throws(LeibrixError)
    {
        guard tracksPositions else { return }
        let known = try positions(series)
        let own = (process: process, number: max(number, known.first { $0.process == process }?.number ?? 0))
        let others = known.filter { $0.process != process }
        let kept = [own] + others.filter { $0.process == predecessor } + others.filter { $0.process != predecessor }
        var bytes = Array(kept.prefix(Self.processesMax).map { "\($0.process) \(sortable($0.number))\n" }.joined().utf8)
        bytes += [UInt8](repeating: UInt8(ascii: "\n"), count: Self.fileBytes - bytes.count)
        guard disk.hasFile(path(of: series)) else { return try write(path(of: series), bytes) }
        let file = try disk.openFile(path(of: series), .write)
        try unsafe file.write(bytes.span.bytes, at: 0)
        try file.dataSync()
    }

    private func positions(_ series: String) throws(LeibrixError) -> [(process: String, number: Int)] {
        (try text(path(of: series)) ?? "").parts(between: "\n").compactMap { line in
            let words = line.parts(between: " ")
            guard words.count == 2, words[0].utf8.count == 16, words[1].utf8.count == 12, let number = Int(words[1])
            else { return nil }
            return (words[0], number)
        }
    }

    private func path(of series: String) -> String { "\(folder)/\(Series.name(of: Array(series.utf8)).prefix(32))" }

    // MARK: The location

    package var locationPath: String { folder + "/location" }

    func hasUploaded(to location: String) throws(LeibrixError) -> Bool { try text(locationPath) == location }

    func noteUploads(to location: String) throws(LeibrixError) {
        if try !hasUploaded(to: location) { try write(locationPath, Array(location.utf8)) }
    }

    // MARK: What one run of the server has found

    enum Verdict: String { case current, behind }

    var verdict: Verdict? { [Verdict.behind, .current].first { disk.hasFile("\(folder)/\($0)") } }

    /// For the server's other processes, which otherwise find it out themselves.
    func publish(_ verdict: Verdict) { try? write("\(folder)/\(verdict)", []) }

    /// When the server starts: the directory may have been copied since.
    package func forgetVerdict() throws(LeibrixError) {
        for verdict in [Verdict.current, .behind] { try disk.removeFile("\(folder)/\(verdict)") }
    }

    private func text(_ path: String) throws(LeibrixError) -> String? {
        guard disk.hasFile(path) else { return nil }
        let file = try disk.openFile(path, .read)
        return String(decoding: try file.read(file.size(), at: 0), as: UTF8.self)
    }

    private func write(_ path: String, _ bytes: [UInt8]) throws(LeibrixError) {
        try disk.createDirectory(folder)
        try disk.syncDirectory(parentFolder(of: folder))
        try disk.install(path) { (file) throws(LeibrixError) in try unsafe file.write(bytes.span.bytes, at: 0) }
    }
}
