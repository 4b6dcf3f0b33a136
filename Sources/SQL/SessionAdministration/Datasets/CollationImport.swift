internal import Base
internal import Catalog
internal import Collations
internal import SQLSyntax
internal import SessionCore

/// The option `keep_collations` of IMPORT DATASETS and IMPORT MIRRORS.
struct CollationImport {
    static let option: String = "keep_collations"

    let context: StatementContext
    let datasets: any DatasetDefinitions
    let request: DatasetStatement.Import

    /// Before the views, which may rely on the collations. Gives a row for each one that differs here.
    func run(_ control: StatementControl) async throws(LeibrixError) -> [ImportRow] {
        var reader: OptionReader = try OptionReader(request.options.map(\.spec), subject: "import")
        guard try reader.boolean(Self.option) == true else { return [] }
        let (catalog, server): (String, SQLServer) = (request.source.parts[0].name, context.server)
        guard datasets.catalog(catalog)?.type == .postgres else {
            throw LeibrixError(
                .invalidOption, "option \"\(Self.option)\" needs a catalog of type postgres", hint: "Leave it out.")
        }
        guard server.configuration.database == SQLServerConfiguration.firstDatabase else {
            throw LeibrixError(
                .invalidOption, "option \"\(Self.option)\" is for a tenant's first database",
                hint: "Give another database a locale in CREATE DATABASE.")
        }
        if let other = server.collations.imported?.catalog, other != catalog, datasets.catalog(other) != nil {
            throw LeibrixError(
                .notSupported, "this database has the collations of catalog \"\(other)\"",
                hint: "It can have those of one source: leave \(Self.option) out.")
        }
        try await server.configuration.cluster?.requireHome()
        let source: SourceCollations = try await MirrorHandler(context).administration().querySource(
            of: catalog, check: control.check
        ) { (query) throws(LeibrixError) in try SourceCollations(catalog: catalog, query) }
        try await AdministrationHandler(context).blocking { () throws(LeibrixError) in
            try server.importCollations(source)
        }
        return (server.collations.imported?.warnings ?? []).map {
            ImportRow(source: catalog, name: "collation", status: .skipped, reason: $0)
        }
    }
}
