internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Glibc
internal import IcebergWriter
internal import LakeFormats
internal import ObjectStore
internal import Platform

/// A table's files, on a local disk or in S3, and a small DuckDB of the connector's own for Parquet and Avro.
final class LakeStorage: LakeFiles {
    static let memoryBytes = (64 << 20)...(256 << 20)

    private let memory: ConnectorMemory.Reservation
    private let ownSettings: [String: String]
    private var role: RoleCredentials?
    private var roleKeys: [String: String] = [:]
    private var vended: (credentials: VendedCredentials, location: String)?
    /// With the role's and vended ones.
    private var settings: [String: String]
    private var s3: S3Client?
    private var hasTestedConditions = false
    private let extensions: String
    private let scratch: String
    private let readsAvro: Bool
    private let checkPlace: PlaceCheck?
    private var engine: (database: Database, connection: Connection, relations: RelationCatalog)?

    /// `s3` has the options of `S3Client` that the user gave.
    init(
        s3 settings: [String: String], role: RoleCredentials?, folders: LakeConnector.Folders, readsAvro: Bool,
        checkPlace: PlaceCheck?, memory: ConnectorMemory.Reservation
    )
        throws(LeibrixError)
    {
        (extensions, scratch) = (folders.extensions, folders.scratch)
        (self.readsAvro, self.checkPlace, self.memory) = (readsAvro, checkPlace, memory)
        (ownSettings, self.settings, self.role) = (settings, settings, role)
        s3 = role == nil ? try Self.client(settings) : nil
    }

    private static func client(_ settings: [String: String]) throws(LeibrixError) -> S3Client? {
        var options = try OptionReader(
            settings.map { SpecOption($0, .string($1)) }, subject: "lake connector", code: .streamConfiguration)
        return try S3Client(&options)
    }

    /// Signs further requests with what a REST catalog vends for the table's folder.
    func use(_ vended: VendedCredentials, at location: String) throws(LeibrixError) {
        self.vended = (vended, location)
        try applySettings()
    }

    /// The user's settings, with the role's current keys.
    @discardableResult
    func renewedSettings() throws(LeibrixError) -> [String: String] {
        if let keys = try role?.renewed() {
            roleKeys = keys
            try applySettings()
        }
        return ownSettings.merging(roleKeys) { own, _ in own }
    }

    private func applySettings() throws(LeibrixError) {
        var new = ownSettings.merging(roleKeys) { own, _ in own }
        // The server's own keys go only to a host that the options name.
        let fixed = Set(ownSettings.keys).union(role == nil ? [] : ["endpoint"])
        if let vended { new = vended.credentials.settings(at: vended.location, over: new, fixed: fixed) }
        if let endpoint = new["endpoint"], ownSettings["endpoint"] == nil {
            try checkPlace?(Place.isURL(endpoint) ? Place(endpoint) : .server(endpoint))
        }
        guard new != settings else { return }
        s3 = try Self.client(new)
        // A statement on the usual connection would end the scan that it is streaming.
        if let engine { try configureS3(try engine.database.connect()) }
        settings = new
    }

    private func configureS3(_ connection: Connection) throws(LeibrixError) {
        guard let s3 else { return }
        try connection.loadExtension("\(extensions)/httpfs.duckdb_extension")
        try connection.execute(s3.createSecretSQL)
    }

    /// An absolute path or an s3:// address that the tenant may use. Metadata can name anything, so every path comes
    /// through here. DuckDB would take *, ? and [ for a pattern, or for parameters of the request.
    func resolve(_ location: String) throws(LeibrixError) -> String {
        var path = ""
        switch Place(location) {
        case .file(let local) where local.hasPrefix("/"): path = local
        case .bucket(let address) where address.hasPrefix("s3") && (s3 != nil || role != nil):
            path = "s3" + address.drop { $0 != ":" }
        default: break
        }
        guard path.count > 1, !path.utf8.contains(where: "*?[\0".utf8.contains),
            !path.parts(between: "/").contains("..")
        else {
            throw LeibrixError(
                .streamConnector, "\"\(location)\" is not a usable location",
                hint: "Give an absolute path, or s3://bucket/path with keys or credential_chain = true; no wildcards.")
        }
        try checkPlace?(Place(path))
        return path.hasSuffix("/") ? String(path.dropLast()) : path
    }

    private func client(for path: String) throws(LeibrixError) -> S3Client? {
        guard path.hasPrefix("s3:") else { return nil }
        try renewedSettings()
        return s3
    }

    /// nil where the file does not exist.
    func read(_ location: String) throws(LeibrixError) -> [UInt8]? {
        let path = try resolve(location)
        if let s3 = try client(for: path) { return try s3.request("GET", path, expected: [404]) }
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
        if let s3 = try client(for: path) {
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

    /// Creates the file that makes a version, as only one writer may. Returns false where another was faster.
    func commit(_ location: String, _ bytes: [UInt8], toTable table: String) throws(LeibrixError) -> Bool {
        if !hasTestedConditions, try client(for: resolve(table)) != nil {
            let probe = "\(table)/.leibrix-probe-\(Value.hexadecimal(Random.bytes(8)))"
            try write(probe, [1])
            defer { try? remove(probe) }
            guard try !write(probe, [2]) else {
                throw LeibrixError(
                    .streamConnector,
                    "the store of \(table) ignores If-None-Match, so a commit could overwrite another",
                    hint: "Use a store with conditional writes, or write Iceberg through a REST catalog.")
            }
            hasTestedConditions = true
        }
        return try write(location, bytes)
    }

    /// A file that is gone already is no error.
    func remove(_ location: String) throws(LeibrixError) {
        let path = try resolve(location)
        if let s3 = try client(for: path) {
            _ = try s3.request("DELETE", path, expected: [204, 404])
        } else if Files.exists(path) {
            try Files.remove(path)
        }
    }

    /// Writes a query's rows as a Parquet file that readers see whole or not at all.
    func writeParquet(_ query: String, to location: String) throws(LeibrixError) {
        let path = try resolve(location)
        func copy(to target: String) throws(LeibrixError) {
            try connection().execute("COPY (\(query)) TO \(sqlString(target)) (FORMAT parquet)")
        }
        guard try client(for: path) == nil else {
            return try withScratchFolder { (folder) throws(LeibrixError) in
                try copy(to: folder + "/rows.parquet")
                try write(path, try Files.read(folder + "/rows.parquet"), replacing: true)
            }
        }
        let target = Self.temporaryPath(beside: path)
        try copy(to: target)
        try File(target, .write).sync()
        try Files.move(target, to: path)
        try Files.syncDirectory(of: path)
    }

    /// Makes durable, in the table's folder `data`, the files that `body` writes for a table at a local path.
    func writeDataFiles(of table: String, _ body: (_ table: String) throws(LeibrixError) -> [DataFile])
        throws(LeibrixError) -> [DataFile]
    {
        let path = try resolve(table)
        guard try client(for: path) != nil else {
            try createFolder(path + "/data")
            let files = try body(path)
            for file in files {
                try File(file.path, .write).sync()
                try Files.syncDirectory(of: file.path)
            }
            return files
        }
        return try withScratchFolder { (folder) throws(LeibrixError) in
            var files = try body(folder)
            for index in files.indices {
                let local = files[index].path
                files[index].path = "\(path)/data/\(local.fileName)"
                try write(files[index].path, try Files.read(local), replacing: true)
            }
            return files
        }
    }

    /// DuckDB's own uploads have no checksum, which a bucket with Object Lock requires. So it writes to the disk.
    private func withScratchFolder<T>(_ body: (String) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let folder = "\(scratch)/upload-\(Value.hexadecimal(Random.bytes(8)))"
        try Files.createDirectory(folder)
        defer { try? Files.removeTree(folder) }
        return try body(folder)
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
        guard try client(for: path) == nil else { return }
        var folder = ""
        for part in path.parts(between: "/") {
            folder += "/" + part
            if Files.exists(folder) { continue }
            try Files.createDirectory(folder)
            try Files.syncDirectory(of: folder)
        }
    }

    func names(in folder: String, containing text: String) throws(LeibrixError) -> [String] {
        let path = try resolve(folder)
        guard try client(for: path) != nil else {
            guard Files.status(path)?.isDirectory == true else { return [] }
            return try Files.list(path).filter { !$0.isDirectory && $0.name.contains(text) }.map(\.name)
        }
        return try objects("FROM glob(\(sqlString("\(path)/*\(text)*")))").compactMap {
            $0["file"]?.string?.parts(between: "/").last
        }
    }

    func scanPath(_ location: String) throws(LeibrixError) -> String { try resolve(location) }

    func missing(_ location: String) -> LeibrixError {
        LeibrixError(
            .streamSourceFailed, "the table no longer has \(location)",
            hint: "Create the source again with start = 'latest', or use a dataset.")
    }

    func connection() throws(LeibrixError) -> Connection {
        try renewedSettings()
        if let engine { return engine.connection }
        let settings = ["allow_persistent_secrets": "false", "enable_external_file_cache": "false"]
        // One thread: rows come in their file's order.
        let database = try Database(DatabaseConfiguration(threads: 1, memoryLimit: memory.bytes, settings: settings))
        let connection = try database.connect()
        try connection.execute("SET TimeZone = 'UTC'; SET temp_directory = ''")
        if readsAvro { try connection.loadExtension("\(extensions)/avro.duckdb_extension") }
        try configureS3(connection)
        engine = (database, connection, try RelationCatalog(attachingTo: connection, name: "stream"))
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
