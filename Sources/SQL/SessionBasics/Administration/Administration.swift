public import Acceleration
public import Base
public import Catalog
public import ControlStore
public import DatasetEngine
public import RefreshRules

/// What the SQL layer asks of the engine behind catalogs and datasets. Every call names who asks; the SQL layer has
/// checked already that the user may.
public protocol DatasetAdministration: AnyObject, Sendable {
    func createCatalog(_ name: String, options: [SpecOption]) async throws(LeibrixError)
    func dropCatalog(_ name: String) async throws(LeibrixError)
    func createDataset(_ name: String, source: [String], options: [SpecOption], tenant: String)
        async throws(LeibrixError)
    func alterDataset(_ name: String, options: [SpecOption]) async throws(LeibrixError)
    func dropDataset(_ name: String) async throws(LeibrixError)
    func refresh(_ request: RefreshRequest) async throws(LeibrixError) -> [RefreshReceipt]
    /// The same, for one statement: while a call waits for a source it polls `check`, and throws what that throws.
    func stoppable(by check: @escaping @Sendable () throws(LeibrixError) -> Void) -> Self
    /// The same, for one transaction: it shows the draft's changes, and adds those to it that need no load.
    func drafting(into draft: DefinitionDraft) -> Self
    /// Stores and shows all changes, or none. `storing` commits their writes together with others, and blocks.
    /// `yielding` are the dropped datasets whose names it gives to other relations.
    func commit(
        _ draft: DefinitionDraft, yielding: [String],
        storing: (@Sendable ([ControlWrite]) throws(LeibrixError) -> Void)?
    ) async throws(LeibrixError)
    /// Waits for what follows a draft's commit, such as the building of its rollups.
    func settle(_ draft: DefinitionDraft) async

    var accelerator: Accelerator? { get }
    func dataset(withRollup name: String) -> String?
    /// nil drops it.
    func setRollup(_ rollup: DatasetSpec.Rollup?, named name: String, on dataset: String) async throws(LeibrixError)
    /// Names, for IF [NOT] EXISTS and for hints.
    var datasetNames: [String] { get }
    var catalogNames: [String] { get }
    /// Grows with every publication of relations: what was answered or described before may differ after.
    var relationVersion: UInt64 { get }

    var directory: DatasetDirectory { get }
    /// Changes when `directory` does. Costs one atomic read.
    var directoryVersion: UInt64 { get }
    func changeAccess(_ name: String, _ change: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void)
        async throws(LeibrixError)

    /// Why a dataset cannot be read: the error that names its state, or nil when it can, or when there is no such dataset.
    func notReady(_ name: String) -> LeibrixError?
    /// Returns nil unless the dataset serves rows while its refreshes fail, or beyond its `fresh_within`.
    func staleDataset(_ name: DatasetName) -> StaleDataset?
    /// Those whose refresh was due when the tenant resumed, and has not ended. Usually it costs one atomic read.
    var resumingDatasets: [String] { get }
    /// Waits for that refresh, as long as `resume_wait` and `atMostMS` allow. Returns nil if it has ended.
    func awaitResume(of name: String, atMostMS: Int?, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> StaleDataset?
    /// Whether the dataset's source may answer while it is not READY.
    func hasFallback(_ name: String) -> Bool
    /// Whether its source runs queries itself.
    func hasEngine(_ name: String) -> Bool
    /// A predicate on the time column that leaves the newest epochs, with at most so many rows if there are such.
    func recentRows(_ name: String, rowsMax: Int) -> String?
    func limitAction(_ name: String) -> LimitAction?
    /// Of a partial dataset. `heats`: a query has needed the rows of this range of time.
    func places(_ name: String, in micros: ClosedRange<Int64>, heats: Bool) -> EpochPlaces?
    /// Whether its rows are spread over workers. The name is only made where any can be.
    func isSharded(_ name: @autoclosure () -> String) -> Bool
    /// A connection on which these names read the sources.
    func openSource(_ names: [String]) async throws(LeibrixError) -> SourceLease
}

extension DatasetAdministration {
    public var directory: DatasetDirectory {
        DatasetDirectory(
            datasetNames.map { DatasetRecord(spec: DatasetSpec(tenant: "", name: $0, source: []), createdMicros: 0) })
    }
    public var directoryVersion: UInt64 { relationVersion }
    public func changeAccess(
        _ name: String, _ change: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        throw LeibrixError(.notSupported, "this server keeps no grants on datasets", hint: "Name tables.")
    }
    /// Without this, each change takes effect at once, and drafts stay empty.
    public func drafting(into draft: DefinitionDraft) -> Self { self }
    public func settle(_ draft: DefinitionDraft) async {}
    public func commit(
        _ draft: DefinitionDraft, yielding: [String],
        storing: (@Sendable ([ControlWrite]) throws(LeibrixError) -> Void)?
    ) async throws(LeibrixError) {
        throw LeibrixError(.internal, "this server has no transactions on datasets")
    }
    public var accelerator: Accelerator? { nil }
    public func dataset(withRollup name: String) -> String? { nil }
    public func setRollup(_ rollup: DatasetSpec.Rollup?, named name: String, on dataset: String)
        async throws(LeibrixError)
    {
        throw LeibrixError(.notSupported, "this server has no rollups", hint: "Query the dataset directly.")
    }

    public func notReady(_ name: String) -> LeibrixError? { nil }
    public func staleDataset(_ name: DatasetName) -> StaleDataset? { nil }
    public var resumingDatasets: [String] { [] }
    public func awaitResume(
        of name: String, atMostMS: Int?, check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> StaleDataset? {
        nil
    }
    public func hasFallback(_ name: String) -> Bool { false }
    public func recentRows(_ name: String, rowsMax: Int) -> String? { nil }
    public func limitAction(_ name: String) -> LimitAction? { nil }
    public func stoppable(by check: @escaping @Sendable () throws(LeibrixError) -> Void) -> Self { self }
    public func places(_ name: String, in micros: ClosedRange<Int64>, heats: Bool) -> EpochPlaces? { nil }
    public func hasEngine(_ name: String) -> Bool { false }
    public func isSharded(_ name: @autoclosure () -> String) -> Bool { false }
    public func openSource(_ names: [String]) async throws(LeibrixError) -> SourceLease {
        throw LeibrixError(.notSupported, "this server cannot ask sources", hint: "Wait until the dataset is READY.")
    }
}

package struct AccessChange: Sendable {
    package let dataset: String
    package let apply: @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void

    package init(dataset: String, apply: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void) {
        (self.dataset, self.apply) = (dataset, apply)
    }
}
