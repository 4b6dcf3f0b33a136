/// The command line of `leibrix bench`. The server's executable prints it as help, and leibrix-bench parses it.
package enum BenchOptions {
    package static let executableName = "leibrix-bench"
    package static let dashboardPages = ["wide", "customer", "narrow"]

    package static let flags = [
        Arguments.Flag(
            "scale", placeholder: "N", "Size of the data: 1 is TPC-H at scale 1, or 20M events (default 1)."),
        Arguments.Flag(
            "threads", placeholder: "N", "Threads that execute statements, here and in the peer (default: processors)."),
        Arguments.Flag("rounds", placeholder: "N", "Runs of each measure, or tens of page loads (default 3)."),
        Arguments.Flag("page", placeholder: "NAME", "One page of dashboard: wide, customer or narrow (default: all)."),
        Arguments.Flag("brief", "The narrow page without its runs at other sizes, and without TPC-H's first runs."),
        Arguments.Flag(
            "tenants", placeholder: "N", "With it, tenants measures what so many tenants cost, idle and under load."),
        Arguments.Flag(
            "active", placeholder: "N", "With --tenants: they are suspended, and a changing N of them are active."),
        Arguments.Flag(
            "skew", placeholder: "S", "With --tenants: the exponent of their popularity, by Zipf's law (default 0)."),
        Arguments.Flag(
            "cache", placeholder: "DIR", "Where generated data is kept between runs (default .build/bench)."),
        Arguments.Flag("results", placeholder: "DIR", "Where the figures are kept as JSON (default bench-results)."),
    ]

    /// In the order in which `all` runs them.
    package static let benchmarks: [(name: String, summary: String)] = [
        ("residency", "a dataset with memory for a third of it, and fallback"),
        ("dashboard", "a wide, a customer and a narrow page with new filters, beside DuckDB and ClickHouse"),
        ("fresh", "the wide page over a changing mirror, and its lag, beside PostgreSQL and DuckDB"),
        ("scale", "processor time of three workers beside one server's; a follower's lag"),
        ("load", "Parquet to READY, beside DuckDB's CREATE TABLE AS"),
        ("engine", "loading and the 22 queries in-process, without a server, beside DuckDB in memory"),
        ("tpch", "the 22 queries over the wire, beside DuckDB in memory"),
        ("tpchtables", "the same on tables: loaded, changed, beside a writer; reads by key beside it"),
        ("latency", "tiny statements, beside DuckDB in-process and PostgreSQL"),
        ("pgbench", "pgbench's scripts, single durable rows and COPY, beside PostgreSQL"),
        ("ycsb", "YCSB's workloads A to F over the wire, beside PostgreSQL"),
        ("tpcc", "TPC-C over the wire, consistency checked afterwards, beside PostgreSQL"),
        ("ch", "CH-benCHmark: TPC-C with its 22 questions beside it, beside PostgreSQL"),
        ("fetch", "six million rows as text and binary, beside PostgreSQL"),
        ("connections", "64 busy connections and 2,000 idle ones"),
        ("isolation", "a tenant's own process, beside one in the server's"),
        ("tenants", "a dashboard beside saturating tenants, beside PostgreSQL; the cost of many tenants"),
        ("memory", "resident memory, beside DuckDB in memory; after refreshes"),
        ("index", "the learned index, beside absl::btree_map and a model over a sorted array"),
        ("keys", "the learned index at 100 million keys, beside SQLite"),
        ("wal", "durable commits alone and in groups, and reads by key, in-process, beside SQLite"),
        ("tables", "rows into a table, kill -9, and the restart beside the load"),
        ("streams", "streams through SQL: push to callback, windows beside DuckDB, checkpoints"),
        ("connectors", "Kafka beside kcat, and mirrors beside PostgreSQL's subscriber"),
        ("nexmark", "Nexmark's queries through SQL, beside Flink"),
        ("restart", "warm restart: exec to the first right answer"),
    ]
}
