internal import Base

extension RowSecurity {
    var coded: JSON {
        guard !isEmpty else { return .null }
        let named = policies.sorted { $0.key < $1.key }.map { JSON.Member($0, $1.coded) }
        return ["enabled": .bool(isEnabled), "forced": .bool(isForced), "policies": .object(named)]
    }

    /// A missing member means no row security. A damaged one gives nil, and never fewer policies.
    init?(coded json: JSON?) {
        self.init()
        guard let json, json != .null else { return }
        guard let isEnabled = json["enabled"]?.bool, let isForced = json["forced"]?.bool,
            let members = json["policies"]?.members
        else { return nil }
        (self.isEnabled, self.isForced) = (isEnabled, isForced)
        for member in members {
            guard let policy = TablePolicy(coded: member.value) else { return nil }
            policies[member.name] = policy
        }
    }
}

extension TablePolicy {
    fileprivate var coded: JSON {
        [
            "command": .string(command.rawValue), "roles": JSON(names: roles.sorted()),
            "restrictive": .bool(isRestrictive), "conditions": .object(codedConditions),
        ]
    }

    private var codedConditions: [JSON.Member] {
        [("using", using), ("check", check)].compactMap { name, condition in
            condition.map { JSON.Member(name, $0.coded) }
        }
    }

    fileprivate init?(coded json: JSON) {
        guard let command = json["command"]?.string.flatMap(Command.init(rawValue:)), let roles = json["roles"]?.names,
            let isRestrictive = json["restrictive"]?.bool, let members = json["conditions"]?.members
        else { return nil }
        self.init(command, roles: Set(roles), isRestrictive: isRestrictive)
        using = json["conditions"]?["using"].flatMap { Condition(coded: $0) }
        check = json["conditions"]?["check"].flatMap { Condition(coded: $0) }
        guard conditions.count == members.count else { return nil }
    }
}

extension TablePolicy.Condition {
    fileprivate var coded: JSON {
        ["text": .string(text), "own": own.json, "dependencies": .array(dependencies.map(\.json))]
    }

    fileprivate init?(coded json: JSON) {
        guard let text = json["text"]?.string, let own = json["own"].flatMap({ PolicyDependency(json: $0) }),
            let stored = json["dependencies"]?.array
        else { return nil }
        self.init(text, own: own, dependencies: stored.compactMap { PolicyDependency(json: $0) })
        guard dependencies.count == stored.count else { return nil }
    }
}
