public import Base
public import ClusterStore
public import DuckDBKit
public import Reactor

public struct ShardConfiguration: Sendable {
    let tls: TLSClientContext?
    /// How long a worker may be silent before another copy is asked.
    let patienceMS: Int
    /// What one stage may send to its shards, and what they may answer.
    let exchangeBytesMax: Int
    package var stageVersion: StageVersion = .current
    /// For tests: each answer to a stage fails after its first piece, as if the worker were stopping.
    package var breaksOffAnswers: Bool = false
    package var storesSubqueries: Bool = true
    package var parts: PartCounters = PartCounters(MetricsRegistry())
    let view: @Sendable () -> ClusterView
    /// A tenant's memory, threads and folder for spilling.
    let engine: @Sendable (_ tenant: String) throws(LeibrixError) -> DatabaseConfiguration

    public init(
        tls: TLSClientContext?, patienceMS: Int, exchangeBytesMax: Int, view: @escaping @Sendable () -> ClusterView,
        engine: @escaping @Sendable (_ tenant: String) throws(LeibrixError) -> DatabaseConfiguration
    ) {
        (self.tls, self.patienceMS, self.exchangeBytesMax) = (tls, patienceMS, min(exchangeBytesMax, ShardLimits.frameBytesMax))
        self.view = view
        self.engine = engine
    }
}
