internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats

/// A lake's files as a loader reads them: the connection's instance is confined to its tenant's places.
struct LoaderFiles: LakeFiles {
    private let tenant: String
    let lakes: LakeContext
    private let own: Connection
    /// By a file's location: a local copy, which DuckDB reads in its place.
    var copies: [String: String] = [:]

    init(_ catalog: CatalogSpec, _ lakes: LakeContext, _ connection: Connection) {
        (tenant, self.lakes, own) = (catalog.tenant, lakes, connection)
    }

    /// nil where only DuckDB reaches the place.
    func bucket(at path: String) -> BucketClient? { lakes.bucket(at: path, tenant: tenant) }

    /// Throws where the file does not exist: a loader reads only those that it has listed.
    func read(_ location: String) throws(LeibrixError) -> [UInt8]? {
        guard !location.hasSuffix(".gz"), !location.hasSuffix(".gz.metadata.json"), let bucket = bucket(at: location)
        else { return Array(try SourceFiles.read(location, own).utf8) }
        guard let bytes = try bucket.read(location) else { throw missing(location) }
        return bytes
    }

    /// Returns the file at a path, or nil if there is none. A caller that `lists` anyway saves the HEAD, which S3
    /// may answer with 403 for a missing key.
    func file(_ path: String, lists: Bool = false) throws(LeibrixError) -> SourceFile? {
        guard let bucket = bucket(at: path) else { return try SourceFiles.file(path, own) }
        return try lists ? bucket.listedFile(path) : bucket.file(path)
    }

    /// The files directly in a folder whose names have this beginning, and this text in them.
    func files(in folder: String, prefix: String = "", containing text: String = "") throws(LeibrixError)
        -> [SourceFile]
    {
        guard let bucket = bucket(at: folder) else {
            return try SourceFiles.list(in: folder, prefix: prefix, containing: text, own)
        }
        return try bucket.files(in: folder, prefix: prefix).filter { text.isEmpty || $0.name.contains(text) }
    }

    func names(in folder: String, containing text: String) throws(LeibrixError) -> [String] {
        try files(in: folder, containing: text).map(\.name)
    }

    func scanPath(_ location: String) -> String { SQLText.pattern(SourceAdapters.path(copies[location] ?? location)) }
    func connection() -> Connection { own }
    func missing(_ location: String) -> LeibrixError { SourceFiles.missing(SourceAdapters.path(location)) }
}
