internal import Base
internal import Platform

extension Disk {
    /// A file of the machine's that cannot be opened just now still counts.
    func hasFile(_ path: String) -> Bool { Files.exists(path) || (try? openFile(path, .read)) != nil }

    /// Puts what `fill` writes in the place of a file, atomically and durably. Whoever has mapped the old one keeps it.
    func install(_ path: String, _ fill: (any DiskFile) throws(LeibrixError) -> Void) throws(LeibrixError) {
        let file = try openFile(path + ".new", .create)
        try fill(file)
        try file.sync()
        try renameFile(path + ".new", to: path)
        try syncDirectory(parentFolder(of: path))
    }

    /// Nothing there is no error.
    func removeFolder(_ path: String) throws(LeibrixError) {
        for name in (try? files(in: path)) ?? [] { try removeFile(path + "/" + name) }
        try Files.removeTree(path)
    }
}
