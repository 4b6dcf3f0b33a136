internal import Base
internal import Catalog
internal import Collations
internal import ControlStore
internal import DropIn
internal import LeibrixServer
internal import Platform
internal import PostgresConnector
internal import Session

/// Gives a drop-in server the collations of its source. Each is first tried on a sample, once in each start.
actor CollationImport {
    /// What differs from the source, as of the last update.
    private(set) var warnings: [String] = []
    private let server: DropInServer
    private let run: RightsFollower.Run
    private var verdicts: [SourceCollations.Collation: SourceCollations.Verdict] = [:]

    init(_ server: DropInServer, run: @escaping RightsFollower.Run) { (self.server, self.run) = (server, run) }

    /// Stores them with `alias`, or else with the database's present one.
    func update(with alias: DatabaseAlias? = nil) async throws(LeibrixError) {
        let source: SourceCollations = try await server.withSource { (source) throws(LeibrixError) in
            try SourceCollations { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
        }
        for collation in source.collations
        where verdicts[collation] == nil && collation.engineName != DatabaseCollations.byteOrder {
            verdicts[collation] = try await verdict(on: collation, of: source)
        }
        let (imported, found) = source.imported(as: server.catalog, verdicts)
        warnings = found
        let wanted: DatabaseCollations? = imported.isNeeded ? imported : nil
        try await server.pool.run { [parts = server.parts] () throws(LeibrixError) in
            let present: DatabaseAlias? = parts.home.sql.databaseAlias
            guard let stored = (alias ?? present)?.with(wanted) else { return }
            if stored != present { try parts.principals.setDatabaseAlias(of: DropInServer.tenant, stored) }
            try parts.home.sql.dropIn.use(wanted)
        }
    }

    private func verdict(on collation: SourceCollations.Collation, of all: SourceCollations) async throws(LeibrixError)
        -> SourceCollations.Verdict
    {
        let theirs: [[String]]?
        do throws(LeibrixError) {
            theirs = try await server.withSource { (source) throws(LeibrixError) -> [[String]]? in
                try all.order(of: collation) { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
            }
        } catch {
            // The user may lack USAGE on its schema, and the source its locale.
            guard ["42501", "42704", "22023"].contains(error.sqlState) else { throw error }
            return .missing(error.message)
        }
        guard let theirs else { return .missing("the source's encoding is not UTF8.") }
        if SourceCollations.isByteOrder(theirs) { return .bytes }
        do throws(LeibrixError) {
            return try await run(SourceCollations.localQuery(collation)) == theirs ? .same : .different
        } catch {
            guard error.sqlState == "42704" else { throw error }
            return .missing("\(error.message). \(error.hint ?? "")")
        }
    }
}
