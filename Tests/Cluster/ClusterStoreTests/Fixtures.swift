import Base
import Catalog
import ClusterStore
import Coordination
import EtcdClient
import Platform
import Testing
import Waiting

/// A folder of its own, deleted with the object.
final class Folder: Sendable {
    let path: String
    init() throws {
        path = "/tmp/leibrix-test-\(Random.integer(UInt64.self))"
        try Files.createDirectory(path)
    }
    deinit { try? Files.removeTree(path) }
}

/// A real etcd of one member or more on loopback, ended with the object.
final class TestEtcd: Sendable {
    let folder: Folder
    let configurations: [EtcdMemberConfiguration]
    let members: Lock<[EtcdMember?]>
    let client: EtcdClient

    init(members count: Int = 1, quotaBytes: Int = 1 << 30) throws {
        folder = try Folder()
        let addresses = (0..<count * 2).map { _ in EtcdAddress(host: "127.0.0.1", port: freePort()) }
        let peers = (0..<count).map { (name: "m\($0)", address: addresses[count + $0]) }
        let path = folder.path
        configurations = (0..<count).map { index in
            EtcdMemberConfiguration(
                name: "m\(index)", directory: "\(path)/m\(index)", client: addresses[index], peers: peers,
                others: (0..<count).filter { $0 != index }.map { addresses[$0] }, quotaBytes: quotaBytes)
        }
        members = Lock(try configurations.map { try EtcdMember($0) })
        client = EtcdClient(Array(addresses[..<count]), timeoutMS: 2_000)
        try wait()
    }

    deinit { for member in members.withLock({ $0 }) { member?.stop() } }

    /// Until it takes writes.
    func wait() throws {
        for _ in 0..<600 {
            if case .success = client.attempt({ () throws(EtcdError) in try client.transact([.put("probe", "")]) }) { return }
            Pause.milliseconds(50)
        }
        Issue.record("etcd did not come up")
    }
}
