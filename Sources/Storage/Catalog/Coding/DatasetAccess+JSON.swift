package import Base

extension DatasetAccess: ControlRecordCoding {
    package var json: JSON {
        let granted = grants.sorted { $0.key < $1.key }.map {
            JSON.Member($0, $1.names.map(JSON.init(names:)) ?? "all")
        }
        let named = policies.sorted { $0.key < $1.key }.map { name, policy in
            let roles = JSON(names: policy.roles.sorted())
            let dependencies: JSON = policy.dependencies.map { .array($0.map(\.json)) } ?? .null
            return JSON.Member(
                name,
                [
                    "roles": roles, "restrictive": .bool(policy.isRestrictive), "using": .string(policy.condition),
                    "dependencies": dependencies,
                ])
        }
        return [
            "version": .integer(version), "revoked": JSON(names: revoked.sorted()), "grants": .object(granted),
            "policies": .object(named), "row_security": rowSecurity.map { .bool($0) } ?? .null,
            "private": .bool(isPrivate),
        ]
    }

    package init?(json: JSON) {
        guard let version = json["version"]?.integer, let revoked = json["revoked"]?.names else { return nil }
        self.init()
        (self.version, self.revoked, rowSecurity) = (version, Set(revoked), json["row_security"]?.bool)
        isPrivate = json["private"]?.bool ?? revoked.contains(PrivilegeGrant.everybody)
        for member in json["grants"]?.members ?? [] {
            grants[member.name] = member.value == "all" ? .all : .only(Set(member.value.names ?? []))
        }
        for member in json["policies"]?.members ?? [] {
            guard let roles = member.value["roles"]?.names, let condition = member.value["using"]?.string,
                let isRestrictive = member.value["restrictive"]?.bool
            else { return nil }
            policies[member.name] = Policy(roles: Set(roles), isRestrictive: isRestrictive, condition: condition)
            guard let stored = member.value["dependencies"]?.array else { continue }
            let dependencies = stored.compactMap { PolicyDependency(json: $0) }
            guard dependencies.count == stored.count else { return nil }
            policies[member.name]?.dependencies = dependencies
        }
    }
}

extension PolicyDependency {
    var json: JSON {
        let numbers: JSON =
            columns.map { .object($0.map { JSON.Member($0.name, .integer(Int64($0.number))) }) } ?? .null
        return [
            "kind": .string(kind.rawValue), "schema": .string(schema), "name": .string(name),
            "id": id.map { .integer(Int64($0.rawValue)) } ?? .null, "columns": numbers,
        ]
    }

    init?(json: JSON) {
        guard let kind = json["kind"]?.string.flatMap(Kind.init(rawValue:)), let schema = json["schema"]?.string,
            let name = json["name"]?.string
        else { return nil }
        self.init(kind, schema: schema, name: name, id: json["id"]?.integer.map { TableID(UInt32(clamping: $0)) })
        columns = json["columns"]?.members?.map {
            Column(name: $0.name, number: Int16(clamping: $0.value.integer ?? 0))
        }
    }
}

extension JSON {
    package init(names: [String]) { self = .array(names.map { .string($0) }) }
    package var names: [String]? { array?.compactMap(\.string) }
}
