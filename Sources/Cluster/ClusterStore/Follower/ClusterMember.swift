public import Base
public import Catalog
public import EtcdClient

/// What the cluster says of one dataset, as far as a worker needs it.
public struct DatasetAssignment: Sendable, Equatable {
    /// This worker is to hold it.
    public var isHeld: Bool
    /// Of the READY set; 0 without one.
    public var token: Int64
    /// The source's mark of the READY set.
    public var mark: String?

    public init(isHeld: Bool = false, token: Int64 = 0, mark: String? = nil) {
        (self.isHeld, self.token, self.mark) = (isHeld, token, mark)
    }
}

/// A worker as its engines see it, in the worker's process or in a tenant's.
public protocol ClusterMember: Sendable {
    var name: String { get }
    var secret: String { get }
    var client: EtcdClient { get }
    var keys: ClusterKeys { get }
    /// Changes whenever a READY set does.
    var setsVersion: Int { get }

    func assignment(of dataset: TenantName) -> DatasetAssignment
    /// Notes what is READY before a dataset's source is asked.
    func willRefresh(_ dataset: TenantName)
}

extension ClusterMember {
    /// Whether this worker is to hold a dataset.
    public func mayLoad(_ dataset: TenantName) -> Bool { assignment(of: dataset).isHeld }

    /// The source's mark of the set that is READY in the cluster.
    public func readyMark(_ dataset: TenantName) -> String? { assignment(of: dataset).mark }

    /// The same set with its epochs, from the store. Blocks.
    public func readySet(_ dataset: TenantName) -> (mark: String, epochs: [EpochRecord])? {
        let set = (try? client.get(.key(keys.set(dataset))).entries.first).flatMap { EpochSet($0.value) }
        guard let set, let mark = set.mark else { return nil }
        return (mark, set.epochs)
    }

    /// Throws `limitExceeded` if the store would refuse a READY set of so many epochs. Blocks.
    public func admit(epochs count: Int, of dataset: TenantName) throws(LeibrixError) {
        let bytes = count * (EpochSet.epochBytesMin + dataset.tenant.utf8.count + dataset.name.utf8.count)
        guard bytes > 512 << 10 else { return }
        // etcd does not tell its limit, so send it a write of that size under a condition that never holds.
        let filler = String(repeating: " ", count: min(bytes, 32 << 20))
        let client = client.with(timeoutMS: 60_000)
        do throws(EtcdError) {
            _ = try client.transact(if: [.createRevision(keys.version, -1)], [.put(keys.version, filler)])
        } catch {
            guard error.isTooLarge else { return }
            var refusal = error.asLeibrixError
            refusal.message = "dataset \"\(dataset.name)\" needs \(count) epochs, too many for the cluster's store"
            throw refusal
        }
    }
}
