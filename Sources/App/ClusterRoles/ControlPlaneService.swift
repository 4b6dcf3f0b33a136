// proto/leibrix/v1/control_plane.proto, at masters.
internal import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import ManagementRPC
internal import Platform
internal import RPCDoor
internal import Reactor
internal import Session

struct ControlPlaneService: RPCService {
    private static let lookMS = 200

    let name = "leibrix.v1.ControlPlaneService"
    private let cluster: ViewBox
    private let control: ClusterControl

    init(_ cluster: ViewBox, _ control: ClusterControl) {
        self.cluster = cluster
        self.control = control
    }

    func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError) {
        try authorize(call)
        switch method {
        case "WatchCluster":
            var told: JSON?
            repeat {
                let now = message(cluster.view)
                if now != told { try call.send(now) }
                told = now
            } while call.pause(milliseconds: Self.lookMS)
        case "DrainWorker", "RestoreWorker":
            guard let worker = request["worker_id"]?.string, !worker.isEmpty else { throw LeibrixError(.invalidValue, "worker_id is not given") }
            try control.drain(worker, method == "DrainWorker")
            try call.send([:])
        default: throw LeibrixError(.notSupported, "there is no method \(method)")
        }
    }

    /// Administrators of the server. Until a first master has made the cluster's users nobody is known.
    private func authorize(_ call: RPCCall) throws(LeibrixError) {
        let caller = try Caller(call)
        let user = cluster.view.users[caller.user]
        if let verifier = user?.password {
            let keys = ScramKeys(password: caller.password ?? "", salt: verifier.salt, iterations: verifier.iterations)
            guard Digest.constantTimeEqual(keys.storedKey, verifier.storedKey) else { throw Caller.refused(caller.user) }
        } else {
            guard user != nil, call.peer.isLoopback else { throw Caller.refused(caller.user) }
        }
        guard user?.isAdministrator == true, user?.tenant == TenantRecord.defaultName else {
            throw LeibrixError(.permissionDenied, "user \"\(caller.user)\" is no administrator of the server")
        }
    }

    private func message(_ view: ClusterView) -> JSON {
        let workers = view.workers.map { worker -> JSON in
            let tenants = view.tenants(at: worker.name)
            return [
                "worker_id": .string(worker.name), "address": .string(worker.address), "version": .string(worker.version), "is_draining": .bool(worker.isDraining),
                "used_bytes": .integer(worker.usedBytes), "capacity_bytes": .integer(worker.capacityBytes), "tenants": .array(tenants.map { .string($0) }),
            ]
        }
        return [
            "leader": .optional(view.leader), "generation": .integer(view.generation), "workers": .array(workers), "datasets": .integer(Int64(view.datasets.count)),
        ]
    }
}
