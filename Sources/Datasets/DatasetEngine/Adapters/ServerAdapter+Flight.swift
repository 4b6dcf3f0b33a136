// StarRocks and Doris offer Arrow Flight SQL on a second port. Tables are listed, polled, described and counted by MySQL's protocol, and their
// rows come as columns from there: with the same types either way, so that a dataset stays what it is when the port comes or goes.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

extension ServerAdapter {
    func negotiated(_ connection: Connection) -> any SourceAdapter {
        var adapter = self
        if flightDriverDirectory != nil { adapter.flightPort = catalog["flight_port"] ?? offeredPort(connection) }
        return adapter
    }

    func fetched(_ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        guard let flightDriverDirectory, let port = flightPort, Int(port) != 0 else {
            return try readOnce(table, path, connection)
        }
        // Unlike MySQL's protocol, Flight sends the password itself, so that goes without TLS only on request.
        let mode = serverOption(["sslmode", "ssl_mode", "ssl-mode"])?.lowercased() ?? "preferred"
        let mayDropTLS: Bool = mode == "preferred" && serverOption(["password", "passwd"])?.isEmpty != false
        var reasons: [String] = []
        for scheme in mode == "disabled" ? ["grpc"] : mayDropTLS ? ["grpc+tls", "grpc"] : ["grpc+tls"] {
            do throws(LeibrixError) {
                let flight = FlightAdapter(catalog: try flightCatalog(scheme, port), extensionDirectory: flightDriverDirectory)
                return try read(table, path, poll, flight, connection)
            } catch  where error.code != .cancelled {
                reasons.append("\(scheme): \(error.message)")
            }
        }
        let reason = reasons.joined(separator: "; ")
        guard catalog["flight_port"] == nil else {
            throw LeibrixError(
                .sourceUnavailable, "Arrow Flight SQL at port \(port) gives no rows: \(reason)",
                hint:
                    "With flight_port = 0 rows come by MySQL's protocol. With sslmode = 'disabled' the password is sent without TLS."
            )
        }
        // A port that is offered need not be within reach, nor the back ends that it sends readers to.
        Log.warning("source.flight", .text("catalog", catalog.name), .text("error", reason))
        return try readOnce(table, path, connection)
    }

    /// Without a transaction only one statement sees one snapshot: the load copies its answer, and counts that.
    private func readOnce(_ table: SourceTable, _ path: [String], _ connection: Connection) throws(LeibrixError)
        -> SourceTable
    {
        guard catalog.type == .starrocks else { return table }
        var table = table
        table.remote = try remoteTable(parts(path).schema, parts(path).name, table.columns, connection)
        table.rowsTotal = nil
        return table
    }

    /// nil where the server has none, or does not show its settings to this user.
    private func offeredPort(_ connection: Connection) -> String? {
        guard let rows = try? remote("ADMIN SHOW FRONTEND CONFIG LIKE 'arrow_flight%port'", connection) else { return nil }
        let row = rows.first { ["arrow_flight_port", "arrow_flight_sql_port"].contains($0.first?.text) }
        // The value is Doris's second column and StarRocks's third, and -1 while the port is off.
        return row?.compactMap(\.text).first { UInt16($0) != nil }
    }

    private func flightCatalog(_ scheme: String, _ port: String) throws(LeibrixError) -> CatalogSpec {
        guard let host = serverOption(["host"]) else { throw LeibrixError(.invalidOption, "the catalog names no host", hint: "Give host, or a uri with one.") }
        var flight = catalog
        flight.options = ["uri": "\(scheme)://\(host.contains(":") ? "[\(host)]" : host):\(port)", "user": serverOption(["user"]) ?? "root"]
        flight.secrets = ["password": serverOption(["password", "passwd"]) ?? ""]
        return flight
    }

    private func read(
        _ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ flight: FlightAdapter, _ connection: Connection
    ) throws(LeibrixError) -> SourceTable {
        let (schema, name) = parts(path)
        let query = { (cells: [String]) in "SELECT \(cells.joined(separator: ", ")) FROM \(spelled(schema)).\(spelled(name))" }
        let offered = try SourceAdapters.columns(of: flight.read(query(table.columns.map { spelled($0.name) }) + " LIMIT 0", connection), connection)
        // A DATETIME may come as an instant of the server's zone, which no cast here undoes: what is not of the same kind is asked for as its text.
        let cells = zip(table.columns, offered).map { own, other in
            Self.isSameKind(own.type, other.type) ? spelled(own.name) : "CAST(\(spelled(own.name)) AS STRING) AS \(spelled(own.name))"
        }
        let rows = try flight.read(query(cells), connection)
        var table = table
        let casts = table.columns.map { "CAST(\(sqlIdentifier($0.name)) AS \($0.type)) AS \(sqlIdentifier($0.name))" }
        table.relation = "(SELECT \(casts.joined(separator: ", ")) FROM \(rows))"
        // One statement is one snapshot. The count was another statement, and holds only if nothing was written since.
        table.looseIsolation = nil
        if try self.poll(path, pinned: nil, connection).mark != poll.mark { table.rowsTotal = nil }
        return table
    }

    private static func isSameKind(_ own: DataType, _ other: DataType) -> Bool {
        if case .decimal(_, let scale) = own, case .decimal(_, scale) = other { return true }
        let kinds: [[DataType]] = [[.boolean, .tinyInt, .smallInt, .integer, .bigInt], [.timestamp, .timestampSeconds, .timestampMillis]]
        return own == other || kinds.contains { $0.contains(own) && $0.contains(other) }
    }
}
