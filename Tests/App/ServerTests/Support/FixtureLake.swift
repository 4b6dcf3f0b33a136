// The lake every wire test reads: small Parquet tables written by DuckDB, hive partitions among them, the same bytes every time.
import Columnar
import DuckDBKit
import Foundation

struct FixtureLake {
    let folder: String

    /// Table name, and the options its dataset is made with.
    static let datasets: [(name: String, options: String)] = [
        ("nums", ""), ("people", ""), ("depts", ""), ("empty", ""), ("edge", ""), ("types", ""), ("nested", ""), ("events", ""),
        ("orders", " WITH (time_column = 'day', granularity = 'month')"),
    ]

    init(folder: String) throws {
        self.folder = folder
        let database = try Database(DatabaseConfiguration(threads: 1))
        let connection = try database.connect()
        let script = try String(contentsOfFile: ClientTests.folder + "/support/fixture_lake.sql", encoding: .utf8)
        for statement in script.components(separatedBy: ";\n") where !statement.isEmpty {
            try connection.execute(statement.replacingOccurrences(of: "{folder}", with: folder))
        }
    }

    /// What DuckDB itself reads from those files, by the same names.
    func attach(to connection: Connection) throws {
        for (name, _) in FixtureLake.datasets {
            let source = name == "orders" ? "read_parquet('\(folder)/orders/*/*/*.parquet', hive_partitioning = true)" : "read_parquet('\(folder)/\(name).parquet')"
            try connection.execute("CREATE OR REPLACE VIEW \(name) AS SELECT * FROM \(source)")
        }
    }
}
