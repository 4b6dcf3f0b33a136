internal import Base
internal import Leibrix
internal import Platform

enum UpCommand: Command {
    static let name = "up"
    static let summary = "Serve the tables of a file, folder, bucket, lake or database, and keep them fresh."
    static let usage = "PATH_OR_URI [--with NAME=VALUE].. [--refresh PERIOD | --live] [--drop-in] [--once] [SETTINGS]"
    static let takesSettings = true
    static let flags = [
        Arguments.Flag("with", placeholder: "NAME=VALUE", repeats: true, "An option of the catalog: region=eu-west-1."),
        Arguments.Flag("refresh", placeholder: "PERIOD", "How often new datasets ask their source for changes. [10s]"),
        Arguments.Flag(
            "live", "Follow PostgreSQL or MySQL change by change. Creates a replication slot in PostgreSQL."),
        Arguments.Flag(
            "drop-in", "Stand in for a PostgreSQL database: its name, login, settings, views and functions."),
        Arguments.Flag("once", "End when the tables are loaded; with exit code 1 if one failed."),
        Arguments.Flag("config", placeholder: "FILE", "Configuration file (YAML). [LEIBRIX_CONFIG]"),
    ]
    static let more = """
        Sources:
          sales.csv, ./exports, s3://bucket/path, gs://, az://    Parquet, CSV, JSON, Excel, Iceberg and Delta
          https://host/api, catalog.db                            an Iceberg REST or SQLite catalog
          unity://host/catalog[/schema], glue://region[/database] Unity Catalog, AWS Glue
          shop.ducklake, ducklake:postgresql://user@host/db       a DuckLake
          postgresql://user@host/db, mysql://, starrocks://       a database

        --with TABLE.NAME=VALUE is an option for the files of one table, such as sales.date_order=dmy. Options are
        remembered; an empty value, as in --with sales.date_order=, removes one.

        Without --data, each source has a directory below ~/.local/share/leibrix. The next run serves from it at once.
        """

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        guard arguments.operands.count == 1 else {
            throw LeibrixError(.configuration, "up takes one path or URI", hint: "For example leibrix up ./exports")
        }
        guard !arguments.has("live") || arguments.has("drop-in") || arguments.value("refresh") == nil else {
            throw LeibrixError(
                .configuration, "--refresh does not go with --live", hint: "Mirrors get each change as it commits.")
        }
        let loaded = try ServerOptions.load(arguments, takesOperands: true)
        try ClusterRole.refuse(loaded)
        var configuration = loaded.configuration
        configuration.tenantProgram = OwnProgram.path
        if loaded.origins["log.level"] == nil { configuration.logLevel = .warning }
        let start = try QuickStart(
            arguments.operands[0], options: arguments.given.filter { $0.name == "with" }.map(\.value),
            refresh: arguments.value("refresh") ?? "10s", isLive: arguments.has("live"),
            isDropIn: arguments.has("drop-in"), configuration, say: { Console.write($0) })
        return try await start.run(once: arguments.has("once"))
    }
}
