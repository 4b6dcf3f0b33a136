package import Base

extension DatasetAccess: ControlRecordCoding {
    package var json: JSON {
        let granted: [JSON.Member] = explicitGrants.map {
            JSON.Member($0.grantee, $0.columns.names.map(JSON.init(names:)) ?? "all")
        }
        let named: [JSON.Member] = rowSecurity.policies.sorted { $0.key < $1.key }.map { name, policy in
            let dependencies: JSON = .array(policy.using?.dependencies.map(\.json) ?? [])
            return JSON.Member(
                name,
                [
                    "roles": JSON(names: policy.roles.sorted()), "restrictive": .bool(policy.isRestrictive),
                    "using": .string(policy.using?.text ?? "false"),
                    "dependencies": policy.using?.isBound == true ? dependencies : .null,
                ])
        }
        let revoked: Set<String> = defaultGrant?.exceptions ?? [PrivilegeGrant.everybody]
        let isEnabled: JSON = filtersRows || isRowSecurityDisabled ? .bool(filtersRows) : .null
        let always: JSON = [
            "version": .integer(version), "revoked": JSON(names: revoked.sorted()), "grants": .object(granted),
            "policies": .object(named), "row_security": isEnabled, "private": .bool(isPrivate),
        ]
        guard !refreshers.isEmpty else { return always }
        return .object((always.members ?? []) + [JSON.Member("refreshers", JSON(names: refreshers.sorted()))])
    }

    package init?(json: JSON) {
        guard let version = json["version"]?.integer, let revoked = json["revoked"]?.names else { return nil }
        self.init()
        self.version = version
        refreshers = Set(json["refreshers"]?.names ?? [])
        setDefaultGrant(except: Set(revoked))
        isPrivate = json["private"]?.bool ?? revoked.contains(PrivilegeGrant.everybody)
        for member in json["grants"]?.members ?? [] {
            grant(member.value == "all" ? .all : .only(Set(member.value.names ?? [])), to: member.name)
        }
        for member in json["policies"]?.members ?? [] {
            guard let roles = member.value["roles"]?.names, let text = member.value["using"]?.string,
                let isRestrictive = member.value["restrictive"]?.bool
            else { return nil }
            let stored: [JSON]? = member.value["dependencies"]?.array
            let dependencies: [PolicyDependency] = (stored ?? []).compactMap { PolicyDependency(json: $0) }
            guard dependencies.count == stored?.count ?? 0 else { return nil }
            var policy = TablePolicy(.select, roles: Set(roles), isRestrictive: isRestrictive)
            policy.using = TablePolicy.Condition(onDataset: text, dependencies: dependencies)
            policy.using?.isBound = stored != nil
            rowSecurity.policies[member.name] = policy
        }
        rowSecurity.isEnabled = json["row_security"]?.bool ?? !rowSecurity.policies.isEmpty
        isRowSecurityDisabled = json["row_security"]?.bool == false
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
