// Reading and listing at a source: local files by Platform, object stores through DuckDB's file systems.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

enum SourceFiles {
    /// A small document, whole. JSON that is compressed is read as what it was.
    static func read(_ path: String, _ connection: Connection) throws(LeibrixError) -> String {
        if path.hasSuffix(".gz") || path.hasSuffix(".gz.metadata.json") {
            let options = "format = 'unstructured', compression = 'gzip', maximum_object_size = \(DatasetLimits.packedMetadataBytesMax)"
            let rows = try connection.rows("SELECT json::VARCHAR FROM read_json_objects(\(sqlString(SQLText.pattern(path))), \(options))")
            guard let text = rows.first?.first?.text else { throw missing(path) }
            return text
        }
        if SourceAdapters.isLocal(path) {
            guard let status = Files.status(path) else { throw missing(path) }
            guard status.size <= DatasetLimits.metadataBytesMax else {
                throw LeibrixError(.limitExceeded, "\(path) has \(status.size) bytes, more than a metadata document may have")
            }
            return String(decoding: try Files.read(path), as: UTF8.self)
        }
        let rows = try connection.rows("SELECT content FROM read_text(\(sqlString(SQLText.pattern(path))))")
        guard case .string(let text)? = rows.first?.first else { throw missing(path) }
        return text
    }

    /// By DuckDB, which may be held to a tenant's places: the path is the source's word.
    static func bytes(_ path: String, _ connection: Connection) throws(LeibrixError) -> [UInt8] {
        guard case .blob(let bytes)? = try connection.rows("SELECT content FROM read_blob(\(SQLText.files([path])))").first?.first else { throw missing(path) }
        return bytes
    }

    /// A note for this request alone, which is not worth a sync.
    static func write(_ bytes: [UInt8], to path: String) throws(LeibrixError) {
        let file = try File(path, .create)
        try file.truncate(to: file.append(bytes, at: 0))
    }

    static func missing(_ path: String) -> LeibrixError {
        LeibrixError(.sourceUnavailable, "\(path) is not there", hint: "Was the table or the warehouse moved?")
    }

    /// Names directly below a folder that match the suffix.
    static func names(in folder: String, suffix: String, _ connection: Connection) throws(LeibrixError) -> [String] {
        if SourceAdapters.isLocal(folder) {
            guard Files.status(folder)?.isDirectory == true else { return [] }
            return try Files.list(folder).filter { !$0.isDirectory && $0.name.hasSuffix(suffix) }.map(\.name)
        }
        let rows = try connection.rows("SELECT file FROM glob(\(sqlString("\(SQLText.pattern(folder))/*\(suffix)"))) ORDER BY file")
        return rows.compactMap { row in
            if case .string(let path) = row[0] { return path.split(separator: "/").last.map(String.init) }
            return nil
        }
    }

    /// Names of what writers have not finished, or keep for themselves; a partition's folder (`_day=2024-02-29`) is none.
    static func isHidden(_ name: some StringProtocol) -> Bool { name.hasPrefix(".") || (name.hasPrefix("_") && !name.contains("=")) }
}

extension File {
    /// Returns the new end.
    func append(_ bytes: [UInt8], at end: Int) throws(LeibrixError) -> Int {
        try unsafe write(bytes.span.bytes, at: end)
        return end + bytes.count
    }
}

extension Value {
    var text: String? {
        if case .string(let text) = self { return text }
        return nil
    }
    var int64: Int64? {
        switch self {
        case .integer(let number): number
        case .unsigned(let number): Int64(exactly: number)
        case .hugeInt(let number): Int64(exactly: number)
        case .unsignedHugeInt(let number): Int64(exactly: number)
        case .decimal(let digits, _, 0): Int64(exactly: digits)
        default: nil
        }
    }
}
