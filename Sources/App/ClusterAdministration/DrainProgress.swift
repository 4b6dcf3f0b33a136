internal import Catalog
internal import ClusterStore
internal import Coordination

/// What a drained worker still has.
struct DrainProgress {
    static let pollMS: Int = 500

    let text: String
    /// Nothing is left that another worker could take.
    let hasEnded: Bool

    init(_ worker: String, in view: ClusterView) {
        let others: Int = view.workers.count { $0.name != worker && !$0.isDraining }
        let homes: Int = view.homes.count { $0.record.primary?.worker == worker }
        let standbys: Int = view.homes.count { $0.record.standby?.worker == worker }
        let datasets: Int = view.listedDatasets.count { view.assigned($0).contains(worker) }
        let left: String = "\(worker) has \(homes) homes, \(standbys) standbys and \(datasets) datasets left"
        if homes + standbys + datasets == 0 {
            (text, hasEnded) = ("\(worker) holds nothing, and can be stopped.", true)
        } else if others == 0 || others == 1 && homes + datasets == 0 {
            (text, hasEnded) = (left + ", and no other worker can take them.", true)
        } else if view.map.workers[worker] == nil {
            (text, hasEnded) = (left + ", and does not run: leibrix status shows who takes over.", true)
        } else {
            (text, hasEnded) = (left + ".", false)
        }
    }
}
