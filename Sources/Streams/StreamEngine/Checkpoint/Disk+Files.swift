package import Base
package import Platform

// What streams write goes through a disk, so that a standby gets it too. They read the machine's files directly.
extension Disk {
    /// A crash leaves the old or the new content, never a mixture.
    package func replaceFile(_ path: String, with bytes: [UInt8]) throws(LeibrixError) {
        let file = try openFile(path + ".new", .create)
        try unsafe file.write(bytes.span.bytes, at: 0)
        try file.sync()
        try renameFile(path + ".new", to: path)
        try syncDirectory(path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ".")
    }

    /// Nothing there is no error.
    package func removeTree(_ path: String) throws(LeibrixError) {
        if Files.status(path)?.isDirectory == true {
            for entry in try Files.list(path) { try removeTree(path + "/" + entry.name) }
            try Files.removeTree(path)
        }
        // Of a directory this only tells the disk that the name is gone.
        try removeFile(path)
    }
}
