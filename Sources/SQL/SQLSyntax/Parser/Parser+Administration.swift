internal import Base

extension Parser {
    /// CREATE, ALTER, DROP, REFRESH, GRANT and REVOKE.
    mutating func administration(_ verb: String) throws(LeibrixError) -> Statement {
        advance()
        if let policy = try policy(verb) { return .administration(.policy(policy)) }
        if let saved = try DefinitionGrammar.saved(verb, &self) { return .administration(.saved(saved)) }
        switch verb {
        case "create": return try create()
        case "alter": return try alter()
        case "drop": return try drop()
        case "refresh":
            if accept("mirror") { return try refreshMirror() }
            if accept("materialized") {
                try expect("view")
                return .stream(.refreshView(try refreshedView()))
            }
            guard accept("dataset") else { throw unexpected(oneOf: ["dataset", "materialized"]) }
            return .administration(.refreshDataset(try datasetRefresh()))
        default: return .administration(try grant(verb))
        }
    }

    /// EXTENSION [IF NOT EXISTS] name [WITH] [SCHEMA name] [VERSION version] [CASCADE]
    private mutating func createExtension() throws(LeibrixError) -> Statement {
        let exists = try ifNotExists()
        let name = try identifier("an extension")
        _ = accept("with")
        if accept("schema") { _ = try identifier("a schema") }
        if accept("version") { advance() }
        _ = accept("cascade")
        try expectEnd()
        return .extensions(.create, [name], isLenient: exists)
    }

    private mutating func dropExtension() throws(LeibrixError) -> Statement {
        let exists = try ifExists()
        var names: [Identifier] = []
        repeat { names.append(try identifier("an extension")) } while accept(.comma)
        if isAt("cascade") { throw refusal(of: "DROP EXTENSION … CASCADE", "Extensions come with the server: drop the columns that use one.", at: position) }
        _ = accept("restrict")
        try expectEnd()
        return .extensions(.drop, names, isLenient: exists)
    }

    /// VIEW [CONCURRENTLY] name [WITH DATA]
    private mutating func create() throws(LeibrixError) -> Statement {
        if accept("dataset") { return .administration(try createDataset()) }
        if accept("catalog") {
            let exists = try ifNotExists()
            let name = try identifier("a catalog")
            return .administration(.createCatalog(name, ifNotExists: exists, options: try withOptions(required: true)))
        }
        if accept("tenant") {
            let exists = try ifNotExists()
            let name = try identifier("a tenant")
            return .administration(.createTenant(name, ifNotExists: exists, options: try withOptions(required: false)))
        }
        if accept("rollup") { return .administration(try createRollup()) }
        if accept("database") { return .administration(try createDatabase()) }
        if accept("user") {
            let exists = try ifNotExists()
            let name = try identifier("a user")
            return .administration(.createUser(name, ifNotExists: exists, try userAttributes(), isRole: false))
        }
        if accept("role") || accept("group") {
            let exists = try ifNotExists()
            let name = try identifier("a role")
            var attributes = try userAttributes()
            attributes.canLogIn = attributes.canLogIn ?? false
            return .administration(.createUser(name, ifNotExists: exists, attributes, isRole: true))
        }
        if let object = try createStreamObject() { return object }
        if let relation = try createRelation() { return .table(relation) }
        if accept("extension") { return try createExtension() }
        return .refused(try refusedObject("create"))
    }

    private mutating func createDataset() throws(LeibrixError) -> AdministrationStatement {
        let exists = try ifNotExists()
        return .createDataset(try datasetDefinition(ifNotExists: exists))
    }

    private mutating func alter() throws(LeibrixError) -> Statement {
        if accept("dataset") { return .administration(try datasetAlteration()) }
        if accept("tenant") {
            let name = try identifier("a tenant")
            return .administration(.alterTenant(name, options: try setOptions()))
        }
        if accept("source") { return .stream(try inStreams { (parser) throws(LeibrixError) in try parser.alterSource() }) }
        if accept("sink") {
            let name = try objectName("a sink")
            if isAt("set") { return .stream(.alterSink(name, try setOptions())) }
            if accept("continue") {
                let allowsRepeats = accept("with", "repeats")
                try expectEnd()
                return .stream(.continueSink(name, allowsRepeats: allowsRepeats))
            }
            return .stream(.pauseSink(name, isPaused: try pauseOrResume()))
        }
        if accept("mirror") { return try alterMirror() }
        if accept("table") { return .table(try alterTable()) }
        if accept("default", "privileges") { return .administration(try defaultPrivileges()) }
        if let word = functionWord() { return .table(try alterFunction(word)) }
        if accept("trigger") { return .table(try renameTrigger()) }
        if accept("sequence") { return .table(try alterSequence()) }
        if accept("view") { return .table(try alterNamed(.view)) }
        if accept("materialized", "view") { return .table(try alterNamed(.view, isMaterialized: true)) }
        if accept("index") { return .table(try alterNamed(.index)) }
        if accept("type") { return .table(try alterType()) }
        if accept("domain") { return .table(try alterDomain()) }
        if accept("schema") { return .table(try alterNamed(.schema)) }
        if isAt("user") || isAt("role") {
            let isRole = isAt("role")
            advance()
            let name = try identifier("a user")
            if isAt("in", "database") { throw refusal(of: "ALTER USER … IN DATABASE", "Leave IN DATABASE out: the setting is for all.", at: position) }
            if isAt("set") && !isAtRoleLimits || isAt("reset") {
                let (setting, value) = try roleSetting()
                return .administration(.alterUserSetting(name, setting, value, isRole: isRole))
            }
            if isAt("rename") { throw refusal(of: "ALTER USER … RENAME", "Create another user, and drop this one.", at: position) }
            let attributes = try userAttributes()
            guard attributes != UserAttributes() else { throw unexpected(oneOf: Parser.userWords) }
            return .administration(.alterUser(name, attributes, isRole: isRole))
        }
        return .refused(try refusedObject("alter"))
    }

    private mutating func drop() throws(LeibrixError) -> Statement {
        if let object = try inStreams({ (parser) throws(LeibrixError) in try parser.dropStreamObject() }) { return object }
        if let relation = try dropRelation() { return .table(relation) }
        if accept("rollup") { return .administration(try dropRollup()) }
        if accept("database") { return .administration(try dropDatabase()) }
        if accept("extension") { return try dropExtension() }
        let isRole = isAt("role") || isAt("group")
        let kind = isRole ? "user" : text.lowered(token)
        guard ["dataset", "catalog", "tenant", "user"].contains(kind), token.kind == .word else {
            return .refused(try refusedObject("drop"))
        }
        advance()
        let exists = try ifExists()
        let name = try objectName("a \(kind)", partsMax: kind == "dataset" ? 3 : 1)
        var users = [name.last]
        while kind == "user", accept(.comma) { users.append(try identifier("a user")) }
        if isAt("cascade") {
            throw LeibrixError(
                .notSupported, "DROP \(kind.uppercased()) does not cascade", hint: "Drop what depends on it first.", position: position)
        }
        _ = accept("restrict")
        try expectEnd()
        switch kind {
        case "dataset": return .administration(.dropDataset(name, ifExists: exists))
        case "catalog": return .administration(.dropCatalog(name.last, ifExists: exists))
        case "tenant": return .administration(.dropTenant(name.last, ifExists: exists))
        default: return .administration(.dropUser(users, ifExists: exists, isRole: isRole))
        }
    }

    /// [WITH (…)] to the end.
    mutating func withOptions(required: Bool) throws(LeibrixError) -> [StatementOption] {
        guard required || !isAtEnd else { return [] }
        try expect("with")
        let options = try options()
        try expectEnd()
        return options
    }

    /// SET (…) or WITH (…), with at least one option.
    mutating func setOptions() throws(LeibrixError) -> [StatementOption] {
        guard accept("set") || accept("with") else { throw unexpected(oneOf: ["set", "with"]) }
        let options = try options()
        guard !options.isEmpty else {
            throw LeibrixError(.syntax, "there is nothing to change", hint: "Name at least one option.", position: position)
        }
        try expectEnd()
        return options
    }

    static let userWords = [
        "password", "tenant", "superuser", "nosuperuser", "admin", "noadmin", "login", "nologin", "in", "inherit", "nocreatedb", "nocreaterole",
        "noreplication", "nobypassrls", "connection", "createdb", "createrole", "replication", "bypassrls", "noinherit", "valid", "role", "user", "sysid",
        "trusted_sql", "notrusted_sql",
    ]
    /// What PostgreSQL's roles may have and these never do.
    private static let refusedUserWords: Set<String> = ["createrole", "replication", "bypassrls", "noinherit", "valid", "role", "user", "sysid"]

    private var isAtRoleLimits: Bool { (isAt("with") || isAt("set")) && token(after: 1).kind == .leftParen }

    private mutating func userAttributes() throws(LeibrixError) -> UserAttributes {
        var attributes = UserAttributes()
        if !isAtRoleLimits { _ = accept("with") }
        while !isAtEnd && token.kind != .semicolon {
            if isAtRoleLimits {
                attributes.limits = try setOptions()
                break
            }
            if accept("encrypted") { guard isAt("password") else { throw unexpected(wanted: "PASSWORD") } }
            let start = position
            let word = try expectOne(of: Parser.userWords)
            switch word {
            case "password": attributes.password = .some(try password())
            case "tenant": attributes.tenant = try identifier("a tenant")
            case "superuser", "admin": attributes.isAdmin = true
            case "nosuperuser", "noadmin": attributes.isAdmin = false
            case "createdb": attributes.createsDatabases = true
            case "nocreatedb": attributes.createsDatabases = false
            case "trusted_sql", "notrusted_sql": attributes.hasTrustedSQL = word == "trusted_sql"
            case "login": attributes.canLogIn = true
            case "nologin": attributes.canLogIn = false
            case "in":
                _ = try expectOne(of: ["role", "group"])
                repeat { attributes.memberOf.append(try identifier("a role")) } while accept(.comma)
            case "connection":
                try expect("limit")
                guard try signedInteger() == -1 else {
                    throw refusal(of: "CONNECTION LIMIT", "CREATE TENANT … WITH (concurrency = n) bounds statements.", at: start)
                }
            case let other where Parser.refusedUserWords.contains(other):
                throw refusal(of: other.uppercased(), "Roles log in, are administrators, and are members of each other; nothing else.", at: start)
            default: break
            }
        }
        return attributes
    }

    private mutating func password() throws(LeibrixError) -> String? {
        if accept("null") { return nil }
        guard token.isString, let value = text.stringValue(token) else { throw unexpected(wanted: "a password in single quotes") }
        guard !value.isEmpty else {
            throw LeibrixError(.invalidOption, "the password is empty", hint: "Use PASSWORD NULL for none.", position: position)
        }
        advance()
        return value
    }
}
