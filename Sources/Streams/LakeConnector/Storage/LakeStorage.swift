internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Glibc
internal import ObjectStore
internal import Platform

/// A table's files, on a local disk or in S3, and a small DuckDB of the connector's own for Parquet and Avro.
final class LakeStorage {
    static let memoryBytes = (64 << 20)...(256 << 20)

    private let memory: ConnectorMemory.Reservation
    private let s3: S3Client?
    private let extensions: String
    private let checkPlace: PlaceCheck?
    private var engine: (connection: Connection, relations: RelationCatalog)?

    init(s3: S3Client?, extensions: String, checkPlace: PlaceCheck?, memory: ConnectorMemory.Reservation) {
        (self.s3, self.extensions, self.checkPlace, self.memory) = (s3, extensions, checkPlace, memory)
    }

    /// An absolute path or an s3:// address that the tenant may use. Metadata can name anything, so every path comes
    /// through here. DuckDB would take *, ? and [ for a pattern, or for parameters of the request.
    func resolve(_ location: String) throws(LeibrixError) -> String {
        var path = ""
        switch Place(location) {
        case .file(let local) where local.hasPrefix("/"): path = local
        case .bucket(let address) where address.hasPrefix("s3") && s3 != nil: path = "s3" + address.drop { $0 != ":" }
        default: break
        }
        guard path.count > 1, !path.utf8.contains(where: "*?[\0".utf8.contains),
            !path.parts(between: "/").contains("..")
        else {
            throw LeibrixError(
                .streamConnector, "\"\(location)\" is not a usable location",
                hint: "Give an absolute path, or s3://bucket/path with key and secret; no wildcards.")
        }
        try checkPlace?(Place(path))
        return path.hasSuffix("/") ? String(path.dropLast()) : path
    }

    private func client(for path: String) -> S3Client? { path.hasPrefix("s3:") ? s3 : nil }

    /// nil where the file does not exist.
    func read(_ location: String) throws(LeibrixError) -> [UInt8]? {
        let path = try resolve(location)
        if let s3 = client(for: path) { return try s3.request("GET", path, expected: [404]) }
        guard let status = Files.status(path) else { return nil }
        guard status.size <= memory.bytes else {
            throw LeibrixError(.limitExceeded, "\(path) is larger than \(memory.bytes) bytes")
        }
        return try Files.read(path)
    }

    /// Atomic and durable. Returns false where the file exists and is not to be replaced.
    @discardableResult
    func write(_ location: String, _ bytes: [UInt8], replacing: Bool = false) throws(LeibrixError) -> Bool {
        let path = try resolve(location)
        if let s3 = client(for: path) {
            return try s3.request(
                "PUT", path, fields: replacing ? [] : ["If-None-Match: *"], body: bytes, expected: [409, 412]) != nil
        }
        let temporary = Self.temporaryPath(beside: path)
        try Files.replace(temporary, with: bytes)
        defer { try? Files.remove(temporary) }
        if replacing {
            try Files.move(temporary, to: path)
        } else if unsafe link(temporary, path) != 0 {
            if errno == EEXIST { return false }
            throw .io("link", path)
        }
        try Files.syncDirectory(of: path)
        return true
    }

    /// A file that is gone already is no error.
    func remove(_ location: String) throws(LeibrixError) {
        let path = try resolve(location)
        if let s3 = client(for: path) {
            _ = try s3.request("DELETE", path, expected: [204, 404])
        } else if Files.exists(path) {
            try Files.remove(path)
        }
    }

    /// Writes a query's rows as a Parquet file that readers see whole or not at all.
    func writeParquet(_ query: String, to location: String) throws(LeibrixError) {
        let path = try resolve(location)
        let target = client(for: path) == nil ? Self.temporaryPath(beside: path) : path
        try connection().execute("COPY (\(query)) TO \(sqlString(target)) (FORMAT parquet)")
        guard target != path else { return }
        try File(target, .write).sync()
        try Files.move(target, to: path)
        try Files.syncDirectory(of: path)
    }

    private static func temporaryPath(beside path: String) -> String {
        path.parts(between: "/").dropLast().map { "/" + $0 }.joined() + "/." + Value.hexadecimal(Random.bytes(8))
    }

    /// Each record of an Avro file as a structure.
    func avroRecords(_ location: String) throws(LeibrixError) -> [Value] {
        try connection().rows("SELECT r FROM read_avro(\(sqlString(try resolve(location)))) r").map { $0[0] }
    }

    func createFolder(_ location: String) throws(LeibrixError) {
        let path = try resolve(location)
        guard client(for: path) == nil else { return }
        var folder = ""
        for part in path.parts(between: "/") {
            folder += "/" + part
            if Files.exists(folder) { continue }
            try Files.createDirectory(folder)
            try Files.syncDirectory(of: folder)
        }
    }

    /// Makes a file that DuckDB wrote durable.
    func sync(_ path: String) throws(LeibrixError) {
        guard client(for: path) == nil else { return }
        try File(path, .write).sync()
        try Files.syncDirectory(of: path)
    }

    func names(in folder: String, matching pattern: String) throws(LeibrixError) -> [String] {
        try objects("FROM glob(\(sqlString(try resolve(folder) + "/" + pattern)))").compactMap {
            $0["file"]?.string?.parts(between: "/").last
        }
    }

    /// Each row of a query as an object.
    func objects(_ query: String) throws(LeibrixError) -> [JSON] {
        try connection().rows("SELECT to_json(q)::VARCHAR FROM (\(query)) q").map { (row) throws(LeibrixError) in
            try JSON.parse(row[0].shownText)
        }
    }

    func connection() throws(LeibrixError) -> Connection {
        if let engine { return engine.connection }
        let settings = ["allow_persistent_secrets": "false", "enable_external_file_cache": "false"]
        // One thread: rows come in their file's order.
        let connection = try Database(
            DatabaseConfiguration(threads: 1, memoryLimit: memory.bytes, settings: settings)
        ).connect()
        try connection.execute("SET TimeZone = 'UTC'; SET temp_directory = ''")
        for name in s3 == nil ? ["avro"] : ["avro", "httpfs"] {
            try connection.loadExtension("\(extensions)/\(name).duckdb_extension")
        }
        // The uploader sizes its buffers by the largest file that it has to allow for.
        if let s3 { try connection.execute(s3.createSecretSQL + "; SET s3_uploader_max_filesize = '50GB'") }
        engine = (connection, try RelationCatalog(attachingTo: connection, name: "stream"))
        return connection
    }

    /// Calls `body` with the name of a relation that has the rows.
    func withRelation<T>(_ rows: [[Value]], _ columns: [DataType.Field], _ body: (String) throws(LeibrixError) -> T)
        throws(LeibrixError) -> T
    {
        _ = try connection()
        let columns = columns.map { RelationColumn($0.name, $0.type.base) }
        try engine?.relations.publish([
            .virtual(schema: "public", name: "rows", columns: columns, rows: { () throws(LeibrixError) in rows })
        ])
        defer { _ = try? engine?.relations.publish([.drop(schema: "public", name: "rows")]) }
        return try body("stream.public.rows")
    }

    func close() { engine = nil }
}
