public import Base
public import Coordination
internal import EtcdClient
public import Platform
internal import Reactor

/// Where a tenant's engines keep their files.
public struct TenantStorage: Sendable {
    public let folder: String
    public let disk: any Disk
    /// nil outside a cluster.
    public let home: HomeCopy?

    public init(folder: String, disk: any Disk = LinuxDisk(), home: HomeCopy? = nil) {
        (self.folder, self.disk, self.home) = (folder, disk, home)
    }
}

/// The copy that a tenant's engines have open: its home, or a blank one that can become it.
public struct HomeCopy: Sendable {
    let home: Home
    let disk: MirroredDisk
    /// The fencing token under which the copy was opened; 0 if it was blank then.
    public let term: Int64

    /// False while it is blank.
    public var isClaimed: Bool { disk.isPrimary.withLock { $0 } }
    /// Whether commits reach a standby that can take over.
    public var hasStandby: Bool { home.hasStandby }

    /// Throws unless the cluster's store names this copy as the primary now. Blocks.
    package func confirmPrimary() throws(LeibrixError) {
        let record = try home.read().record
        guard record?.isDropped == false, let id = record?.primary?.id, disk.folder.hasSuffix("/" + id) else {
            throw StoredHome.moved
        }
    }

    /// The record of a tenant that has no home. Throws `serializationFailure` if it has one. Blocks.
    public func readUnclaimed() throws(LeibrixError) -> StoredHome {
        let stored = try home.read()
        guard stored.record?.primary == nil else { throw StoredHome.moved }
        return stored
    }

    /// Makes it the home. Throws `serializationFailure` unless the record is still `stored`. Blocks.
    public func claim(replacing stored: StoredHome) throws(LeibrixError) { try home.claim(disk, replacing: stored) }
}

/// A worker's engines, as homes come and go. Both calls block.
public protocol HomeEngines: Sendable {
    func openEngines(of tenant: String) throws(LeibrixError)
    /// Ends the tenant's sessions first.
    func closeEngines(of tenant: String)
}

/// The engines of one kind of part. All calls block, and those for one part never overlap.
public protocol PartEngines: Sendable {
    /// Recovers from `storage.folder`, which is empty at the first start, and writes only through `storage.disk`.
    /// After an error `close` is called, and later `open` again.
    func open(_ home: HomeID, _ storage: TenantStorage) throws(LeibrixError)
    /// Also called for a part that is not open. Afterwards its disk refuses writes.
    func close(_ home: HomeID)
    /// The part was dropped, and its files at this worker are deleted.
    func removed(_ home: HomeID)
}

extension PartEngines {
    public func removed(_ home: HomeID) {}
}

/// The engines of one home.
struct EngineControl: Sendable {
    var open: @Sendable (TenantStorage) throws(LeibrixError) -> Void
    var close: @Sendable () -> Void
    var removed: @Sendable () -> Void = {}
}

/// What all homes of a worker share.
struct HomeContext: Sendable {
    let worker: String
    let client: EtcdClient
    let keys: ClusterKeys
    let secret: String
    let tls: TLSClientContext?
    /// Serves links alone, so that any other thread may wait for one.
    let loop: EventLoop
    let leaseMS: Int
    let wantsStandby: Bool

    func link(to worker: WorkerReport, _ request: JSON, timeoutMS: Int) throws(LeibrixError) -> BlockingLink {
        try BlockingLink(worker, request, secret: secret, tls: tls, on: loop, timeoutMS: timeoutMS)
    }
}
