internal import Base

/// GRANT and REVOKE: of roles, and of privileges on relations, sequences, schemas and the database.
extension Parser {
    mutating func grant(_ verb: String) throws(LeibrixError) -> AdministrationStatement {
        try grant(verb) { (parser, words) throws(LeibrixError) in try parser.grantedObjects(words) }
    }

    /// [FOR ROLE names] [IN SCHEMA names] GRANT … ON TABLES TO …
    mutating func defaultPrivileges() throws(LeibrixError) -> AdministrationStatement {
        var (creators, schemas): ([Identifier], [Identifier]) = ([], [])
        while isAt("for") || isAt("in") {
            if accept("in", "schema") {
                repeat { schemas.append(try identifier("a schema")) } while accept(.comma)
            } else {
                try expect("for")
                _ = try expectOne(of: ["role", "user"])
                repeat { creators.append(try identifier("a user")) } while accept(.comma)
            }
        }
        let statement = try grant(try expectOne(of: ["grant", "revoke"])) { [creators, schemas] (parser, words) throws(LeibrixError) in
            .defaults(words, kind: try parser.expectOne(of: ["tables", "sequences", "functions", "routines"]), creators: creators, schemas: schemas)
        }
        switch statement {
        case .grant(let grant) where grant.isOfRole, .revoke(let grant) where grant.isOfRole:
            throw LeibrixError(.syntax, "roles are no default privileges", hint: "Write GRANT SELECT ON TABLES TO ….", position: grant.position)
        default: return statement
        }
    }

    /// Reads what stands behind ON, given the privileges.
    private typealias Objects = (inout Parser, String) throws(LeibrixError) -> GrantStatement.Privilege

    private mutating func grant(_ verb: String, _ objects: Objects) throws(LeibrixError) -> AdministrationStatement {
        let start = position
        let isGrant = verb == "grant"
        var isOption = false
        if !isGrant, isAt("grant", "option") || isAt("admin", "option") {
            advance()
            advance()
            try expect("for")
            isOption = true
        }
        var columns: [Identifier] = []
        let privilege = try privilege(objects, &columns)
        try expect(isGrant ? "to" : "from")
        var users = [try grantee()]
        while accept(.comma) { users.append(try grantee()) }
        if isGrant, accept("with") {
            _ = try expectOne(of: ["grant", "admin"])
            try expect("option")
            isOption = true
        }
        if accept("granted") {
            try expect("by")
            throw refusal(of: "GRANTED BY", "Who runs the statement grants.", at: position)
        }
        var statement = GrantStatement(privilege: privilege, users: users, position: start)
        if case .role = privilege, isOption { throw refusal(of: "ADMIN OPTION", "Administrators grant roles.", at: start) }
        statement.isOption = isOption
        statement.columns = columns
        statement.cascade = isGrant ? false : cascade()
        try expectEnd()
        return isGrant ? .grant(statement) : .revoke(statement)
    }

    /// [GROUP] name, PUBLIC, CURRENT_USER
    private mutating func grantee() throws(LeibrixError) -> Identifier {
        if isAt("group"), token(after: 1).isName, !text.isWord(token(after: 1), "with") { advance() }
        return try identifier("a user")
    }

    private mutating func privilege(_ objects: Objects, _ columns: inout [Identifier]) throws(LeibrixError)
        -> GrantStatement.Privilege
    {
        let first = try identifier("a privilege or role")
        var name = first.name.uppercased()
        if name == "ALL" { _ = accept("privileges") }
        while accept(.comma) { name += ", " + (try identifier("a privilege")).name.uppercased() }
        if name == "SELECT" || name == "ALL", accept(.leftParen) {
            repeat { columns.append(try identifier("a column")) } while accept(.comma)
            try expect(.rightParen, ")")
            if accept("on") { return try objects(&self, name) }
        }
        if token.kind == .leftParen || !columns.isEmpty {
            throw refusal(of: "GRANT of columns", "Grant the whole relation, or a view of the columns.", at: position)
        }
        guard accept("on") else { return .role(first) }
        return try objects(&self, name)
    }

    private mutating func grantedObjects(_ name: String) throws(LeibrixError) -> GrantStatement.Privilege {
        if accept("all") {
            let kind = try expectOne(of: ["datasets", "tables", "sequences", "functions", "procedures", "routines"])
            var schemas: [Identifier] = []
            if accept("in") {
                try expect("schema")
                repeat { schemas.append(try identifier("a schema")) } while accept(.comma)
            }
            if ["functions", "procedures", "routines"].contains(kind) { return .functions(name, word: kind.dropLast().uppercased(), [], schemas: schemas) }
            return .allRelations(name, schemas: schemas, areSequences: kind == "sequences")
        }
        if isAt("schema") || isAt("database") {
            let isSchema = isAt("schema")
            advance()
            var names = [try identifier("a schema or database")]
            while accept(.comma) { names.append(try identifier("a schema or database")) }
            return isSchema ? .schema(name, names) : .database(name, names)
        }
        if token(after: 1).isName, !text.isWord(token(after: 1), "to"), !text.isWord(token(after: 1), "from"), let word = functionWord() {
            var names = [try functionName(word)]
            while accept(.comma) { names.append(try functionName(word)) }
            return .functions(name, word: word, names, schemas: [])
        }
        if name == "SET" || name == "ALL", isAt("parameter"), token(after: 1).isName,
            !["to", "from"].contains(where: { text.isWord(token(after: 1), $0) })
        {
            advance()
            let start = position
            var parts = [try identifier("a parameter").name]
            while accept(.dot) { parts.append(try identifier("a parameter").name) }
            return .parameter(Identifier(parts.joined(separator: ".").lowercased(), position: start))
        }
        for kind in ["language", "type", "domain", "tablespace", "foreign", "parameter", "large"] where isAt(kind) {
            guard token(after: 1).isName else { break }
            throw refusal(of: "GRANT on a \(kind)", "Privileges are those of tables, views, sequences, functions and schemas.", at: position)
        }
        let isSequence = accept("sequence")
        if !isSequence { _ = accept("dataset") || accept("table") }
        var relations = [try objectName("a relation")]
        while accept(.comma) { relations.append(try objectName("a relation")) }
        return isSequence ? .sequence(name, relations) : .relation(name, relations)
    }
}
