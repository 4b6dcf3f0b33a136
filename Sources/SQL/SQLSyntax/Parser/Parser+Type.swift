internal import Base

/// CREATE TYPE, CREATE DOMAIN and ALTER TYPE.
extension Parser {
    mutating func createType() throws(LeibrixError) -> TableStatement {
        let start = position
        advance()
        let name = try objectName("a type")
        if isAt("as"), token(after: 1).kind == .leftParen { return .createComposite(name, fields: try compositeFields()) }
        guard accept("as"), accept("enum") else {
            throw refusal(of: "CREATE TYPE of this kind", "CREATE TYPE name AS ENUM ('a', 'b'), or AS (x integer, y text).", at: start)
        }
        try expect(.leftParen, "(")
        var labels: [String] = []
        while token.isString, let label = text.stringValue(token) {
            advance()
            labels.append(label)
            if !accept(.comma) { break }
        }
        guard accept(.rightParen) else { throw unexpected(wanted: "a label in single quotes, \",\" or \")\"") }
        try expectEnd()
        return .createEnum(name, labels: labels)
    }

    /// AS (name type, …)
    private mutating func compositeFields() throws(LeibrixError) -> [ColumnSyntax] {
        advance()
        advance()
        var fields: [ColumnSyntax] = []
        repeat { fields.append(try field(named: try identifier("a field"))) } while accept(.comma)
        guard accept(.rightParen) else { throw unexpected(wanted: "\",\" or \")\"") }
        try expectEnd()
        return fields
    }

    private mutating func field(named name: Identifier) throws(LeibrixError) -> ColumnSyntax {
        ColumnSyntax(name: name, type: try typeName(), identityOptions: SequenceOptions(), constraints: [])
    }

    /// After the word, and ATTRIBUTE.
    private mutating func alterField(_ word: String) throws(LeibrixError) -> AlterTypeAction {
        let ifExists = word == "drop" && accept("if", "exists")
        let name = try identifier("a field")
        switch word {
        case "add": return .addField(try field(named: name))
        case "drop": return .dropField(name, ifExists: ifExists)
        case "rename":
            try expect("to")
            return .renameField(name, to: try identifier("a field"))
        default:
            _ = accept("set", "data")
            try expect("type")
            return .retypeField(try field(named: name))
        }
    }

    /// After CREATE DOMAIN.
    mutating func createDomain() throws(LeibrixError) -> TableStatement {
        let name = try objectName("a domain")
        _ = accept("as")
        let column = try column(named: Identifier("value", position: name.position))
        let others = column.constraints.first { if case .check = $0.kind { false } else { true } }
        if let other = others { throw refusal(of: "this constraint of a domain", "Domains have NOT NULL, DEFAULT and CHECK.", at: other.position) }
        guard column.generated == nil, column.identity == nil else {
            throw refusal(of: "a generated domain", "Domains have NOT NULL, DEFAULT and CHECK.", at: name.position)
        }
        try expectEnd()
        return .createDomain(name, column)
    }

    /// After ALTER TYPE.
    mutating func alterType() throws(LeibrixError) -> TableStatement {
        let name = try objectName("a type")
        let action: AlterTypeAction
        switch try expectOne(of: ["add", "rename", "owner", "drop", "alter", "set"]) {
        case "set":
            try expect("schema")
            action = .setSchema(try identifier("a schema"))
        case let word where ["drop", "alter"].contains(word) || word != "owner" && isAt("attribute"):
            try expect("attribute")
            action = try alterField(word)
        case "add":
            try expect("value")
            let exists = try ifNotExists()
            let label = try label()
            let place: AlterTypeAction.Place = accept("before") ? .before(try self.label()) : accept("after") ? .after(try self.label()) : .end
            action = .addValue(label, ifNotExists: exists, place)
        case "rename":
            if accept("value") {
                let old = try label()
                try expect("to")
                action = .renameValue(old, to: try label())
            } else {
                try expect("to")
                action = .rename(to: try identifier("the type"))
            }
        default:
            try expect("to")
            action = .owner(try identifier("a user"))
        }
        try expectEnd()
        return .alterType(name, action)
    }

    /// After ALTER DOMAIN.
    mutating func alterDomain() throws(LeibrixError) -> TableStatement {
        let name = try objectName("a domain")
        let statement: TableStatement =
            if accept("rename", "to") {
                .alterDomain(name, .rename(to: try identifier("the domain")))
            } else if accept("set", "schema") {
                .alterDomain(name, .setSchema(try identifier("a schema")))
            } else if accept("owner", "to") {
                .alterDomain(name, .owner(try identifier("a user")))
            } else {
                .constrainDomain(name, try domainAction(Identifier("value", position: name.position)))
            }
        try expectEnd()
        return statement
    }

    private mutating func domainAction(_ value: Identifier) throws(LeibrixError) -> AlterTableAction {
        let start = position
        if accept("set", "default") { return .setDefault(value, try expression()) }
        if accept("drop", "default") { return .dropDefault(value) }
        if accept("validate", "constraint") { return .validateConstraint(try identifier("a constraint")) }
        if accept("drop", "constraint") {
            let exists = try ifExists()
            return .dropConstraint(try identifier("a constraint"), ifExists: exists, cascade: cascade())
        }
        let word = try expectOne(of: ["add", "set", "drop"])
        guard word == "add" else {
            try expect("not")
            try expect("null")
            return .setNotNull(value, word == "set")
        }
        let name = accept("constraint") ? try identifier("a constraint") : nil
        try expect("check")
        var constraint = ConstraintSyntax(name: name, kind: .check(try balanced()), position: start)
        constraint.isNotValid = accept("not", "valid")
        return .addConstraint(constraint)
    }

    private mutating func label() throws(LeibrixError) -> String {
        guard token.isString, let label = text.stringValue(token) else { throw unexpected(wanted: "a label in single quotes") }
        advance()
        return label
    }
}
