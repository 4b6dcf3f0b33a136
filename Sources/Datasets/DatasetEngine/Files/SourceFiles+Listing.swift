// Files with their sizes and times. At S3 these come with the listing, so a poll makes no request for each file.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

extension SourceFile {
    var name: String { uri.fileName }
    var isWorkbook: Bool { format == "xlsx" }

    /// Stores keep times in whole seconds, so only the ETag tells two quick writes of one size apart. A listing and a
    /// HEAD give the same mark, though they differ in the time's precision and in the tag's quotes.
    init(object uri: String, bytes: Int64, micros: Int64, entityTag: String? = nil) {
        let tag: String? = entityTag.flatMap { $0.isEmpty ? nil : $0.filter { $0 != "\"" } }
        let version: String = tag.map { "\(micros / 1_000_000)|\($0)" } ?? "\(micros)"
        self.init(uri: uri, bytes: bytes, mark: "\(uri.bytewise)|\(bytes)|\(version)", age: micros, entityTag: tag)
    }

    fileprivate init(_ path: String, _ status: Files.Status) {
        let mark = "\(path)|\(status.size)|\(status.modifiedNanos)|\(status.inode)"
        self.init(uri: path, bytes: Int64(status.size), mark: mark, age: status.modifiedNanos)
    }
}

extension String {
    /// What follows the last slash.
    var fileName: String {
        guard let slash = utf8.lastIndex(of: UInt8(ascii: "/")) else { return self }
        return String(decoding: utf8[utf8.index(after: slash)...], as: UTF8.self)
    }
}

extension SourceFiles {
    /// Files directly in a folder, whose names have this beginning and this text after it.
    static func list(
        in folder: String, prefix: String = "", containing text: String = "", _ connection: Connection
    ) throws(LeibrixError) -> [SourceFile] {
        guard SourceAdapters.isLocal(folder) else {
            return try matching(SQLText.pattern("\(folder)/\(prefix)") + (text.isEmpty ? "*" : "*\(text)*"), connection)
        }
        guard Files.status(folder)?.isDirectory == true else { return [] }
        return try Files.list(folder).compactMap { entry in
            guard entry.name.hasPrefix(prefix), text.isEmpty || entry.name.contains(text),
                let status = Files.status("\(folder)/\(entry.name)"), !status.isDirectory
            else { return nil }
            return SourceFile("\(folder)/\(entry.name)", status)
        }
    }

    /// The file at a path, if there is one.
    static func file(_ path: String, _ connection: Connection) throws(LeibrixError) -> SourceFile? {
        guard !SourceAdapters.isLocal(path) else {
            return Files.status(path).flatMap { $0.isDirectory ? nil : SourceFile(path, $0) }
        }
        // A set of one character makes DuckDB list; a plain path it takes for there.
        let pattern = "\(SQLText.pattern(String(path.dropLast())))[\(path.suffix(1))]"
        return try matching(path.hasPrefix("http") ? path : pattern, connection).first
    }

    /// By path, each once: a store may repeat a key or a folder on its next page.
    static func ordered(_ files: [SourceFile]) -> [SourceFile] {
        var result: [SourceFile] = []
        for file in files.sorted(by: { $0.uri == $1.uri ? $0.mark < $1.mark : $0.uri < $1.uri })
        where result.last?.uri.utf8.elementsEqual(file.uri.utf8) != true {
            result.append(file)
        }
        return result
    }

    /// The names of the folders and of the file.
    static func steps(to path: String, from folder: String) -> [String] {
        String(decoding: path.utf8.dropFirst(folder.utf8.count), as: UTF8.self).parts(between: "/")
    }

    static func matching(_ pattern: String, _ connection: Connection) throws(LeibrixError) -> [SourceFile] {
        let sql = "SELECT filename, size, epoch_us(last_modified) FROM read_blob(\(sqlString(pattern))) ORDER BY 1"
        return try connection.rows(sql).compactMap { row in
            guard let uri = row[0].text, let size = row[1].int64 else { return nil }
            return SourceFile(object: uri, bytes: size, micros: row[2].int64 ?? 0)
        }
    }
}
