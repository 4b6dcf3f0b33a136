internal import Backups
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Platform
internal import Replicas

extension HomeKeeper {
    /// Whether the tenant's home is at another worker, and this one is to hold any of its datasets.
    func isReplica(of tenant: String) -> Bool {
        guard let home = view.home(of: tenant), home != member.name else { return false }
        return view.wholeDatasets(of: tenant).contains(where: member.mayLoad)
    }

    /// An empty folder for a replica's copy of the home's views. Blocks.
    func replicaStorage(of tenant: String, in directory: String) throws(LeibrixError) -> TenantStorage {
        guard isReplica(of: tenant) else {
            throw ReplicaRefusal.notCurrent.error("it has no dataset of another's home")
        }
        let folder = directory + "/scratch/replicas/" + DataLayout.folder(of: tenant)
        try Files.removeTree(folder)
        return TenantStorage(folder: folder)
    }
}

extension TenantStorage {
    var replicaRole: ReplicaService.Role { home.map { $0.isClaimed ? .home : .peer } ?? .replica }
}
