// What keeps a store from filling up: old revisions are dropped, and members give the space back, one at a time, for a member that does so does
// not answer meanwhile.
internal import Base

public struct EtcdMemberStatus: Sendable, Hashable {
    public var address: EtcdAddress
    /// nil: it does not answer.
    public var sizeBytes: Int64?
    public var usedBytes: Int64 = 0
    public var isLeader = false
    public var version = ""
}

extension EtcdClient {
    /// Files of members below this size are not worth a pause.
    private static let worthBytes: Int64 = 64 << 20

    /// Each member by itself.
    public func statuses() -> [EtcdMemberStatus] {
        members.map { address in
            let member = EtcdClient([address], timeoutMS: 1_000, tls: tls)
            guard case .success(let answer) = member.attempt({ () throws(EtcdError) in try member.call("/v3/maintenance/status", .object([])) }) else {
                return EtcdMemberStatus(address: address)
            }
            return EtcdMemberStatus(
                address: address, sizeBytes: answer["dbSize"].number, usedBytes: answer["dbSizeInUse"].number,
                isLeader: answer["leader"]?.string == answer["header"]?["member_id"]?.string, version: answer["version"]?.string ?? "")
        }
    }

    /// Whether a member refuses writes because its quota is reached.
    public func isFull() throws(EtcdError) -> Bool { try !fullMembers().isEmpty }

    private func fullMembers() throws(EtcdError) -> [JSON] {
        let answer = try call("/v3/maintenance/alarm", ["action": "GET"])
        return (answer["alarms"]?.array ?? []).filter { $0["alarm"]?.string == "NOSPACE" }.compactMap { $0["memberID"] }
    }

    /// Drops all revisions but the newest, has every member give its space back, and clears the alarm. Blocks for as long as that takes.
    public func makeRoom() throws(EtcdError) {
        let revision = try get(.key("\0")).revision
        do throws(EtcdError) { _ = try call("/v3/kv/compaction", ["revision": .string(String(revision)), "physical": true]) } catch {
            // Somebody did it already.
            guard error.kind == .compacted else { throw error }
        }
        try defragment(all: true)
        for member in try fullMembers() { _ = try call("/v3/maintenance/alarm", ["action": "DEACTIVATE", "memberID": member, "alarm": "NOSPACE"]) }
    }

    /// One member after the other; without `all` those that would give back half of a large file.
    public func defragment(all: Bool = false) throws(EtcdError) {
        for status in statuses() {
            guard let size = status.sizeBytes, all || size > Self.worthBytes && status.usedBytes * 2 < size else { continue }
            _ = try EtcdClient([status.address], timeoutMS: 120_000, tls: tls).call("/v3/maintenance/defragment", .object([]))
        }
    }
}
