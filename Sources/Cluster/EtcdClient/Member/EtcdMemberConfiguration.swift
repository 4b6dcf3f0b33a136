internal import Base
public import Reactor

/// What a member shows, and what it wants to be shown by clients and other members: PEM files.
public struct EtcdCertificates: Sendable {
    public var roots: String
    public var certificate: String
    public var key: String
    public var context: TLSClientContext

    public init(roots: String, certificate: String, key: String, _ context: TLSClientContext) {
        self.roots = roots
        self.certificate = certificate
        self.key = key
        self.context = context
    }

    var arguments: [String] {
        ["", "peer-"].flatMap { of in
            ["--\(of)cert-file", certificate, "--\(of)key-file", key, "--\(of)trusted-ca-file", roots, "--\(of)client-cert-auth"]
        }
    }
}

/// One member of etcd that a master looks after.
public struct EtcdMemberConfiguration: Sendable {
    /// Unique among the members.
    public var name: String
    public var directory: String
    /// Where it listens for clients.
    public var client: EtcdAddress
    /// All members by name, with the addresses at which they talk to each other; this one too.
    public var peers: [(name: String, address: EtcdAddress)]
    /// Where the other members listen for clients: they are asked before an empty member joins.
    public var others: [EtcdAddress]
    public var program: String
    public var quotaBytes: Int
    /// Begins a cluster of this member alone, with what it has: for when the others are lost for good.
    public var isAlone = false
    public var tls: EtcdCertificates?

    public init(
        name: String, directory: String, client: EtcdAddress, peers: [(name: String, address: EtcdAddress)], others: [EtcdAddress] = [], program: String = "etcd",
        quotaBytes: Int = 2 << 30
    ) {
        self.name = name
        self.directory = directory
        self.client = client
        self.peers = peers
        self.others = others
        self.program = program
        self.quotaBytes = quotaBytes
    }

    var peer: EtcdAddress? { peers.first { $0.name == name }?.address }

    /// - Parameter cluster: the members to begin with, or to join; nil for one that has its data.
    func arguments(_ cluster: EtcdJoin?) throws(LeibrixError) -> [String] {
        let peer = peer ?? client
        var arguments = [
            "--name", name, "--data-dir", directory, "--quota-backend-bytes", String(quotaBytes),
            "--listen-client-urls", try client.resolved().url, "--advertise-client-urls", client.url,
            "--listen-peer-urls", try peer.resolved().url, "--initial-advertise-peer-urls", peer.url,
            "--auto-compaction-mode", "revision", "--auto-compaction-retention", "10000", "--max-request-bytes", String(8 << 20),
            "--experimental-initial-corrupt-check", "--logger", "zap", "--log-level", "error",
        ]
        arguments += tls?.arguments ?? []
        if isAlone { arguments.append("--force-new-cluster") }
        guard let cluster else { return arguments }
        let members = cluster.members.map { "\($0.name)=\($0.address.url)" }.joined(separator: ",")
        return arguments + ["--initial-cluster", members, "--initial-cluster-state", cluster.isNew ? "new" : "existing", "--initial-cluster-token", "leibrix"]
    }
}

/// With whom a member without data begins.
struct EtcdJoin: Sendable {
    var isNew: Bool
    var members: [(name: String, address: EtcdAddress)]
}
