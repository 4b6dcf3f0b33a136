package import Base
internal import Catalog
internal import Coordination
internal import Platform
internal import Reactor

/// The arguments of `leibrix cluster restore`.
package struct RestoreRequest: Sendable {
    /// The name by which users choose a tenant's own home.
    static let firstDatabase: String = "leibrix"

    /// An archive's URL, a backup, or a stopped server's data directory.
    package let source: String
    package var tenant: String?
    package var database: String?
    package var untilMicros: Int64?
    /// Databases that an archive cannot restore are left out.
    package var isPartial: Bool = false
    /// The cluster becomes the owner of the archive.
    package var takesOver: Bool = false
    /// A file of `cluster save`, for the layouts of datasets.
    package var savedFile: String?
    /// Where the restored files are kept until the workers have them.
    package var scratch: String = "."

    package init(source: String) {
        self.source = Self.isArchive(source) ? source : Files.resolved(source) ?? Files.absolute(source)
    }

    private static func isArchive(_ source: String) -> Bool { source.hasPrefix("s3://") || source.hasPrefix("file://") }

    var isArchive: Bool { Self.isArchive(source) }
    var sourceDigest: String { Self.digest([source]) }
    var digest: String { Self.digest([source, tenant ?? "", database ?? "", untilMicros.map { String($0) } ?? ""]) }

    private static func digest(_ words: [String]) -> String {
        Hexadecimal.encode(Digest.sha256(Array(JSON(names: words).text().utf8)).prefix(8))
    }

    package func validate() throws(LeibrixError) {
        func require(_ holds: Bool, _ message: String, _ hint: String) throws(LeibrixError) {
            if !holds { throw LeibrixError(.configuration, message, hint: hint) }
        }
        try require(
            database == nil || tenant != nil, "--database needs --tenant", "The first tenant is called default.")
        try require(isArchive || !isPartial, "--partial is for a log archive", "Leave it out.")
        try require(isArchive || !takesOver, "--take-over is for a log archive", "Leave it out.")
        try require(
            tenant == nil || !takesOver && savedFile == nil, "--take-over and --saved restore a whole cluster",
            "Leave --tenant out.")
    }
}
