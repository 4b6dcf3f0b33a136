// Servers of Arrow Flight SQL: StarRocks, Doris, Dremio and others. Rows come as columns, through an ADBC driver.
//
// The protocol knows no snapshot that lasts, and nothing that tells of changes. So a table is read once, into a temporary table, and counted
// and loaded from there; it is read anew at intervals.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

struct FlightAdapter: SourceAdapter {
    let catalog: CatalogSpec
    /// The folder of the driver.
    let extensionDirectory: String

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { false }

    func setup(table: [String]) -> [String] { [] }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        let found = try read(
            "SELECT table_schema, table_name FROM information_schema.tables WHERE lower(table_schema) <> 'information_schema' ORDER BY 1, 2", connection)
        return try connection.rows("SELECT * FROM \(found)").compactMap { row in
            row[0].text.flatMap { schema in row[1].text.map { [schema, $0] } }
        }
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        return .uncertain(location: table.map(Self.name).joined(separator: "."))
    }

    /// Many such servers quote names with other marks than the standard's: most names need none.
    private static func name(_ name: String) -> String {
        let isPlain =
            name.utf8.allSatisfy { $0 == 95 || $0 >= 97 && $0 <= 122 || $0 >= 65 && $0 <= 90 || $0 >= 48 && $0 <= 57 } && name.utf8.first.map { $0 > 57 } == true
        return isPlain ? name : sqlIdentifier(name)
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let relation: String
        do throws(LeibrixError) {
            relation = try read("SELECT * FROM \(poll.location) WHERE 1 = 0", connection)
        } catch {
            let known = try tables(connection)
            throw known.contains { $0.suffix(table.count).elementsEqual(table) } ? error : SourceAdapters.noTable(table, catalog, known)
        }
        return SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: relation, columns: try SourceAdapters.columns(of: relation, connection), sharedMark: poll.mark)
    }

    func fetched(_ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        var table = table
        table.relation = try read("SELECT * FROM \(poll.location)", connection)
        return table
    }

    /// Runs a query at the server. Returns the temporary table that has its rows, for as long as the connection lasts.
    func read(_ query: String, _ connection: Connection) throws(LeibrixError) -> String {
        let table = "__lbx_flight_\(String(Random.integer(UInt64.self), radix: 16))"
        var options = [(name: "uri", value: catalog["uri"] ?? "")]
        if let user = catalog["user"] { options += [("username", user), ("password", catalog["password"] ?? "")] }
        if let token = catalog["token"] { options.append(("adbc.flight.sql.authorization_header", "Bearer \(token)")) }
        do throws(LeibrixError) {
            try connection.fetch(query, into: table, driver: try driver(), options: options)
        } catch  where error.code == .sourceUnavailable {
            throw SourceAdapters.unavailable(catalog, error.message)
        }
        return "temp.main.\(table)"
    }

    private func driver() throws(LeibrixError) -> String {
        let path = extensionDirectory + "/libadbc_driver_flightsql.so"
        guard Files.exists(path) else {
            throw LeibrixError(
                .notSupported, "the driver for Arrow Flight SQL is not installed (\(path))",
                hint: "Packages of Leibrix bring it, and so does scripts/setup in a checkout; `--extensions` names another directory.")
        }
        return path
    }
}
