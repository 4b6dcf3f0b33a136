public import Base
internal import Coordination
internal import EtcdClient
public import Platform
internal import Reactor

/// Where a tenant's engines keep their files.
public struct TenantStorage: Sendable {
    public let folder: String
    public let disk: any Disk
    /// In a cluster: makes this folder the tenant's home, before anything is defined in it. Blocks.
    public let claim: (@Sendable () throws(LeibrixError) -> Void)?

    public init(folder: String, disk: any Disk = LinuxDisk(), claim: (@Sendable () throws(LeibrixError) -> Void)? = nil) {
        (self.folder, self.disk, self.claim) = (folder, disk, claim)
    }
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
