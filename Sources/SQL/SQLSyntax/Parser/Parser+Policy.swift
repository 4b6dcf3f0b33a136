internal import Base

extension Parser {
    /// Behind CREATE, ALTER or DROP; nil, with nothing read, for a statement that is not about row policies.
    mutating func policy(_ verb: String) throws(LeibrixError) -> PolicyStatement? {
        var ahead: Parser = self
        let orReplace: Bool = verb == "create" && ahead.accept("or", "replace") && ahead.accept("policy")
        if orReplace { self = ahead }
        guard ["create", "alter", "drop"].contains(verb), orReplace || accept("policy") else {
            return verb == "alter" ? try rowSecurity() : nil
        }
        let isLenient = try verb == "drop" ? ifExists() : false
        let name = try identifier("a policy").name
        try expect("on")
        var policy = PolicyStatement(
            tag: "\(verb.uppercased()) POLICY", relation: try objectName("a table or dataset"), action: .alter(name),
            isLenient: isLenient)
        policy.orReplace = orReplace
        if verb == "drop" {
            policy.action = .drop(name, ifExists: isLenient)
            _ = cascade()
        } else if verb == "alter", accept("rename", "to") {
            policy.action = .rename(name, to: try identifier("a policy").name)
        } else {
            if verb == "create" {
                let kind = try accept("as") ? expectOne(of: ["permissive", "restrictive"]) : nil
                policy.action = .create(name, isRestrictive: kind == "restrictive")
                if accept("for") {
                    policy.command = try expectOne(of: ["all", "select", "insert", "update", "delete"]).uppercased()
                }
            }
            if accept("to") { repeat { policy.roles.append(try identifier("a role")) } while accept(.comma) }
            if accept("using") { policy.condition = text.string(try balanced()) }
            if accept("with", "check") { policy.check = text.string(try balanced()) }
            if policy.condition == nil, policy.check == nil, verb == "create" || policy.roles.isEmpty {
                throw unexpected(wanted: "USING")
            }
        }
        try expectEnd()
        return policy
    }

    /// DATASET | TABLE | MIRROR | MATERIALIZED VIEW name ENABLE | DISABLE | [NO] FORCE ROW LEVEL SECURITY [, …]
    private mutating func rowSecurity() throws(LeibrixError) -> PolicyStatement? {
        var reader = self
        let isView = reader.accept("materialized", "view")
        guard isView || reader.accept("dataset") || reader.accept("table") || reader.accept("mirror"),
            let isLenient = try? reader.ifExists(), let name = try? reader.tableName(),
            ["enable", "disable", "force"].contains(where: { reader.isAt($0, "row") }) || reader.isAt("no", "force")
        else { return nil }
        let tag = "ALTER \(isView ? "MATERIALIZED VIEW" : text.lowered(token).uppercased())"
        self = reader
        var (isEnabled, isForced): (Bool?, Bool?) = (nil, nil)
        repeat {
            let word = try expectOne(of: ["enable", "disable", "force", "no"])
            if word == "no" { try expect("force") }
            if word == "no" || word == "force" { isForced = word == "force" } else { isEnabled = word == "enable" }
            for word in ["row", "level", "security"] { try expect(word) }
        } while accept(.comma)
        try expectEnd()
        return PolicyStatement(
            tag: tag, relation: name, action: .setRowSecurity(isEnabled: isEnabled, isForced: isForced),
            isLenient: isLenient)
    }
}
