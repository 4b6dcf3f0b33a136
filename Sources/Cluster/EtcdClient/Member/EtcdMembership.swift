// How a member without data finds its place.
//
//   what the others say                          what it does
//   nobody answers                               begins the cluster with all that are configured
//   it is listed, and was never there            joins in its own name: the cluster is just beginning, or it died while it joined before
//   it is listed, and was there                  it lost its data: taken out, and put in anew. A member that forgot what it promised must not vote
//   it is not listed                             put in
internal import Base

enum EtcdMembership {
    struct Listed: Sendable, Hashable {
        var id: String
        var name: String
        var peerURL: String
        /// A member tells where its clients find it when it has come up.
        var wasThere: Bool
    }

    enum Step: Sendable, Hashable {
        case begin
        case join
        case replace(id: String)
        case add
    }

    static func step(_ listed: [Listed]?, name: String, peerURL: String) -> Step {
        guard let listed else { return .begin }
        guard let own = listed.first(where: { $0.peerURL == peerURL || $0.name == name }) else { return .add }
        return own.wasThere || own.peerURL != peerURL ? .replace(id: own.id) : .join
    }

    static func read(_ answer: JSON) -> [Listed] {
        (answer["members"]?.array ?? []).map { member in
            Listed(
                id: member["ID"]?.string ?? "", name: member["name"]?.string ?? "", peerURL: member["peerURLs"]?.array?.first?.string ?? "",
                wasThere: !(member["clientURLs"]?.array ?? []).isEmpty)
        }
    }
}

extension EtcdMemberConfiguration {
    /// Blocks. Throws `unavailable` when the others answer but cannot change their members now: that is tried again.
    func join() throws(EtcdError) -> EtcdJoin {
        let whole = EtcdJoin(isNew: true, members: peers)
        guard let own = peer, !others.isEmpty else { return whole }
        let client = EtcdClient(others, timeoutMS: 2_000, tls: tls?.context)
        var listed: [EtcdMembership.Listed]?
        switch client.attempt({ () throws(EtcdError) in try client.call("/v3/cluster/member/list", .object([])) }) {
        case .success(let answer): listed = EtcdMembership.read(answer)
        case .failure(let error) where error.kind == .unavailable: listed = nil
        case .failure(let error): throw error
        }
        switch EtcdMembership.step(listed, name: name, peerURL: own.url) {
        case .begin: return whole
        case .join: break
        case .replace(let id):
            _ = try client.call("/v3/cluster/member/remove", ["ID": .string(id)], isRepeatable: false)
            try add(own, client)
        case .add: try add(own, client)
        }
        let members = EtcdMembership.read(try client.call("/v3/cluster/member/list", .object([])))
        let addresses = members.compactMap { member -> (name: String, address: EtcdAddress)? in
            guard let address = try? EtcdAddress(member.peerURL) else { return nil }
            // One that has not come up yet has no name; ours must have it.
            return (member.peerURL == own.url ? name : member.name.isEmpty ? peers.first { $0.address == address }?.name ?? "member" : member.name, address)
        }
        return EtcdJoin(isNew: false, members: addresses)
    }

    private func add(_ own: EtcdAddress, _ client: EtcdClient) throws(EtcdError) {
        _ = try client.call("/v3/cluster/member/add", ["peerURLs": [.string(own.url)]], isRepeatable: false)
    }
}
