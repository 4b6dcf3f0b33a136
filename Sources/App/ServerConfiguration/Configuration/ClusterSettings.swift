// What the roles of a cluster run with. Their rows are in the one table of settings; which of them a role takes is told here, so that none is
// accepted that does nothing.
public import Base
internal import Coordination
package import EtcdClient
internal import Platform
package import Reactor

/// `cluster.*` and `etcd.*`.
public struct ClusterSettings: Sendable {
    /// Of this process among those of its role.
    public var name: String?
    /// Where etcd listens for clients.
    public var store: [String] = []
    public var advertise: String?
    public var zone: String?
    public var link: ListenAddress?
    public var standby = true
    public var requiresStandby = false
    public var exchangeBytes = 256 << 20
    public var waitMS = 45_000
    public var replicas = 2
    public var placement = "round-robin"
    public var leaseMS = 15_000
    public var patienceMS = 60_000
    /// Members that the masters look after, `NAME=HOST:PORT`; empty: the store is somebody else's.
    public var peers: [String] = []
    public var program = "etcd"
    public var quota = 2 << 30
    /// PEM files with which the processes of a cluster know each other; without them they speak in plain text.
    public var authority: String?
    public var certificate: String?
    public var key: String?
    public var adminPasswordFile: String?
}

/// What a process of a cluster is.
public enum ClusterRole: String, Sendable, CaseIterable {
    case master, worker, gateway

    private func takes(_ name: String) -> Bool {
        // Tests set these in the environment that all their processes share.
        if name == "plan_by_cost" || name == "stored_subqueries" { return true }
        if name.hasPrefix("jwt.") || name.hasPrefix("embed.") { return self == .gateway }
        return name.hasPrefix("otel.") ? self != .master : !refuses(name)
    }

    private static let common = ["cluster.store", "cluster.ca", "cluster.cert", "cluster.key", "http", "ready_file", "reactors", "log.level", "log.format"]

    /// Settings that this role has no use for.
    private func refuses(_ name: String) -> Bool {
        switch self {
        case _ where name == "mysql": self != .gateway
        case _ where name == "cluster.admin_password_file": self != .master
        case .master:
            !(Self.common + [
                "data", "rpc", "tls.cert", "tls.key", "tls.allow_plaintext", "cluster.name", "cluster.lease", "cluster.replicas", "cluster.placement", "cluster.patience",
            ]).contains(name)
                && !name.hasPrefix("etcd.")
        case .worker:
            ["cluster.replicas", "cluster.placement", "cluster.patience", "cluster.wait", "rpc"].contains(name)
                || name.hasPrefix("etcd.")
        case .gateway:
            !(Self.common + ["pg", "flight", "tls.cert", "tls.key", "tls.allow_plaintext", "max_connections", "drain_timeout", "http_origins", "cluster.wait"]).contains(
                name) && name != "embed_origins"
        }
    }

    /// Throws `configuration` for what is missing, and for settings of other roles.
    public func check(_ loaded: Configuration.Loaded) throws(LeibrixError) {
        let cluster = loaded.configuration.cluster
        for (name, origin) in loaded.origins.sorted(by: { $0.key < $1.key }) where !takes(name) {
            throw LeibrixError(.configuration, "\(name) is no setting of a \(rawValue)", detail: "\(origin)", hint: "Take it out: it would do nothing here.")
        }
        guard !cluster.store.isEmpty else {
            throw LeibrixError(
                .configuration, "cluster.store is not set", hint: "Give the addresses at which etcd listens for clients: cluster.store: 10.0.0.1:2379,10.0.0.2:2379")
        }
        guard cluster.standby || !cluster.requiresStandby else {
            throw LeibrixError(
                .configuration, "cluster.require_standby needs cluster.standby", hint: "No commit would be accepted.")
        }
        let files = [cluster.authority, cluster.certificate, cluster.key].compactMap { $0 }
        guard files.isEmpty || files.count == 3 else {
            throw LeibrixError(.configuration, "cluster.ca, cluster.cert and cluster.key are wanted together", hint: "Each process shows the others a certificate.")
        }
        if self != .gateway {
            guard let name = cluster.name else {
                throw LeibrixError(.configuration, "cluster.name is not set", hint: "Give each \(rawValue) a name of its own, which it keeps.")
            }
            guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }) else {
                throw LeibrixError(.configuration, "cluster.name cannot be '\(name)'", hint: "Letters, digits, hyphens, underscores and dots make a name.")
            }
            if loaded.configuration.dataDirectory == nil, self == .worker || !cluster.peers.isEmpty {
                throw LeibrixError(.configuration, "a \(rawValue) needs a data directory", hint: "Set data to a directory of its own.")
            }
        }
    }

    /// `serve` is no part of a cluster.
    public static func refuse(_ loaded: Configuration.Loaded) throws(LeibrixError) {
        guard let name = loaded.origins.keys.sorted().first(where: { $0.hasPrefix("cluster.") || $0.hasPrefix("etcd.") }) else { return }
        throw LeibrixError(.configuration, "\(name) is no setting of serve, which is one process", hint: "A cluster has leibrix master, worker and gateway.")
    }
}

extension ClusterSettings {
    package func addresses() throws(LeibrixError) -> [EtcdAddress] {
        var addresses: [EtcdAddress] = []
        for text in store { addresses.append(try EtcdAddress(text, isEncrypted: authority != nil)) }
        return addresses
    }

    /// What this process shows the others, and wants to see of them; nil: nothing.
    package func tls() throws(LeibrixError) -> TLSClientContext? {
        if let certificateFiles { return try Certificates.shared.client(certificateFiles) }
        return try authority.map { (authority) throws(LeibrixError) in
            try TLSClientContext(roots: authority, certificateFile: certificate, keyFile: key)
        }
    }

    package func client() throws(LeibrixError) -> EtcdClient { EtcdClient(try addresses(), timeoutMS: min(5_000, max(500, leaseMS / 4)), tls: try tls()) }

    package var leaseSeconds: Int { max(1, leaseMS / 1_000) }

    /// The member that this master looks after; nil where the store is somebody else's. The addresses of `store` and `peers` are in the same order.
    package func member(in directory: String) throws(LeibrixError) -> EtcdMemberConfiguration? {
        guard !peers.isEmpty else { return nil }
        let clients = try addresses()
        var members: [(name: String, address: EtcdAddress)] = []
        for peer in peers {
            let parts = peer.split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { throw LeibrixError(.configuration, "etcd.peers cannot be '\(peer)'", hint: "Write NAME=HOST:PORT for each master.") }
            members.append((String(parts[0]), try EtcdAddress(parts[1], isEncrypted: authority != nil)))
        }
        guard clients.count == members.count, let own = members.firstIndex(where: { $0.name == name }) else {
            throw LeibrixError(
                .configuration, "etcd.peers and cluster.store do not fit", hint: "Both name all masters, in the same order, and this one by its cluster.name.")
        }
        var member = EtcdMemberConfiguration(
            name: members[own].name, directory: directory + "/etcd", client: clients[own], peers: members,
            others: clients.indices.filter { $0 != own }.map { clients[$0] }, program: program, quotaBytes: quota)
        let files = CertificateFiles.lastGood(in: directory)
        if let roots = files.authority, let context = try tls() {
            member.tls = EtcdCertificates(roots: roots, certificate: files.certificate, key: files.key, context)
        }
        return member
    }
}
