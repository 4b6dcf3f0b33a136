public import Catalog
public import Coordination

public struct MasterConfiguration: Sendable {
    /// Unique among masters.
    public var name: String
    public var leaseSeconds: Int
    /// Copies of a dataset that is made without `replicas`.
    public var replicas: Int
    public var strategy: any PlacementStrategy
    /// How long a worker that is away keeps its place.
    public var patienceMS: Int64
    /// What `admin` begins with in a new cluster.
    public var firstPassword: PasswordVerifier?

    public init(name: String, leaseSeconds: Int = 15, replicas: Int = 2, strategy: any PlacementStrategy = LeastLoaded(byCapacity: false), patienceMS: Int64 = 60_000) {
        self.name = name
        self.leaseSeconds = leaseSeconds
        self.replicas = replicas
        self.strategy = strategy
        self.patienceMS = patienceMS
    }
}
