internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats

/// A lake's files as a loader reads them: the connection's instance is confined to its tenant's places.
struct LoaderFiles: LakeFiles {
    private let tenant: String
    private let lakes: LakeContext
    private let own: Connection

    init(_ catalog: CatalogSpec, _ lakes: LakeContext, _ connection: Connection) {
        (tenant, self.lakes, own) = (catalog.tenant, lakes, connection)
    }

    /// Throws where the file does not exist: a loader reads only those that it has listed.
    func read(_ location: String) throws(LeibrixError) -> [UInt8]? { Array(try SourceFiles.read(location, own).utf8) }

    func names(in folder: String, containing text: String) throws(LeibrixError) -> [String] {
        try SourceFiles.list(in: folder, containing: text, own).map(\.name)
    }

    func scanPath(_ location: String) -> String { SQLText.pattern(SourceAdapters.path(location)) }
    func connection() -> Connection { own }
    func missing(_ location: String) -> LeibrixError { SourceFiles.missing(SourceAdapters.path(location)) }
}
