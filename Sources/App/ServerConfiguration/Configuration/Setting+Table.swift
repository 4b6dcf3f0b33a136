// The one table of settings: --help, check-config, the reference page and the parser all read it.
internal import Archive
internal import TokenAuth

extension Setting {
    public static let table: [Setting] = [
        Setting("data", \.dataDirectory, .path, "Directory of all stored data. Needed by serve; one server at a time."),
        Setting("pg", \.postgres, .address, "Where the PostgreSQL protocol is served. Port 0 takes a free one."),
        Setting("http", \.http, .address, "Where REST (POST /query), /status, /health, /ready and /metrics are served. Port 0 takes a free one."),
        Setting("flight", \.flight, .optionalAddress, "Where Arrow Flight is served, by serve, workers and gateways. Without it, nowhere."),
        Setting(
            "mysql", \.integrations.mysql, .optionalAddress,
            "Where the read-only MySQL protocol is served, by serve and gateways. Without it, nowhere."),
        Setting("rpc", \.rpc, .optionalAddress, "Where gRPC is served (proto/leibrix/v1), by serve and by masters. Without it, nowhere."),
        Setting("http_origins", \.httpOrigins, .origins, default: "none", "Origins of web pages that may send statements, with commas between them; * is all."),
        Setting(
            "embed_origins", \.integrations.embedOrigins, .exactOrigins, default: "none",
            "Origins of web pages that may embed a saved Explore page, with commas between them."),
        Setting("ready_file", \.readyFile, .path, "File written, with the addresses as JSON, once every listener listens."),
        Setting("tls.cert", \.tlsCertificate, .path, "Certificate chain (PEM) for the listeners. Needs tls.key."),
        Setting("tls.key", \.tlsKey, .path, "Private key (PEM) of tls.cert."),
        Setting("tls.allow_plaintext", \.allowPlaintext, .boolean, "Listen beyond loopback without TLS."),
        Setting(
            "jwt.issuer", \.integrations.tokens.issuer, .text("URL"),
            "Issuer (iss) whose JSON Web Tokens are accepted. Without it, none are."),
        Setting(
            "jwt.audience", \.integrations.tokens.audiences, .list("NAMES"),
            "Audiences (aud) of which a token must name one, with commas between them."),
        Setting(
            "jwt.jwks", \.integrations.tokens.keySet, .text("URL"), default: "by OpenID discovery",
            "URL or file of the issuer's public keys."),
        Setting("jwt.refresh", \.integrations.tokens.refreshMS, .duration, "How often the keys are read again."),
        Setting("jwt.user_claim", \.integrations.tokens.userClaim, .text("CLAIM"), "Claim that names the user."),
        Setting(
            "jwt.tenant_claim", \.integrations.tokens.tenantClaim, .text("CLAIM"),
            "Claim that must name the user's tenant."),
        Setting(
            "jwt.roles_claim", \.integrations.tokens.rolesClaim, .text("CLAIM"),
            "Claim that lists roles which the session gets in addition to the user's own."),
        Setting(
            "jwt.client_id", \.integrations.tokens.clientID, .text("NAME"),
            "OpenID Connect client for single sign-on in the web console."),
        Setting(
            "jwt.client_secret_file", \.integrations.tokens.clientSecretFile, .path,
            "File with that client's secret, if it has one."),
        Setting(
            "embed.secret_file", \.integrations.pageTokens.secretFile, .path,
            "File with the secret (HS256) that your site signs page tokens with, or two on a line each."),
        Setting(
            "embed.jwks", \.integrations.pageTokens.keySet, .text("URL"),
            "URL or file of the site's public keys, if it signs page tokens with a key. Needs embed.issuer."),
        Setting(
            "embed.issuer", \.integrations.pageTokens.issuer, .text("NAME"), "Issuer (iss) that page tokens must name."),
        Setting(
            "embed.tenant", \.integrations.pageTokens.tenant, .text("NAME"),
            "Tenant whose published pages the site's tokens open."),
        Setting(
            "otel.endpoint", \.integrations.traceEndpoint, .url,
            "OTLP/HTTP receiver of traces. Without it, nothing is traced."),
        Setting(
            "otel.sample_ratio", \.integrations.traceSampleRatio, .ratio,
            "Share of statements traced among those that come without a traceparent."),
        Setting(
            "checkpoint.url", \.integrations.checkpoints.url, .text("URL"),
            "s3://bucket/folder that checkpoints are copied to. An empty data directory is restored from it."),
        Setting(
            "checkpoint.endpoint", \.integrations.checkpoints.endpoint, .url, default: "Amazon S3",
            "Address of that object store."),
        Setting(
            "checkpoint.region", \.integrations.checkpoints.region, .text("NAME"), default: "us-east-1",
            "Region of that bucket."),
        Setting(
            "checkpoint.credentials_file", \.integrations.checkpoints.credentialsFile, .path,
            "File with KEY:SECRET or KEY:SECRET:SESSION_TOKEN for that bucket."),
        Setting(
            "checkpoint.interval", \.integrations.checkpoints.intervalMS, .duration, "Pause between two uploads."),
        Setting(
            "archive.url", \.integrations.archive.url, .text("URL"),
            "s3://bucket/folder or file:///folder that every commit is uploaded to, by serve and workers."),
        Setting(
            "archive.endpoint", \.integrations.archive.endpoint, .url, default: "Amazon S3",
            "Address of the archive's object store."),
        Setting(
            "archive.region", \.integrations.archive.region, .text("NAME"), default: "us-east-1",
            "Region of the archive's bucket."),
        Setting(
            "archive.credentials_file", \.integrations.archive.credentialsFile, .path,
            "File with KEY:SECRET or KEY:SECRET:SESSION_TOKEN for the archive's bucket."),
        Setting(
            "archive.credential_chain", \.integrations.archive.usesCredentialChain, .boolean,
            "Sign the archive's requests with the server's own AWS identity, such as its role."),
        Setting(
            "archive.interval", \.integrations.archive.options.intervalMS, .duration,
            "Pause between two uploads. A follower looks four times as often."),
        Setting("archive.retain", \.integrations.archive.options.retainMS, .duration, "How far back a restore can go."),
        Setting(
            "archive.backlog", \.integrations.archive.options.backlogBytes, .bytes,
            "What each database keeps on disk while the archive is away. Beyond it the archive gets a gap."),
        Setting(
            "archive.max_lag", \.integrations.archive.lagMaxMS, .duration,
            "A follower that is further behind is not ready."),
        Setting(
            "archive.outage_wait", \.integrations.archive.outageWaitMS, .duration,
            "How long a restore or a promotion waits for an object store that is failing or silent."),
        Setting(
            "follow", \.integrations.archive.follow, .text("URL"), "Archive that serve follows as a read-only replica."),
        Setting("threads", \.threads, .count(1...1_024), default: "processors", "Threads that execute statements."),
        Setting("stream_cores", \.streamCores, .count(1...64), "Processors that keyed streams are spread over; with 1 they run where rows are pushed."),
        Setting(
            "stream_jit", \.features.usesStreamJIT, .boolean,
            "Whether filters and projections of streams are compiled to machine code."),
        Setting(
            "stream_time_slice", \.features.streamTimeSliceMS, .duration,
            "How long a stream may work on one push before it yields to the others; 0 for no limit."),
        Setting("reactors", \.reactors, .count(1...256), default: "half the processors, two at least", "Event loops that serve connections."),
        Setting("memory", \.memory, .bytes, default: "40 % of memory", "Working memory of all statements together."),
        Setting("dataset_memory", \.datasetMemory, .bytes, default: "50 % of memory", "Memory that epochs of datasets may fill."),
        Setting("table_memory", \.tableMemory, .bytes, default: "40 % of memory", "Memory that a tenant's tables may hold beside their files."),
        Setting(
            "result_cache", \.features.resultCache, .bytes,
            "Cached results of each tenant. They count against its memory, and take an eighth of that at most."),
        Setting(
            "auto_rollups", \.features.autoRollups, .boolean,
            "Whether rollups are chosen from the queries that are seen."),
        Setting(
            "stored_subqueries", \.features.storesSubqueries, .boolean,
            "Whether costly subqueries that statements repeat are stored in spare memory."),
        Setting(
            "rerun_cpu", \.features.rerunCPUPercent, .count(0...100),
            "Percent of statements' CPU time for checking answers and measuring plain plans. 0 turns both off."
        ),
        Setting(
            "plan_by_cost", \.features.choosesPlansByCost, .boolean,
            "Whether a query runs without acceleration where that was measured as cheaper, and leaves costly builds to the background."
        ),
        Setting(
            "max_connections", \.maxConnections, .count(1...100_000), "PostgreSQL and MySQL connections at a time."),
        Setting(
            "max_queued_statements", \.features.queuedStatementsMax, .count(0...100_000),
            "Statements of a database that may wait for a thread. Further ones are refused."),
        Setting(
            "max_executors", \.features.executorsMax, .count(1...100_000),
            "Running queries, open cursors and REPEATABLE READ or SERIALIZABLE blocks of a database at a time."),
        Setting(
            "memory_wait", \.features.memoryWaitMS, .duration,
            "How long a read waits for memory that other statements hold, before it runs once more. 0 fails it at once."
        ),
        Setting(
            "isolation", \.isolation, .isolation, "Whether each tenant but the first has a process of its own: process or none. CREATE TENANT may say otherwise for one."),
        Setting(
            "auto_suspend", \.features.autoSuspendMS, .suspension,
            "The auto_suspend of new tenants: after this time without a connection a tenant's process ends. 0 is off."),
        Setting(
            "background_cpu", \.features.backgroundCPUPercent, .count(1...100),
            "Percent of the machine that all tenants' background work gets at least while other tenants' statements run."
        ),
        Setting(
            "cgroups", \.features.usesCgroups, .boolean,
            "Whether tenants' processes get cgroups below the server's own, where that is writable."),
        Setting(
            "dataset_dialect", \.features.datasetDialect, .dialect, default: "duckdb",
            "SQL dialect of new datasets, unless they, their catalog or their tenant name one: postgres or duckdb."),
        Setting(
            "audit_log", \.features.keepsAuditLog, .boolean,
            "Whether logins, DDL and denials are kept for leibrix.audit."),
        Setting("usage_days", \.features.usageDays, .count(1...10_000), "Days for which leibrix.usage is kept."),
        Setting("drain_timeout", \.drainTimeoutMS, .duration, "How long SIGTERM lets running statements finish."),
        Setting(
            "extensions", \.extensions, .path, default: "beside the folder of libduckdb.so",
            "Directory of DuckDB extensions for sources (iceberg, delta, postgres ..)."),
        Setting(
            "jdbc.drivers", \.integrations.jdbc.driverDirectory, .path,
            "Directory of the driver jars for catalogs of type jdbc. Without it, there are no such catalogs."),
        Setting("jdbc.java", \.integrations.jdbc.java, .text("PATH"), "The Java that runs them, version 11 or later."),
        Setting("jdbc.memory", \.integrations.jdbc.heapBytes, .bytes, "Heap of each such Java process."),
        Setting("log.level", \.logLevel, .logLevel, "Least severe event written: debug, info, warning, error."),
        Setting(
            "cluster.store", \.cluster.store, .list("ADDRESSES"), default: "",
            "Where the cluster's etcd listens for clients: HOST:PORT of each member, with commas between them."),
        Setting("cluster.ca", \.cluster.authority, .path, "Certificates (PEM) of who signs for the cluster's processes: they speak TLS among each other, and with etcd."),
        Setting("cluster.cert", \.cluster.certificate, .path, "Certificate (PEM) that this process shows the others, for servers and clients, with its address."),
        Setting("cluster.key", \.cluster.key, .path, "Private key (PEM) of cluster.cert."),
        Setting(
            "cluster.admin_password_file", \.cluster.adminPasswordFile, .path,
            "File with the password that masters give admin when they create the cluster."),
        Setting("cluster.name", \.cluster.name, .text("NAME"), "This master's or worker's own name, which it keeps."),
        Setting(
            "cluster.zone", \.cluster.zone, .text("NAME"),
            "This worker's zone, rack or machine. Standbys and replicas go to different ones where they can."),
        Setting("cluster.advertise", \.cluster.advertise, .text("HOST:PORT"), default: "pg", "Where gateways reach this worker, if not where it listens."),
        Setting(
            "cluster.link", \.cluster.link, .optionalAddress, default: "a free port on the host of pg",
            "Where this worker listens for other workers and for gateways' HTTP requests."),
        Setting("cluster.standby", \.cluster.standby, .boolean, "Whether this worker's tables and streams have a copy on another one, which commits wait for."),
        Setting(
            "cluster.require_standby", \.cluster.requiresStandby, .boolean,
            "Whether this worker refuses commits of a tenant that has no standby."),
        Setting("cluster.exchange", \.cluster.exchangeBytes, .bytes, "What one stage may move to or from shards, 2GB at most. Beyond it the source answers."),
        Setting("cluster.wait", \.cluster.waitMS, .duration, "How long a gateway lets a statement wait for a worker; a standby takes over after cluster.lease."),
        Setting("cluster.lease", \.cluster.leaseMS, .duration, "After how long without a sign of life a master or worker counts as gone."),
        Setting("cluster.replicas", \.cluster.replicas, .count(1...100), "Workers that hold a dataset which is made without replicas."),
        Setting("cluster.placement", \.cluster.placement, .text("NAME"), "How tenants are given to workers: round-robin, hash, capacity."),
        Setting("cluster.patience", \.cluster.patienceMS, .duration, "How long a worker that is gone keeps its tenants while others serve them."),
        Setting(
            "etcd.peers", \.cluster.peers, .list("MEMBERS"), default: "",
            "NAME=HOST:PORT of each master, in the order of cluster.store: each then looks after an etcd member of its own."),
        Setting("etcd.program", \.cluster.program, .text("PATH"), "The etcd that masters start."),
        Setting("etcd.quota", \.cluster.quota, .bytes, "What a member's file may grow to."),
        Setting("log.format", \.logFormat, .logFormat, "text, json, or auto: text on a terminal, JSON otherwise."),
    ]

    public static func named(_ name: String) -> Setting? { table.first { $0.name == name } }
    public static func flagged(_ flag: String) -> Setting? { table.first { $0.flag == flag } }
}
