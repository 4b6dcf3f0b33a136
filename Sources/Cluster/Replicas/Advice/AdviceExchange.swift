// Sends each dataset's automatic rollups and indexes to its other holders, which build them from their own epochs. An
// index is built by the first query that can use it. A rollup is built at once, so it goes only from a home to its
// standby, and between the copies of a shard; other replicas get it by a recipe when they get its statements.
//
// Each holder is sent each of them once, so that two advisors that disagree do not keep restoring each other's choices.
// What queries still use is sent again now and then, which keeps it from cooling down at an idle standby.
internal import Acceleration
package import Base
internal import Catalog
package import ClusterStore
internal import Coordination
package import DatasetEngine
internal import Platform

package final class AdviceExchange: Sendable {
    private struct Sent {
        /// A worker that has restarted usually has another one.
        var link: String?
        /// By key, with its hits at that time.
        var advice: [String: (hits: Int, atMS: Int64)] = [:]
    }

    private static let tickMS: Int = 1_000
    private static let repeatMS: Int64 = 600_000
    /// Keeps a request well below the size of a link's frame.
    private static let batchMax: Int = 8

    private let datasets: DatasetEngine
    private let homes: HomeKeeper
    /// By the dataset's id in the accelerator, and by worker.
    private let sent = Lock<[String: [String: Sent]]>([:])
    private let ticker = Lock<Ticker?>(nil)

    package init(_ datasets: DatasetEngine, _ homes: HomeKeeper) {
        (self.datasets, self.homes) = (datasets, homes)
        let made = Ticker(name: "advice", milliseconds: Self.tickMS) { [weak self] in self?.tick() }
        ticker.withLock { $0 = made }
    }

    /// Answers a request of kind `advice`: whether the dataset is known here.
    package func receive(_ request: JSON) -> JSON {
        .bool(datasets.accelerator.adopt(request["advice"]?.array ?? [], dataset: request["dataset"]?.string ?? ""))
    }

    /// Blocks.
    private func tick() {
        let (view, before) = (homes.view, sent.withLock { $0 })
        var after: [String: [String: Sent]] = [:]
        for (dataset, id) in datasets.accelerationIDs {
            let advice = datasets.accelerator.advice(dataset: id)
            guard !advice.isEmpty else { continue }
            let holders = view.holders(of: dataset)
            let (home, isShard) = (view.map.homes[dataset.tenant], datasets.record(dataset)?.spec.isShard == true)
            let standby = home?.primary?.worker == homes.member.name ? home?.standby?.worker : nil
            for name in view.assigned(dataset) where name != homes.member.name {
                guard let worker = view.map.workers[name],
                    worker.version == view.map.workers[homes.member.name]?.version
                else { continue }
                var known = before[id]?[name].flatMap { $0.link == worker.link ? $0 : nil } ?? Sent(link: worker.link)
                let wanted = advice.filter { !$0.isRollup || isShard || name == standby }
                if holders.contains(name) { send(wanted, of: id, tenant: dataset.tenant, to: worker, &known) }
                after[id, default: [:]][name] = known
            }
        }
        sent.withLock { [after] in $0 = after }
    }

    private func send(_ advice: [Advice], of id: String, tenant: String, to worker: WorkerReport, _ sent: inout Sent) {
        let (now, keys) = (steadyMS(), Set(advice.map(\.key)))
        sent.advice = sent.advice.filter { keys.contains($0.key) || now - $0.value.atMS < Self.repeatMS }
        let due = advice.filter { item in
            sent.advice[item.key].map { $0.hits != item.hits && now - $0.atMS >= Self.repeatMS } ?? true
        }.prefix(Self.batchMax)
        guard !due.isEmpty else { return }
        let request: JSON = [
            "kind": .string(ReplicaRequest.advice.rawValue), "tenant": .string(tenant), "dataset": .string(id),
            "advice": .array(due.map(\.json)),
        ]
        guard homes.ask([worker], request)[worker.name]?.bool == true else { return }
        for item in due { sent.advice[item.key] = (item.hits, now) }
    }
}
