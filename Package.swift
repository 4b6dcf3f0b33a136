// swift-tools-version: 6.2
// The package as data: one row a target, with its floor. A target depends only on lower floors, or on targets to
// its left on its own floor; Tests/Core/TidyTests holds that. Settings are applied once, in the loop below.
import Glibc
import PackageDescription

/// Folders with DuckDB's headers and library: what scripts/setup has filled, else also those of an installed leibrix. The compiler looks into all
/// of them, since SwiftPM keeps what this file said when none was there yet.
let deps: [String] = {
    let own = Context.environment["LEIBRIX_DEPS"] ?? "\(Context.packageDirectory)/.deps"
    return access("\(own)/duckdb", F_OK) == 0 ? [own] : [own, "/usr/local/lib/leibrix", "/usr/lib/leibrix"]
}()
let headers = deps.map { "-I\($0)/duckdb/include" }
/// A package that depends on this one imports CDuckDB too, and gets none of this file's flags. SwiftPM passes on only
/// those of a pkg-config file: the one that scripts/setup writes, or the one that names the default folders.
let headersPkgConfig: String =
    Context.environment["LEIBRIX_DEPS"].map { "\($0)/duckdb/duckdb.pc" }
    ?? "\(Context.packageDirectory)/Sources/Native/CDuckDBHeaders/duckdb.pc"

/// A `plugin` is C++ that extends DuckDB and defines functions of CDuckDB's headers. No Swift target imports one:
/// products link them all, so that an edit there recompiles no Swift.
enum Kind { case swift, c, system, plugin, executable }

func targetName(_ path: String) -> String { String(path.split(separator: "/")[1]) }

struct Room {
    let floor: Int
    /// Below Sources: the subsystem, then the target.
    let path: String
    var name: String { targetName(path) }
    let kind: Kind
    let uses: [String]
    let links: [String]
    /// What is compiled, where it is not every file of the folder.
    let units: [String]?
    /// Folders of .deps with headers.
    let headers: [String]

    init(_ floor: Int, _ path: String, _ kind: Kind = .swift, uses: [String] = [], links: [String] = [], units: [String]? = nil, headers: [String] = []) {
        self.floor = floor
        self.path = path
        self.kind = kind
        self.uses = uses
        self.links = links
        self.units = units
        self.headers = headers
    }
}

// A table: swift-format would give each row five lines.
// swift-format-ignore
let rooms: [Room] = [
    // Floor 0: C libraries, each imported by one Swift target.
    Room(0, "Storage/CPacking", .c),
    Room(0, "Native/CDuckDBHeaders", .system),
    Room(0, "Native/CDuckDB", .c, uses: ["CPacking", "CDuckDBHeaders"], links: ["duckdb", "pystub", "stdc++"], units: ["CDuckDB.c"]),
    Room(0, "Native/CLinux", .c),
    Room(0, "Native/CAffinity", .c),
    Room(0, "Query/CScanKernels", .c),
    Room(0, "Native/CConnectHooks", .c),
    Room(0, "Native/CHeap", .c),
    Room(0, "Native/CHeapMeter", .c, links: ["stdc++"]),
    Room(0, "Native/COpenSSL", .c, links: ["ssl", "crypto"]),
    Room(0, "Native/CCurl", .c, links: ["curl"]),
    Room(0, "Native/CEdit", .c, links: ["edit"]),
    Room(0, "Native/CYAML", .c, links: ["yaml"]),
    Room(0, "Native/CJOSE", .c, links: ["cjose", "crypto"]),
    Room(0, "Native/CSQLite", .c, links: ["sqlite3"]),
    Room(0, "Native/CXXHash", .c),
    Room(0, "Native/CKafka", .c, links: ["confluent-kafka"]),
    Room(0, "Native/CLibPQ", .c, links: ["pq"]),
    Room(0, "Native/CMariaDB", .c, links: ["mariadb", "z", "zstd"]),
    Room(0, "Native/CWslay", .c, links: ["wslay", "crypto"]),
    Room(0, "Native/CRE2", .c, links: ["re2", "stdc++"]),
    Room(0, "Native/CAsmJit", .c, links: ["asmjit", "stdc++"]),
    Room(0, "Native/CNUMA", .c),
    Room(0, "Native/CAllocations", .c),
    Room(0, "Native/CBTree", .c, links: ["stdc++"]),
    Room(0, "Native/CCompress", .c, links: ["z", "zstd"]),
    Room(0, "Native/CDecompress", .c, links: ["z", "zstd"]),
    Room(0, "Native/CWorkbook", .c, links: ["zip", "expat"]),
    Room(0, "Native/CExpat", .c, links: ["expat"]),
    Room(0, "Native/CHTTP2", .c, links: ["nghttp2"]),
    Room(0, "Native/CLeibrix", .c),
    Room(0, "Native/CRSA", .c, links: ["crypto"]),
    Room(0, "Native/CPostgresGrammar", .c, links: ["pg_query"], headers: ["postgres/include"]),
    // Floor 1: no engine yet.
    Room(1, "Core/Base"),
    Room(1, "Core/Backoff"),
    Room(1, "Core/FairShare"),
    Room(1, "Core/Platform", uses: ["CLinux", "Base"]),
    Room(1, "Core/Columnar", uses: ["Base"]),
    Room(1, "Core/Caching", uses: ["Base", "Platform", "Columnar"]),
    Room(1, "Core/ProcessLink", uses: ["Base", "Platform"]),
    Room(1, "Core/Confinement", uses: ["Base", "Platform", "ProcessLink"]),
    Room(1, "Core/RemoteCalls", uses: ["Base", "Platform"]),
    Room(1, "Core/ResourceControl", uses: ["CAffinity", "Base", "Platform"]),
    Room(1, "Core/Reactor", uses: ["CLinux", "COpenSSL", "Base", "Platform"]),
    Room(1, "Core/HTTPClient", uses: ["CCurl", "Base", "Platform", "Reactor"]),
    Room(1, "Core/Tracing", uses: ["Base", "Platform", "HTTPClient"]),
    Room(1, "SQL/SQLSyntax", uses: ["Base"]),
    Room(1, "SQL/PostgresInput", uses: ["Base", "Platform", "Columnar"]),
    Room(1, "Protocols/Doorway", uses: ["Base", "Columnar", "Reactor"]),
    // Floor 2: what the engines are made of.
    Room(2, "Plugins/DuckDBScan", .plugin),
    Room(2, "Plugins/DuckDBPostgres", .plugin, uses: ["DuckDBScan"], links: ["pcre2-8", "stemmer", "crypto"]),
    Room(2, "Plugins/AccelerationBasics", .plugin, uses: ["DuckDBScan", "DuckDBPostgres"], links: ["roaring", "crypto"]),
    Room(2, "Plugins/AccelerationRuntime", .plugin, uses: ["DuckDBScan", "DuckDBPostgres", "AccelerationBasics"]),
    Room(2, "Plugins/AccelerationPlanner", .plugin, uses: [
        "DuckDBScan", "DuckDBPostgres", "AccelerationBasics", "AccelerationRuntime",
    ]),
    Room(2, "Plugins/DuckDBSources", .plugin, uses: ["DuckDBScan", "DuckDBPostgres", "AccelerationBasics"]),
    Room(2, "Query/DuckDBKit", uses: ["CDuckDB", "Base", "Platform", "Columnar"]),
    Room(2, "Query/ScanKernels", uses: ["CPacking", "CScanKernels", "Platform"]),
    Room(2, "Tables/LearnedIndex", uses: ["CLinux", "Base", "Columnar"]),
    Room(2, "Storage/Catalog", uses: ["Base", "Columnar"]),
    Room(2, "SQL/Collations", uses: ["Base", "Columnar", "SQLSyntax", "Catalog"]),
    Room(2, "SQL/ColumnBinding", uses: ["Base", "Columnar", "SQLSyntax", "Catalog"]),
    Room(2, "Datasets/RefreshRules", uses: ["Base", "Columnar", "Catalog"]),
    Room(2, "SQL/SQLPlanning", uses: ["Base", "Columnar", "SQLSyntax", "PostgresInput", "Catalog"]),
    Room(2, "SQL/Analyzer", uses: ["CPostgresGrammar", "Base", "Platform", "Columnar", "SQLSyntax", "PostgresInput", "Catalog", "SQLPlanning"]),
    Room(2, "SQL/ExploreSQL", uses: ["Base", "SQLSyntax"]),
    Room(2, "Protocols/Visitors", uses: ["Base", "Columnar", "Doorway", "Catalog"]),
    Room(2, "SQL/Publishing", uses: ["Base", "Columnar", "Doorway", "Catalog", "ExploreSQL", "Visitors"]),
    Room(2, "Protocols/TokenAuth", uses: [
        "CJOSE", "Base", "Platform", "Reactor", "HTTPClient", "Doorway", "Catalog", "Visitors",
    ]),
    Room(2, "Cluster/EtcdClient", uses: ["Base", "Platform", "ProcessLink", "Reactor", "HTTPClient"]),
    Room(2, "Cluster/Coordination", uses: ["Base"]),
    Room(2, "Cluster/TaskProtocol", uses: ["Base"]),
    Room(2, "Storage/Audit", uses: ["Base", "Platform", "Columnar", "Catalog"]),
    Room(2, "Storage/WriteAheadLog", uses: ["CLinux", "Base", "Platform"]),
    Room(2, "Storage/AWSSigning", uses: ["CExpat", "Base", "Platform", "Columnar", "Reactor"]),
    Room(2, "Storage/Avro", uses: ["Base", "Columnar"]),
    Room(2, "Storage/ColumnStore", uses: ["CPacking", "CXXHash", "Base", "Platform", "Columnar", "DuckDBKit"]),
    Room(2, "Streams/CheckpointSegments", uses: ["CLinux", "Base", "Platform"]),
    Room(2, "Streams/RE2Kit", uses: ["CRE2"]),
    Room(2, "Streams/ExpressionJIT", uses: ["CAsmJit"]),
    // Floor 3: engines.
    Room(3, "Query/Scheduling", uses: ["Base", "Platform", "DuckDBKit"]),
    Room(3, "Query/Acceleration", uses: ["Caching", "Scheduling", "Base", "Platform", "Columnar", "DuckDBKit", "ColumnStore", "ScanKernels"]),
    Room(3, "Storage/ControlStore", uses: ["CSQLite", "Base", "Platform", "Columnar", "ProcessLink", "Catalog"]),
    Room(3, "Storage/Workspace", uses: [
        "Base", "Platform", "Catalog", "ControlStore", "ExploreSQL", "Publishing", "Visitors",
    ]),
    Room(3, "Datasets/Residency"),
    Room(3, "Datasets/TextFiles", uses: [
        "CDecompress", "CWorkbook", "Base", "Platform", "Columnar", "PostgresInput", "DuckDBKit", "Catalog",
    ]),
    Room(3, "Datasets/LakeFormats", uses: [
        "Base", "Platform", "Columnar", "HTTPClient", "AWSSigning", "DuckDBKit", "Catalog", "ControlStore",
    ]),
    Room(3, "Datasets/Metastores", uses: ["Base", "Platform", "Columnar", "HTTPClient", "LakeFormats"]),
    Room(3, "Datasets/DatasetEngine", uses: [
        "RefreshRules",
        "Backoff", "ColumnBinding",
        "Confinement", "RemoteCalls", "LakeFormats", "Metastores", "AWSSigning",
        "Base", "Platform", "Columnar", "ProcessLink", "Reactor", "HTTPClient", "DuckDBKit", "ColumnStore", "Catalog",
        "Coordination", "ControlStore", "TextFiles", "Acceleration", "Residency", "Caching",
    ]),
    Room(3, "Tables/TableEngine", uses: [
        "Base", "Platform", "Columnar", "SQLSyntax", "DuckDBKit", "LearnedIndex", "ColumnStore", "Catalog", "WriteAheadLog",
    ]),
    Room(3, "Datasets/IcebergWriter", uses: ["Avro", "Base", "Platform", "Columnar", "DuckDBKit"]),
    Room(3, "SQL/PostgresCatalog", uses: ["Base", "Platform", "Columnar", "DuckDBKit", "Catalog", "Analyzer"]),
    Room(3, "Streams/Nexmark", uses: ["Base", "Columnar", "DuckDBKit"]),
    Room(3, "Streams/StreamEngine", uses: [
        "CLinux", "CNUMA", "Base", "Platform", "Columnar", "Catalog", "SQLPlanning", "RE2Kit", "ExpressionJIT",
        "CheckpointSegments",
    ]),
    Room(3, "Streams/Connectors", uses: [
        "Backoff",
        "Base", "Platform", "Columnar", "Confinement", "PostgresInput", "Catalog", "StreamEngine",
    ]),
    Room(3, "Streams/ConnectorTestKit", uses: ["Base", "Platform", "Columnar", "DuckDBKit", "Connectors"]),
    Room(3, "Streams/JournalConnector", uses: ["Base", "Platform", "Columnar", "DuckDBKit", "Catalog", "Connectors"]),
    Room(3, "Streams/LookupCache", uses: ["Base", "Platform", "Columnar"]),
    Room(3, "Streams/Mirrors", uses: [
        "Backoff", "Base", "Platform", "Columnar", "PostgresInput", "SQLSyntax", "Catalog", "SQLPlanning", "Analyzer",
        "TableEngine", "ColumnBinding",
    ]),
    Room(3, "Streams/PostgresConnector", uses: [
        "CLibPQ", "Base", "Platform", "Columnar", "PostgresInput", "DuckDBKit", "Catalog", "Connectors", "Mirrors",
    ]),
    Room(3, "Streams/MySQLConnector", uses: [
        "CMariaDB", "Base", "Platform", "Columnar", "PostgresInput", "Catalog", "Mirrors",
    ]),
    Room(3, "Streams/KafkaConnector", uses: [
        "CKafka", "Base", "Platform", "Columnar", "HTTPClient", "PostgresInput", "DuckDBKit", "Catalog", "Avro",
        "Connectors",
    ]),
    Room(3, "Streams/ObjectStore", uses: [
        "Base", "Platform", "Columnar", "Reactor", "HTTPClient", "AWSSigning", "Catalog", "Connectors",
    ]),
    Room(3, "Streams/LakeConnector", uses: [
        "ObjectStore", "LakeFormats",
        "Base", "Platform", "Columnar", "Reactor", "HTTPClient", "DuckDBKit", "Catalog", "IcebergWriter", "Connectors",
    ]),
    Room(3, "Streams/WebSocketConnector", uses: [
        "CWslay", "Base", "Platform", "Columnar", "Reactor", "HTTPClient", "Catalog", "Connectors",
    ]),
    // Floor 4: a statement's way.
    Room(4, "Streams/StreamHost", uses: [
        "Backoff",
        "Confinement", "RemoteCalls",
        "LookupCache", "CheckpointSegments", "TaskProtocol",
        "SQLSyntax",
        "Base", "Platform", "Columnar", "DuckDBKit", "SQLPlanning", "Catalog", "WriteAheadLog", "ControlStore", "TableEngine", "StreamEngine", "Connectors",
        "ColumnBinding",
    ]),
    Room(4, "Storage/Archive", uses: [
        "Base", "Platform", "Columnar", "Reactor", "Catalog", "WriteAheadLog", "ControlStore", "TableEngine",
        "ObjectStore", "StreamHost",
    ]),
    Room(4, "Query/QueryChecks", uses: ["Backoff", "Platform", "Columnar", "Caching", "DuckDBKit"]),
    Room(4, "Query/Usage", uses: ["Base", "Platform", "Columnar", "Catalog", "ControlStore", "DuckDBKit", "QueryChecks"]),
    Room(4, "Query/QueryRouter", uses: ["Base", "Platform", "Columnar", "Caching", "Doorway", "DuckDBKit", "Acceleration", "QueryChecks"]),
    Room(4, "Query/StoredSubqueries", uses: ["Caching", "Scheduling", "Base", "Platform", "Columnar", "DuckDBKit", "ColumnStore", "Acceleration"]),
    Room(4, "Query/Recipes", uses: ["Base", "Platform", "Columnar", "Catalog", "ColumnStore", "QueryChecks"]),
    Room(4, "Query/QueryExecution", uses: [
        "Doorway", "Base", "Platform", "Columnar", "Caching", "SQLSyntax", "DuckDBKit", "Acceleration", "QueryChecks",
        "Backoff", "FairShare", "QueryRouter", "Recipes", "Scheduling", "StoredSubqueries", "Usage",
    ]),
    Room(4, "SQL/SessionBasics", uses: [
        "Backoff", "RefreshRules", "Tracing", "Usage",
        "Acceleration", "Analyzer", "Base", "Caching", "Catalog", "Columnar", "ControlStore", "DatasetEngine",
        "Doorway", "DuckDBKit", "Platform", "PostgresInput", "QueryExecution", "QueryRouter", "SQLPlanning",
        "SQLSyntax", "StreamHost", "TableEngine", "ColumnBinding",
    ]),
    Room(4, "SQL/Definitions", uses: [
        "Base", "Catalog", "Columnar", "DatasetEngine", "Mirrors", "SQLSyntax", "SessionBasics", "StreamEngine",
        "StreamHost",
    ]),
    Room(4, "SQL/SessionCore", uses: [
        "Visitors", "Collations",
        "Acceleration", "Analyzer", "Audit", "Base", "Caching", "Catalog", "Columnar", "ControlStore", "Coordination",
        "DatasetEngine", "DuckDBKit", "Platform", "PostgresCatalog", "PostgresInput", "QueryChecks", "QueryExecution",
        "Reactor", "SQLPlanning", "SQLSyntax", "SessionBasics", "StreamEngine", "StreamHost", "TableEngine", "Tracing",
        "Scheduling",
        "ColumnBinding",
    ]),
    Room(4, "SQL/SessionProcedures", uses: [
        "Collations",
        "Analyzer", "Base", "Catalog", "Columnar", "DuckDBKit", "Platform", "SQLSyntax", "SessionCore", "TableEngine",
        "ColumnBinding",
    ]),
    Room(4, "SQL/SessionChanges", uses: [
        "Collations",
        "Analyzer", "Base", "Catalog", "Columnar", "ControlStore", "DuckDBKit", "Platform", "PostgresInput",
        "SQLPlanning", "SQLSyntax", "SessionCore", "SessionProcedures", "StreamHost", "TableEngine",
    ]),
    Room(4, "SQL/SessionDefinitions", uses: [
        "Collations",
        "Analyzer", "Base", "Catalog", "Columnar", "ControlStore", "Doorway", "DuckDBKit", "Platform", "SQLSyntax",
        "SessionChanges", "SessionCore", "StreamHost", "TableEngine",
        "ColumnBinding",
    ]),
    Room(4, "SQL/SessionAdministration", uses: [
        "RefreshRules",
        "Collations",
        "Acceleration", "Analyzer", "Base", "Catalog", "Columnar", "ControlStore", "DatasetEngine", "DuckDBKit",
        "Platform", "QueryExecution", "Reactor", "SQLSyntax", "SessionChanges", "SessionCore", "SessionDefinitions",
        "StreamEngine", "StreamHost", "TableEngine",
        "ColumnBinding", "ExploreSQL", "Workspace",
    ]),
    Room(4, "SQL/SessionInspection", uses: [
        "ColumnBinding", "ControlStore", "Definitions", "Mirrors", "Reactor", "SessionDefinitions", "Workspace",
        "Analyzer", "Base", "Catalog", "Columnar", "DuckDBKit", "Platform", "SQLPlanning", "SQLSyntax",
        "SessionAdministration", "SessionChanges", "SessionCore", "StreamEngine", "StreamHost", "TableEngine",
    ]),
    Room(4, "SQL/Session", uses: [
        "Visitors",
        "Analyzer", "Audit", "Base", "Catalog", "Columnar", "ControlStore", "Coordination", "Doorway", "DuckDBKit",
        "Platform", "QueryChecks", "QueryExecution", "SQLSyntax", "SessionAdministration", "SessionChanges", "SessionCore",
        "SessionDefinitions", "SessionInspection", "SessionProcedures", "StoredSubqueries", "StreamHost", "TableEngine",
        "Caching",
        "ColumnBinding",
    ]),
    Room(4, "Cluster/ClusterStore", uses: ["Backoff", "Base", "Platform", "Reactor", "Catalog", "EtcdClient", "Coordination", "ControlStore"]),
    Room(4, "Cluster/Shards", uses: [
        "Acceleration", "Base", "Platform", "Columnar", "ProcessLink", "Reactor", "DuckDBKit", "Catalog",
        "Coordination", "DatasetEngine", "ClusterStore", "QueryExecution", "Caching", "Scheduling", "StoredSubqueries",
    ]),
    Room(4, "Cluster/Replicas", uses: [
        "Base", "Platform", "Reactor", "DuckDBKit", "Catalog", "ControlStore", "Coordination", "Acceleration",
        "DatasetEngine", "TableEngine", "StreamHost", "Session", "ClusterStore", "QueryChecks", "QueryExecution",
        "Recipes", "SQLSyntax",
    ]),
    // Floor 5: doors.
    Room(5, "Protocols/ValueFormats", uses: [
        "Base", "Platform", "Columnar", "Reactor", "PostgresInput", "Doorway", "Catalog",
    ]),
    Room(5, "Protocols/PostgresDoor", uses: [
        "Base", "Platform", "Columnar", "Reactor", "PostgresInput", "Doorway", "Catalog", "SQLSyntax", "ValueFormats",
    ]),
    Room(5, "Protocols/MCP", uses: ["Base", "Columnar", "Reactor", "SQLSyntax", "Doorway", "ExploreSQL", "ValueFormats"]),
    Room(5, "Protocols/HTTPDoor", uses: [
        "MCP", "Coordination",
        "RefreshRules",
        "TokenAuth", "Tracing", "Workspace", "ExploreSQL", "Publishing", "Visitors", "Catalog",
        "CCompress", "Base", "Platform", "Columnar", "Reactor", "SQLSyntax", "PostgresInput", "Doorway", "DuckDBKit", "Connectors", "ValueFormats",
    ]),
    Room(5, "Protocols/PostgresClient", uses: ["Base", "Platform", "Reactor"]),
    Room(5, "Protocols/RPCDoor", uses: ["CHTTP2", "Base", "Platform", "Reactor"]),
    Room(5, "Protocols/SessionLink", uses: [
        "Base", "Platform", "Columnar", "Reactor", "Doorway", "Catalog", "ValueFormats", "PostgresDoor",
    ]),
    Room(5, "Protocols/FlightDoor", uses: [
        "Base", "Platform", "Columnar", "Reactor", "SQLSyntax", "Doorway", "Catalog", "ValueFormats", "RPCDoor",
        "SessionLink",
    ]),
    Room(5, "Protocols/MySQLDoor", uses: [
        "CRSA", "Base", "Platform", "Reactor", "Doorway", "ValueFormats", "SessionLink",
    ]),
    Room(5, "Cluster/Gateway", uses: [
        "TokenAuth", "Tracing", "Visitors",
        "SessionLink",
        "Base", "Platform", "Reactor", "SQLSyntax", "Catalog", "EtcdClient", "Coordination", "ClusterStore", "Doorway", "PostgresDoor", "HTTPDoor", "PostgresClient",
    ]),
    // Floor 6: what a user holds.
    Room(6, "App/Comparison", uses: [
        "Base", "Platform", "Columnar", "SQLSyntax", "DuckDBKit", "QueryChecks", "PostgresClient",
    ]),
    Room(6, "App/Provisioning", uses: [
        "Base", "Catalog", "Connectors", "Definitions", "ExploreSQL", "Platform", "SQLSyntax", "SessionBasics",
    ]),
    Room(6, "App/DropIn", uses: ["Base", "Reactor", "SQLSyntax", "Catalog", "Collations"]),
    Room(6, "App/SampleDashboards", uses: ["Base", "Platform", "DuckDBKit"]),
    Room(6, "App/ServerConfiguration", uses: [
        "Archive", "Base", "CYAML", "Catalog", "Columnar", "Connectors", "Coordination", "DatasetEngine", "DuckDBKit",
        "EtcdClient", "HTTPClient", "HTTPDoor", "ObjectStore", "Platform", "ProcessLink", "Reactor", "ResourceControl",
        "SQLSyntax", "Doorway", "TokenAuth", "Tracing",
    ]),
    Room(6, "App/ExternalAccess", uses: [
        "Base", "Catalog", "Columnar", "Confinement", "Connectors", "ControlStore", "DatasetEngine", "DuckDBKit",
        "KafkaConnector", "LakeConnector", "Mirrors", "MySQLConnector", "Platform", "PostgresConnector", "RemoteCalls",
        "Reactor", "ServerConfiguration", "Session", "StreamHost", "TableEngine", "WebSocketConnector", "Workspace",
    ]),
    Room(6, "App/ServerResources", uses: [
        "Base", "CHeap", "Catalog", "Columnar", "ControlStore", "DatasetEngine", "FairShare", "Platform",
        "ProcessLink", "ResourceControl", "ServerConfiguration", "Session",
    ]),
    Room(6, "App/RelationDescriptions", uses: [
        "RefreshRules",
        "Collations",
        "Acceleration", "Base", "Catalog", "ClusterStore", "Columnar", "ControlStore", "Coordination", "DatasetEngine",
        "Doorway", "DuckDBKit", "Mirrors", "Platform", "PostgresCatalog", "RemoteCalls", "SQLSyntax", "Session",
        "Shards", "StreamHost", "TableEngine",
        "ColumnBinding",
    ]),
    Room(6, "App/ManagementRPC", uses: [
        "RefreshRules",
        "Base", "Columnar", "DuckDBKit", "FlightDoor", "Platform", "PostgresClient", "RPCDoor", "Reactor",
        "ServerConfiguration", "SessionLink",
    ]),
    Room(6, "App/ClusterAdministration", uses: [
        "Base", "Catalog", "ClusterStore", "Columnar", "Coordination", "EtcdClient", "Platform", "Reactor",
        "ServerConfiguration", "Session",
    ]),
    Room(6, "App/Backups", uses: [
        "Archive", "Base", "Catalog", "ClusterStore", "Columnar", "ControlStore", "Coordination", "ObjectStore",
        "Platform", "ServerConfiguration", "StreamHost", "TableEngine", "Workspace", "WriteAheadLog",
    ]),
    Room(6, "App/TenantMessages", uses: [
        "Archive", "Backups", "Base", "Catalog", "ClusterStore", "Columnar", "ControlStore", "Coordination",
        "DatasetEngine", "ExternalAccess", "Platform", "RelationDescriptions", "ServerConfiguration",
    ]),
    Room(6, "App/EngineStatements", uses: [
        "Base", "Catalog", "Collations", "Columnar", "ControlStore", "DatasetEngine", "DuckDBKit", "Mirrors",
        "Platform", "Session", "TableEngine",
    ]),
    Room(6, "App/LeibrixServer", uses: [
        "Acceleration", "Archive", "Backoff", "Backups", "Base", "Catalog", "ClusterAdministration", "ClusterStore",
        "Columnar", "Confinement", "ControlStore", "Coordination", "DatasetEngine", "Doorway", "DuckDBKit",
        "EtcdClient", "ExternalAccess", "HTTPDoor", "ManagementRPC", "Mirrors", "MySQLDoor", "Platform",
        "PostgresCatalog", "PostgresDoor", "ProcessLink", "RPCDoor", "Reactor", "RelationDescriptions", "Replicas",
        "ResourceControl", "SQLSyntax", "Scheduling", "ServerConfiguration", "ServerResources", "Session",
        "SessionLink", "Shards", "StreamEngine", "StreamHost", "TableEngine", "TaskProtocol", "TokenAuth", "Visitors",
        "Workspace", "EngineStatements", "TenantMessages",
        "ColumnBinding",
    ]),
    Room(6, "App/TenantRole", uses: [
        "Base", "Catalog", "ClusterStore", "ControlStore", "DatasetEngine", "Doorway", "EtcdClient", "ExternalAccess",
        "HTTPDoor", "LeibrixServer", "Platform", "PostgresDoor", "ProcessLink", "Reactor", "RelationDescriptions",
        "ServerConfiguration", "Session", "StreamHost", "TenantMessages",
    ]),
    Room(6, "App/EmbeddedSession", uses: ["Base", "Columnar", "DuckDBKit", "Platform", "PostgresInput", "Session"]),
    Room(6, "App/LeibrixDemo", uses: [
        "Base", "Columnar", "DuckDBKit", "HTTPClient", "IcebergWriter", "LeibrixServer", "Platform", "PostgresClient",
        "SampleDashboards", "ServerConfiguration",
    ]),
    Room(6, "App/LeibrixUp", uses: [
        "Backups", "ClusterStore", "Collations",
        "Backoff", "Base", "Catalog", "Columnar", "ControlStore", "DatasetEngine", "Doorway", "DropIn",
        "EmbeddedSession", "LeibrixServer", "Mirrors", "Platform", "PostgresConnector", "ServerConfiguration",
        "Session", "TableEngine",
    ]),
    Room(6, "App/ClusterRoles", uses: [
        "Backups", "LeibrixUp", "TenantMessages",
        "Base", "Catalog", "ClusterAdministration", "ClusterStore", "ControlStore", "Coordination", "EtcdClient",
        "Gateway", "HTTPDoor", "LeibrixServer", "ManagementRPC", "Platform", "PostgresDoor", "RPCDoor", "Reactor",
        "ServerConfiguration", "Session",
    ]),
    Room(6, "App/ClusterRestore", uses: [
        "Archive", "Backups", "Base", "Catalog", "ClusterAdministration", "ClusterStore", "ControlStore", "Coordination",
        "EtcdClient", "Platform", "Reactor", "ServerConfiguration", "StreamHost", "TableEngine",
    ]),
    Room(6, "App/Leibrix", uses: [
        "Backups", "Base", "ClusterAdministration", "ClusterRoles", "Columnar", "Connectors", "DatasetEngine",
        "DuckDBKit", "EmbeddedSession", "LeibrixDemo", "LeibrixServer", "LeibrixUp", "Platform", "ServerConfiguration",
        "Session", "StreamEngine", "StreamHost", "TenantRole",
    ]),
    Room(6, "App/LeibrixC", uses: [
        "CLeibrix", "Base", "Platform", "Columnar", "Reactor", "DuckDBKit", "DatasetEngine", "Connectors", "StreamHost",
        "ValueFormats", "Leibrix",
    ]),
    Room(6, "App/TPCCWorkload", uses: ["Base", "PostgresClient"]),
    Room(6, "App/Benchmarks", uses: [
        "CBTree", "LearnedIndex", "Base", "Platform", "Columnar", "Reactor", "DuckDBKit", "ColumnStore", "Catalog",
        "ControlStore", "TableEngine", "Nexmark", "StreamEngine", "StreamHost", "PostgresClient", "SampleDashboards",
        "Leibrix", "ServerResources", "TPCCWorkload",
    ]),
    Room(6, "App/leibrix-bench", .executable, uses: ["Base", "Platform", "Leibrix", "Benchmarks"]),
    Room(6, "App/leibrix-cli", .executable, uses: [
        "RefreshRules", "Provisioning",
        "CConnectHooks", "CHeapMeter", "Confinement", "Comparison", "Catalog", "ClusterRestore",
        "Leibrix", "Base", "Platform", "Columnar", "SQLSyntax", "DuckDBKit", "WriteAheadLog", "DatasetEngine", "TableEngine", "PostgresClient", "CEdit",
    ]),
]

/// Tests: the path below Tests, what it tests.
// swift-format-ignore
let tests: [(path: String, uses: [String])] = [
    ("Core/TidyTests", ["Base"]),
    ("Core/BaseTests", ["Base", "Platform", "Columnar"]),
    ("App/ProvisioningTests", ["Provisioning", "Definitions", "Catalog", "Columnar", "SQLSyntax", "Base"]),
    ("Core/BackoffTests", ["Backoff"]),
    ("Core/FairShareTests", ["FairShare"]),
    ("Core/CachingTests", ["Caching", "Columnar", "Platform"]),
    ("Datasets/ResidencyTests", ["Residency"]),
    ("Core/ProcessLinkTests", ["ProcessLink", "Base", "Platform"]),
    ("Core/ResourceControlTests", ["ResourceControl", "Base", "Platform"]),
    ("Storage/WriteAheadLogTests", ["WriteAheadLog", "Base", "Platform"]),
    ("Core/ReactorTests", ["Reactor", "HTTPClient", "Base", "Platform"]),
    ("SQL/SQLSyntaxTests", ["SQLSyntax", "Base"]),
    ("Tables/LearnedIndexTests", ["LearnedIndex", "Columnar", "Base", "Platform"]),
    ("Query/DuckDBKitTests", ["DuckDBKit", "Columnar", "Base", "Platform"]),
    ("Query/ScanKernelsTests", ["ScanKernels", "CScanKernels", "Platform"]),
    ("Query/AccelerationTests", ["Acceleration", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("Plugins/PlannerTests", [
        "Acceleration", "Analyzer", "Base", "ColumnStore", "Columnar", "DuckDBKit", "Platform", "SQLSyntax", "StoredSubqueries",
        "Scheduling",
    ]),
    ("Query/StoredSubqueriesTests", ["StoredSubqueries", "DuckDBKit"]),
    ("Query/RecipesTests", ["Recipes", "QueryChecks", "Columnar", "Base", "Platform"]),
    ("Query/SchedulingTests", ["Scheduling", "DuckDBKit", "Base", "Platform"]),
    ("Query/QueryChecksTests", ["QueryChecks", "DuckDBKit", "Columnar"]),
    ("Query/QueryRouterTests", ["QueryRouter", "Acceleration", "Doorway", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("Query/QueryExecutionTests", ["QueryExecution", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("SQL/AnalyzerTests", ["Analyzer", "SQLSyntax", "PostgresInput", "Catalog", "Columnar", "Base", "Platform"]),
    ("SQL/SQLPlanningTests", ["SQLPlanning", "Analyzer", "Catalog", "Columnar", "Base", "Platform"]),
    ("SQL/SQLPlanningOracleTests", ["SQLPlanning", "Analyzer", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("Storage/ArchiveTests", [
        "Archive", "TableEngine", "WriteAheadLog", "ControlStore", "Catalog", "Columnar", "Base", "Platform",
    ]),
    ("Query/UsageTests", ["Usage", "QueryChecks", "ControlStore", "Catalog", "Columnar", "Base", "Platform"]),
    ("Storage/AuditTests", ["Audit", "Catalog", "Columnar", "Base", "Platform"]),
    ("Storage/ColumnStoreTests", ["ColumnStore", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("Storage/CatalogTests", ["Catalog", "ControlStore", "ProcessLink", "Base", "Columnar", "Platform"]),
    ("Cluster/CoordinationTests", ["TaskProtocol", "Coordination", "Base", "Platform"]),
    ("Cluster/ClusterStoreTests", ["ClusterStore", "EtcdClient", "Coordination", "ControlStore", "Catalog", "Columnar", "Base", "Platform"]),
    ("Datasets/DatasetEngineTests", [
        "DatasetEngine", "ColumnStore", "DuckDBKit", "Catalog", "ControlStore", "Columnar", "Base", "Platform",
    ]),
    ("Tables/TableEngineTests", [
        "TableEngine", "LearnedIndex", "WriteAheadLog", "ColumnStore", "DuckDBKit", "Catalog", "Columnar", "Base", "Platform",
    ]),
    ("Datasets/MetastoresTests", ["Metastores", "Base", "Columnar"]),
    ("Datasets/IcebergWriterTests", ["IcebergWriter", "Avro", "DuckDBKit", "Columnar", "Base", "Platform"]),
    ("SQL/PostgresCatalogTests", ["PostgresCatalog", "SQLSyntax", "DuckDBKit", "Catalog", "Columnar", "Base", "Platform"]),
    ("Streams/StreamEngineTests", [
        "CAllocations", "StreamEngine", "ExpressionJIT", "SQLPlanning", "Catalog", "Columnar", "Base", "Platform",
    ]),
    ("Streams/ConnectorsTests", ["Connectors", "PostgresInput", "DuckDBKit", "StreamEngine", "SQLPlanning", "Catalog", "Columnar", "Base", "Platform"]),
    ("Streams/CheckpointSegmentsTests", ["CheckpointSegments", "Base", "Platform"]),
    ("Streams/MirrorsTests", ["Mirrors", "MySQLConnector", "PostgresConnector", "Catalog", "Columnar", "Base", "Platform"]),
    ("Streams/LookupCacheTests", ["LookupCache", "Columnar", "Base", "Platform"]),
    ("Streams/StreamOracleTests", ["Nexmark", "StreamEngine", "DuckDBKit", "SQLPlanning", "Columnar", "Base", "Platform"]),
    ("Streams/StreamHostTests", [
        "CAllocations", "StreamHost", "StreamEngine", "TableEngine", "WriteAheadLog", "DuckDBKit", "ControlStore", "Catalog", "Columnar", "Base", "Platform",
    ]),
    ("SQL/SessionTests", ["RefreshRules", "SessionBasics", "SessionCore", "Session", "TableEngine", "SQLSyntax", "DuckDBKit", "Catalog", "ControlStore", "Columnar", "Base", "Platform"]),
    ("Protocols/ValueFormatsTests", [
        "ValueFormats", "Reactor", "PostgresInput", "Doorway", "Catalog", "DuckDBKit", "Columnar", "Base", "Platform",
    ]),
    ("Protocols/PostgresDoorTests", [
        "ValueFormats",
        "PostgresDoor", "Session", "SQLSyntax", "Reactor", "PostgresInput", "Catalog", "DuckDBKit", "Columnar", "Base", "Platform",
    ]),
    ("SQL/ExploreSQLTests", ["ExploreSQL", "Base"]),
    ("SQL/PublishingTests", ["Publishing", "ExploreSQL", "Visitors", "Doorway", "Catalog", "Base"]),
    ("Protocols/MCPTests", ["MCP", "ExploreSQL", "Base"]),
    ("Protocols/DoorwayTests", ["Doorway", "Reactor", "Base", "Platform"]),
    ("Protocols/HTTPDoorTests", ["HTTPDoor", "Session", "Reactor", "Columnar", "Base", "Platform"]),
    ("Cluster/GatewayTests", ["Gateway", "Base"]),
    ("Protocols/RPCDoorTests", ["RPCDoor", "Base"]),
    ("App/ComparisonTests", ["Comparison", "SQLSyntax", "Base"]),
    ("Datasets/RefreshRulesTests", ["RefreshRules", "Catalog", "Base"]),
    ("SQL/ColumnBindingTests", ["ColumnBinding", "Catalog", "Base"]),
    ("SQL/CollationsTests", ["Collations", "SQLSyntax", "Catalog", "Columnar", "Base"]),
    ("App/DropInTests", ["DropIn", "Catalog", "Base"]),
    ("App/EmbeddedTests", [
        "Leibrix", "DuckDBKit", "Connectors", "Catalog", "Columnar", "Base", "Platform", "ConnectorTestKit",
        "JournalConnector", "ExternalAccess", "ServerResources",
    ]),
    ("App/ClusterRestoreTests", ["ClusterRestore", "Archive", "Base", "Catalog", "ControlStore"]),
    ("App/ServerTests", [
        "leibrix-cli", "Leibrix", "Benchmarks", "PostgresClient", "Reactor", "DuckDBKit", "Columnar", "Base", "Platform",
        "Catalog", "Confinement", "leibrix-bench", "SampleDashboards", "ServerConfiguration",
    ]),
]

/// What tests read from their own folders. SwiftPM warns of files that it is not told about.
let testData: [String: [String]] = [
    "StreamEngineTests": ["checkpoint-1", "checkpoint-2", "queries.jsonl", "queries.sql", "update.py"]
        .map { "Fixtures/\($0)" },
    "PlannerTests": ["Cases", "Generators"],
    "PostgresCatalogTests": ["Captures"],
    "SQLPlanningTests": ["Fixtures/queries.jsonl"],
    "DatasetEngineTests": ["flight_sql", "frontend", "iceberg_rest", "lake"].map { "Support/\($0).py" },
]

/// `LEIBRIX_ONLY=SQLSyntaxTests swift test` builds that test target and what it needs, nothing else.
let only = Context.environment["LEIBRIX_ONLY"].map { $0.split(separator: ",").map(String.init) }
let wantedTests = tests.filter { only?.contains(targetName($0.path)) ?? true }

let plugins: [String] = rooms.filter { $0.kind == .plugin }.map(\.name)

/// These targets and all that a program made of them links.
func linked(_ roots: [String]) -> Set<String> {
    var names = Set(roots)
    for room in rooms.reversed() where names.contains(room.name) { names.formUnion(room.uses) }
    return names.contains("CDuckDB") ? names.union(plugins) : names
}

func wantedRooms() -> [Room] {
    guard let only else { return rooms }
    let names: Set<String> = linked(only + wantedTests.flatMap(\.uses))
    return rooms.filter { names.contains($0.name) }
}

/// All tests are one program, so one of them brings the plugins.
let testWithPlugins: String? = wantedTests.first { linked($0.uses).contains("CDuckDB") }?.path

/// Backtraces need line tables only. Describing variables slows the compiler and the linker, so a debugger's user asks.
let describesVariables: Bool = Context.environment["LEIBRIX_DEBUG_VARIABLES"] != nil
let swiftSettings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("InferIsolatedConformances"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
    // Tests run with the checks of exclusive access.
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
    .unsafeFlags(describesVariables ? [] : ["-Xfrontend", "-gline-tables-only"]),
]
/// Targets whose generic or small functions are compiled again for their users elsewhere: a door for its one service, say. It doubles what the
/// compiler does for every user, so only what statements pass through a million times a second is here.
let specialized: Set = [
    "Base", "Platform", "Columnar", "Reactor", "Doorway", "ValueFormats", "PostgresDoor", "LearnedIndex", "Caching",
]
let crossModule: [SwiftSetting] = [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]
/// Small targets that simulations run for hours of their own time, or that see every byte or statement. Assertions stay.
let simulated: Set = ["Platform", "Coordination", "TextFiles", "Usage"]
let optimized: [SwiftSetting] = [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]
/// Loops over rows, which call generic functions of other files: unspecialized they take a hundred times as long.
let rowLoops: Set<String> = ["Base", "Columnar", "ScanKernels", "ColumnStore", "CheckpointSegments"]
let wholeModule: [SwiftSetting] = [
    .unsafeFlags(["-whole-module-optimization", "-num-threads", "2"], .when(configuration: .debug)),
    // Dependent targets wait for the whole command, so a second process for the interface only repeats work.
    .unsafeFlags(["-no-emit-module-separately-wmo", "-disable-batch-mode"], .when(configuration: .debug)),
]
/// A module compiles a third faster as a whole, but then again as a whole after every edit. CI and a first `make run`
/// ask for it; scripts/build-debug names the targets that were edited since.
let buildsOnce: Bool = Context.environment["BUILD_WHOLE_MODULES"] != nil
/// Compiled file by file in any case: the edited targets, and all that depend on them.
let incremental: Set<String> = {
    var names = Set((Context.environment["LEIBRIX_EDITED"] ?? "").split(separator: ",").map(String.init))
    for room in rooms where !names.isDisjoint(with: room.uses) { names.insert(room.name) }
    for test in tests where !names.isDisjoint(with: test.uses + ["Waiting"]) { names.insert(targetName(test.path)) }
    return names
}()
func compilationMode(_ name: String) -> [SwiftSetting] {
    (buildsOnce && !incremental.contains(name)) || rowLoops.contains(name) ? wholeModule : []
}
/// Release builds optimise these less, since they do no work for each row or query. `-Osize` saves a quarter
/// of the compiler's time, and `-Onone` four fifths.
let coldTargets: [String: String] = [
    // A cluster's changes, leases and watches; a new leader reads all records through it.
    "EtcdClient": "-Osize", "ClusterStore": "-Osize", "Coordination": "-Osize",
    // Definitions, refreshes and start-up. The engines below them read and write the rows.
    "DatasetEngine": "-Osize", "ControlStore": "-Osize", "PostgresCatalog": "-Osize", "Workspace": "-Osize",
    "LakeFormats": "-Osize", "LakeConnector": "-Osize", "Leibrix": "-Osize", "leibrix-cli": "-Osize",
    "Metastores": "-Osize",
    // The server's composition, its roles and its commands.
    "ServerConfiguration": "-Osize", "ExternalAccess": "-Osize", "ServerResources": "-Osize", "Backups": "-Osize",
    "RelationDescriptions": "-Osize", "ManagementRPC": "-Osize", "ClusterAdministration": "-Osize",
    "LeibrixServer": "-Osize", "TenantRole": "-Osize", "ClusterRoles": "-Osize", "EmbeddedSession": "-Osize",
    "LeibrixDemo": "-Osize", "LeibrixUp": "-Osize", "TenantMessages": "-Osize", "EngineStatements": "-Osize",
    // DDL, EXPLAIN and SHOW.
    "SessionDefinitions": "-Osize", "SessionInspection": "-Osize",
    // Requests to an object store. Records are copied whole, and the table engine applies them.
    "Archive": "-Osize",
    // The metadata of a commit to a lake. DuckDB writes the rows.
    "IcebergWriter": "-Onone",
    // A model's calls, whose results are at most 1,000 rows.
    "MCP": "-Osize",
    // Cgroups, when a process starts or a quota changes.
    "ResourceControl": "-Onone",
    // A source's settings and grants, when `leibrix up` starts.
    "DropIn": "-Onone",
    // SQL text for the demo and the benchmarks, generated before any clock starts.
    "SampleDashboards": "-Onone", "Nexmark": "-Onone",
]
func releaseOptimization(_ name: String) -> [SwiftSetting] {
    coldTargets[name].map { [.unsafeFlags([$0, "-assert-config", "Release"], .when(configuration: .release))] } ?? []
}
/// The session targets, an eighth of a release build, compile in a row, and the last ones wait. With this variable, which
/// scripts/build sets, the protocol servers wait for their inputs too, and so fill another core meanwhile.
func orderingDependencies(_ name: String) -> [String] {
    guard Context.environment["LEIBRIX_RELEASE_ORDER"] != nil, name == "ValueFormats" else { return [] }
    return ["DatasetEngine", "StreamHost", "PostgresCatalog", "QueryExecution"]
}
/// A backtrace names lines; everything else a debugger could know of DuckDB's templates takes a fifth of the time.
let lines = ["-Xclang", "-debug-info-kind=line-tables-only"]
let cSettings: [CSetting] = [.unsafeFlags(headers + lines + ["-fvisibility=hidden", "-O2"])]
// Undefined for every file: under DEBUG, DuckDB's headers declare other class layouts than the library was built with.
let cxxSettings: [CXXSetting] = [
    .unsafeFlags(headers + ["-w", "-UDEBUG"]), .define("NDEBUG", .when(configuration: .release)),
]
/// Debug builds do not optimise these. The others have scans and operators, and get the cheapest level.
let coldPlugins: Set<String> = ["AccelerationPlanner", "DuckDBPostgres", "DuckDBSources"]
/// Plugins name each other's headers by their paths below Sources.
func pluginSettings(_ name: String) -> [CXXSetting] {
    [
        .unsafeFlags(["", "/Native/CDuckDB/include"].map { "-I\(Context.packageDirectory)/Sources\($0)" }),
        .unsafeFlags(["-O2"], .when(configuration: .release)),
        .unsafeFlags([coldPlugins.contains(name) ? "-O0" : "-O1"], .when(configuration: .debug)),
    ]
}
/// DuckDB's headers are compiled once, as a Clang module, and not for each unit.
let precompiled: [CXXSetting] = {
    let folder = "\(Context.packageDirectory)/Sources/Native/CDuckDB/precompiled"
    let module = ["-fmodules", "-fno-implicit-module-maps", "-fmodule-map-file=\(folder)/duckdb.modulemap"]
    return [.unsafeFlags(module + ["-include", "\(folder)/duckdb_headers.hpp"])]
}()
let linkPaths: [LinkerSetting] = [
    .unsafeFlags(deps.flatMap { ["-L\($0)/duckdb/lib", "-Xlinker", "-rpath", "-Xlinker", "\($0)/duckdb/lib"] }),
    .unsafeFlags(deps.flatMap { ["-L\($0)/kafka", "-Xlinker", "-rpath", "-Xlinker", "\($0)/kafka"] }),
    // Only other systems than Debian 12 have libpg_query here.
    .unsafeFlags(deps.flatMap { ["-L\($0)/postgres/lib", "-Xlinker", "-rpath", "-Xlinker", "\($0)/postgres/lib"] }),
    // Every edit ends with two links of the whole server, and lld takes a fraction of gold's time.
    .unsafeFlags(["-use-ld=lld"], .when(configuration: .debug)),
]
/// libleibrix.so exports the functions of leibrix.h and nothing else.
let sharedLibrary: [LinkerSetting] = [
    .unsafeFlags(["-Xlinker", "--version-script=\(Context.packageDirectory)/scripts/packaging/exports.map"]),
    // Its threads outlive a dlclose.
    .unsafeFlags(["-Xlinker", "-soname=libleibrix.so", "-Xlinker", "-z", "-Xlinker", "nodelete"]),
]

func target(_ room: Room) -> Target {
    let dependencies = (room.uses + orderingDependencies(room.name)).map { Target.Dependency.target(name: $0) }
    let links = room.links.map { LinkerSetting.linkedLibrary($0) } + (room.name == "LeibrixC" ? sharedLibrary : [])
    switch room.kind {
    case .system:
        return .systemLibrary(name: room.name, path: "Sources/\(room.path)", pkgConfig: headersPkgConfig)
    case .c:
        return .target(
            name: room.name, dependencies: dependencies, path: "Sources/\(room.path)", sources: room.units,
            cSettings: cSettings + room.headers.map { folder in .unsafeFlags(["-w"] + deps.map { "-I\($0)/\(folder)" }) },
            cxxSettings: cxxSettings, linkerSettings: linkPaths + links)
    case .plugin:
        return .target(
            name: room.name, dependencies: dependencies, path: "Sources/\(room.path)", sources: ["units"],
            publicHeadersPath: "units",
            cSettings: cSettings, cxxSettings: cxxSettings + pluginSettings(room.name) + precompiled,
            linkerSettings: links)
    case .swift:
        return .target(
            name: room.name, dependencies: dependencies, path: "Sources/\(room.path)",
            swiftSettings: swiftSettings + (specialized.contains(room.name) ? crossModule : [])
                + (simulated.union(rowLoops).contains(room.name) ? optimized : []) + compilationMode(room.name)
                + releaseOptimization(room.name), linkerSettings: links)
    case .executable:
        return .executableTarget(
            name: room.name, dependencies: dependencies + plugins.map { .target(name: $0) },
            path: "Sources/\(room.path)",
            swiftSettings: swiftSettings + compilationMode(room.name) + releaseOptimization(room.name),
            linkerSettings: links)
    }
}

let package = Package(
    name: "Leibrix",
    products: only != nil
        ? []
        : [
            .library(name: "Leibrix", targets: ["Leibrix"] + plugins),
            .library(name: "ConnectorTestKit", targets: ["ConnectorTestKit"] + plugins),
            .library(name: "JournalConnector", targets: ["JournalConnector"] + plugins),
            .library(name: "leibrix-c", type: .dynamic, targets: ["LeibrixC"] + plugins),
            .executable(name: "leibrix", targets: ["leibrix-cli"]),
            .executable(name: "leibrix-bench", targets: ["leibrix-bench"]),
        ],
    targets: wantedRooms().map(target) + [.target(name: "Waiting", path: "Tests/Waiting", swiftSettings: swiftSettings)]
        + wantedTests.map { test in
            .testTarget(
                name: targetName(test.path),
                dependencies: (test.uses + ["Waiting"] + (test.path == testWithPlugins ? plugins : []))
                    .map { .target(name: $0) },
                path: "Tests/\(test.path)",
                exclude: testData[targetName(test.path)] ?? [],
                // The rules of the house read the whole tree, simulations live through hours, and some write columns of their own: unoptimised they take minutes.
                swiftSettings: swiftSettings + compilationMode(targetName(test.path))
                    + (["TidyTests", "CoordinationTests", "DuckDBKitTests"].contains(targetName(test.path)) ? [.unsafeFlags(["-O"], .when(configuration: .debug))] : []))
        },
    cxxLanguageStandard: .cxx17
)
