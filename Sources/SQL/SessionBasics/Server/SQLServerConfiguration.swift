package import Base
internal import SQLSyntax

/// What a deployment may bound.
public struct SQLServerConfiguration: Sendable {
    /// The one that every tenant has: its datasets and streams are there.
    public static let firstDatabase = SQLText.firstDatabase
    public var database = firstDatabase
    /// The catalog of published relations inside the engine; nil leaves DuckDB's own (tests).
    public var relationCatalog: String? = "lbx"
    /// Where the audit log is kept; nil keeps none.
    public var auditDirectory: String?
    public var connectionsMax = 2_500
    /// Statements working in the engine at a time.
    public var concurrency = 4
    /// Statements waiting for that.
    public var queueMax = 1_024
    /// Connections to the engine, those held by cursors, portals and transactions included.
    public var executorsMax = 256
    /// How long a read waits for memory that other statements hold.
    package var memoryWaitMS: Int = 30_000
    public var resultCacheBytesMax = 64 << 20
    public var resultCacheEntryBytesMax = 2 << 20
    /// Bytes of rows that a session may keep in memory for WITH HOLD and SCROLL cursors.
    public var heldRowsBytesMax = 64 << 20
    /// Shown as server_version: what clients compare, and what it really is.
    public var compatibleVersion = "15.8"
    public var productVersion = "0.9.0"

    /// What all logins have to prove instead of their users' own passwords: a worker is reached through gateways alone, which asked for those.
    public var gateways: ScramVerifier?
    /// nil outside a cluster.
    public var cluster: (any ClusterCoordinator)?
    /// nil outside a cluster.
    package var signals: (any SessionSignals)?
    /// Only in a tenant's first database on a worker.
    public var replicas: (any ReplicaCoordinator)?
    /// It serves nothing but queries for the tenant's home, which is at another worker.
    public var isReplica = false
    /// nil unless the server follows a log archive.
    package var follower: (any FollowerControl)?
    /// Why the server takes no more writes, once another has its log archive.
    package var fence: (@Sendable () -> LeibrixError?)?
    /// The percentage of statements' CPU time for checking answers and measuring plain plans.
    package var rerunPercent: Int = 0
    /// The CPU time for background work while statements run.
    package var backgroundNanosPerSecond: Int = 250_000_000
    package var choosesPlansByCost: Bool = false
    /// For tests: each read that a kept plan has served runs again from a fresh one (QueryExecution/PlanCheck.swift).
    package var checksKeptPlans: Bool = false
    /// For tests: the name of a `PlantedFault`.
    package var fault: String?
    package var storesSubqueries: Bool = false
    /// For a tenant that resumes: saved statements run again one a second.
    package var relearnsSlowly: Bool = false

    public init() {}

    var compatibleVersionNumber: Int {
        let parts = compatibleVersion.split(separator: ".").compactMap { Int($0) }
        return (parts.first ?? 0) * 10_000 + (parts.count > 1 ? parts[1] : 0)
    }
}
