package import Base

extension DatasetAccess: ControlRecordCoding {
    package var json: JSON {
        let granted = grants.sorted { $0.key < $1.key }.map {
            JSON.Member($0, $1.names.map(JSON.init(names:)) ?? "all")
        }
        let named = policies.sorted { $0.key < $1.key }.map { name, policy in
            let roles = JSON(names: policy.roles.sorted())
            return JSON.Member(
                name, ["roles": roles, "restrictive": .bool(policy.isRestrictive), "using": .string(policy.condition)])
        }
        return [
            "version": .integer(version), "revoked": JSON(names: revoked.sorted()), "grants": .object(granted),
            "policies": .object(named), "row_security": rowSecurity.map { .bool($0) } ?? .null,
        ]
    }

    package init?(json: JSON) {
        guard let version = json["version"]?.integer, let revoked = json["revoked"]?.names else { return nil }
        self.init()
        (self.version, self.revoked, rowSecurity) = (version, Set(revoked), json["row_security"]?.bool)
        for member in json["grants"]?.members ?? [] {
            grants[member.name] = member.value == "all" ? .all : .only(Set(member.value.names ?? []))
        }
        for member in json["policies"]?.members ?? [] {
            guard let roles = member.value["roles"]?.names, let condition = member.value["using"]?.string,
                let isRestrictive = member.value["restrictive"]?.bool
            else { return nil }
            policies[member.name] = Policy(roles: Set(roles), isRestrictive: isRestrictive, condition: condition)
        }
    }
}

extension JSON {
    package init(names: [String]) { self = .array(names.map { .string($0) }) }
    package var names: [String]? { array?.compactMap(\.string) }
}
