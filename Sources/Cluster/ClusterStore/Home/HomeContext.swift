public import Base
internal import Coordination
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

    /// False while it is blank.
    public var isClaimed: Bool { disk.isPrimary.withLock { $0 } }
    /// Whether commits reach a standby that can take over.
    public var hasStandby: Bool { home.hasStandby }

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
