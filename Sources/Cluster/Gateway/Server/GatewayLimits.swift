/// Every bound of the gateway in one place.
enum GatewayLimits {
    /// Bytes of an answer that are kept until it is whole, so that another worker can give it when this one is lost. A longer one goes to the
    /// client as it comes.
    static let heldBytes = 1 << 20
    /// Bytes of a client's messages that wait for their end before they are sent on.
    static let exchangeBytes = 64 << 10
    static let readBytes = 64 << 10
    /// How long a worker may take to accept a connection and its login.
    static let loginNanos: UInt64 = 5_000_000_000
    /// How long workers without a free session are tried: one that a client has closed takes a moment to end.
    static let fullNanos: UInt64 = 500_000_000
    /// Workers that are tried in one round.
    static let triesMax = 6
    /// How long a worker that could not be reached is tried last.
    static let shunNanos: UInt64 = 2_000_000_000
    /// After so long without a byte of an answer the worker is probed, and has `probeNanos` to respond.
    static let silenceNanos: UInt64 = 500_000_000
    static let probeNanos: UInt64 = 2_000_000_000
    /// How much later than a worker the gateway is expected to hear the store's news.
    static let newsNanos: UInt64 = 50_000_000
    /// How often a statement waits as long for a worker that lacks a dataset which the gateway knows.
    static let newsWaitsMax: Int = 10
    /// Idle sessions that one client has at other workers.
    static let parkedMax = 2
    /// Replicas that one client's queries on a dataset are spread over, beside its own worker.
    static let replicasMax: Int = 3
    /// Without a home, a session that ends after so few queries on small datasets is not worth a second login.
    static let queriesBeforeReplicas: Int = 4
    /// Executions that follow a description to its worker. Flight SQL has two: for the schema and for the rows.
    static let runsAfterDescription: Int = 2
    /// How long a replica gets no query of a shape that needs the session's worker, and of one that found it behind.
    static let refusalNanos: UInt64 = 5_000_000_000
    static let notCurrentNanos: UInt64 = 100_000_000
    /// A session with more bytes of settings and prepared statements, or more distinct settings, stays at its worker.
    static let journalBytes = 1 << 20
    static let settingsMax = 256
    static let portalsMax = 256
    /// Routes that are remembered until the cluster changes.
    static let routesMax = 4_096
    /// Between two rounds over the workers while none can be reached.
    static let pauseNanos: UInt64 = 200_000_000
}
