public import Catalog
package import DatasetEngine

/// Settings that apply to each tenant alike.
public struct TenantFeatures: Sendable {
    /// Bytes of cached results.
    public var resultCache: Int = 64 << 20
    public var autoRollups: Bool = true
    public var storesSubqueries: Bool = true
    /// Percent of the statements' CPU time for running some again without acceleration.
    public var rerunCPUPercent: Int = 10
    /// Percent of the machine's processors that background work gets at least while other tenants' statements run.
    public var backgroundCPUPercent: Int = 5
    /// For new tenants; 0 is off.
    public var autoSuspendMS: Int = 0
    /// No setting: the server gives it to the process of a tenant that may have been suspended.
    package var resume: DatasetResume?
    public var choosesPlansByCost: Bool = true
    /// Of new datasets, where neither they nor their catalog or tenant name one.
    public var datasetDialect: DatasetDialect?
    public var keepsAuditLog: Bool = true
    public var usesCgroups: Bool = true
    public var usesStreamJIT: Bool = true
    /// 0 turns task budgets off.
    public var streamTimeSliceMS: Int = 20
    /// These two are limits of each database.
    public var queuedStatementsMax: Int = 1_024
    public var executorsMax: Int = 256
    /// How long a read waits for memory that other statements hold.
    public var memoryWaitMS: Int = 30_000
    package var usageDays: Int = 400
}
