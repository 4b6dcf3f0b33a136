internal import Base

extension Parser {
    /// Behind CREATE, ALTER or DROP; nil, with nothing read, for a statement that is not about row policies.
    mutating func policy(_ verb: String) throws(LeibrixError) -> PolicyStatement? {
        guard ["create", "alter", "drop"].contains(verb), accept("policy") else {
            return verb == "alter" ? try rowSecurity() : nil
        }
        let isLenient = try verb == "drop" ? ifExists() : false
        let name = try identifier("a policy").name
        try expect("on")
        var policy = PolicyStatement(
            tag: "\(verb.uppercased()) POLICY", dataset: try objectName("a dataset"), action: .alter(name))
        if verb == "drop" {
            policy.action = .drop(name, ifExists: isLenient)
            _ = cascade()
        } else if verb == "alter", accept("rename", "to") {
            policy.action = .rename(name, to: try identifier("a policy").name)
        } else {
            if verb == "create" { policy.action = .create(name, isRestrictive: try policyKind()) }
            if accept("to") { repeat { policy.roles.append(try identifier("a role")) } while accept(.comma) }
            if accept("using") { policy.condition = text.string(try balanced()) }
            if isAt("with", "check") { throw refusal(of: "WITH CHECK", "Datasets are read-only.", at: position) }
            if policy.condition == nil, verb == "create" || policy.roles.isEmpty { throw unexpected(wanted: "USING") }
        }
        try expectEnd()
        return policy
    }

    /// [AS PERMISSIVE | RESTRICTIVE] [FOR ALL | SELECT]; true for a restrictive one.
    private mutating func policyKind() throws(LeibrixError) -> Bool {
        let kind = try accept("as") ? expectOne(of: ["permissive", "restrictive"]) : nil
        if accept("for"), !accept("all"), !accept("select") {
            throw refusal(of: "a policy for changes", "Datasets are read-only: write FOR SELECT.", at: position)
        }
        return kind == "restrictive"
    }

    /// DATASET | TABLE name ENABLE | DISABLE ROW LEVEL SECURITY
    private mutating func rowSecurity() throws(LeibrixError) -> PolicyStatement? {
        var reader = self
        guard isAt("dataset") || isAt("table") else { return nil }
        reader.advance()
        guard let name = try? reader.objectName("a dataset") else { return nil }
        let enables = reader.accept("enable", "row")
        guard enables || reader.accept("disable", "row") else { return nil }
        let tag = "ALTER \(text.lowered(token).uppercased())"
        self = reader
        try expect("level")
        try expect("security")
        try expectEnd()
        return PolicyStatement(tag: tag, dataset: name, action: .setRowSecurity(enables))
    }
}
