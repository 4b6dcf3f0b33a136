internal import Base

extension Parser {
    /// After ALTER TABLE.
    mutating func alterTable() throws(LeibrixError) -> TableStatement {
        if isAt("all") { throw refusal(of: "ALTER TABLE ALL", "Name one table.", at: position) }
        let exists = try ifExists()
        let name = try tableName()
        var actions: [AlterTableAction] = []
        if let action = try commonAction() {
            actions.append(action)
        } else if let action = try securityAction() {
            actions.append(action)
        } else if accept("rename") {
            actions.append(try renamePart())
        } else {
            repeat { actions.append(try alterAction()) } while accept(.comma)
        }
        try expectEnd()
        return .alter(AlterTable(kind: .table, name: name, ifExists: exists, actions: actions))
    }

    /// After ALTER VIEW or ALTER INDEX.
    mutating func alterNamed(_ kind: RelationKind, isMaterialized: Bool = false) throws(LeibrixError) -> TableStatement {
        let exists = try ifExists()
        let name = try objectName("a \(kind.rawValue.lowercased())")
        let action: AlterTableAction
        if let common = try commonAction() {
            action = common
        } else if kind == .view, accept("rename") {
            action = try renamePart()
        } else if kind == .view, !isMaterialized, let security = try securityAction() {
            action = security
        } else if kind == .index, accept("set") || accept("reset") {
            try storageParameters()
            action = .storage
        } else {
            throw unexpected(oneOf: ["rename", "set", "owner"])
        }
        try expectEnd()
        return .alter(AlterTable(kind: kind, name: name, ifExists: exists, actions: [action], isMaterialized: isMaterialized))
    }

    private mutating func securityAction() throws(LeibrixError) -> AlterTableAction? {
        let (isSet, names): (Bool, [String]) = (isAt("set"), ["security_invoker", "security_barrier"])
        guard isSet || isAt("reset"), names.contains(where: { text.isWord(token(after: 2), $0) }) else { return nil }
        advance()
        var flags: [String: Bool] = [:]
        for option in try options() {
            guard names.contains(option.name.name) else {
                throw refusal(
                    of: "this option of a view", "Set security_invoker or security_barrier.", at: option.name.position)
            }
            flags[option.name.name] = isSet ? try viewFlag(option) : false
        }
        return .setSecurity(isInvoker: flags["security_invoker"], isBarrier: flags["security_barrier"])
    }

    /// RENAME TO, SET SCHEMA and OWNER TO, which all relations have.
    mutating func commonAction() throws(LeibrixError) -> AlterTableAction? {
        if isAt("rename", "to") {
            advance()
            advance()
            return .rename(to: try identifier("the relation"))
        }
        if accept("set", "schema") { return .setSchema(try identifier("a schema")) }
        if accept("owner", "to") { return .owner(try identifier("a user")) }
        return nil
    }

    private mutating func renamePart() throws(LeibrixError) -> AlterTableAction {
        if accept("constraint") {
            let old = try identifier("a constraint")
            try expect("to")
            return .renameConstraint(old, to: try identifier("the constraint"))
        }
        if isAt("column"), !text.isWord(token(after: 1), "to") { advance() }
        let old = try identifier("a column")
        try expect("to")
        return .renameColumn(old, to: try identifier("the column"))
    }

    private static let actionWords = ["add", "drop", "alter", "validate", "set", "reset", "cluster", "enable", "disable", "owner", "replica", "attach", "detach"]

    private mutating func alterAction() throws(LeibrixError) -> AlterTableAction {
        let start = position
        switch try expectOne(of: Parser.actionWords) {
        case "add": return try addPart()
        case "drop": return try dropPart()
        case "attach": return try attachPartition()
        case "detach": return try detachPartition()
        case "alter":
            if accept("constraint") { return try alterConstraint() }
            return try alterColumn()
        case "validate":
            try expect("constraint")
            return .validateConstraint(try identifier("a constraint"))
        case "owner":
            try expect("to")
            return .owner(try identifier("a user"))
        case "set":
            if accept("without") {
                _ = try expectOne(of: ["cluster", "oids"])
                return .storage
            }
            if accept("logged") || accept("unlogged") { return .storage }
            if isAt("tablespace") || isAt("access") {
                throw refusal(of: "ALTER TABLE SET \(text.string(token).uppercased())", "Leave it out.", at: start)
            }
            let retention = try tableParameters()
            return retention.isEmpty ? .storage : .setRetention(retention)
        case "reset":
            return try tableParameters().isEmpty ? .storage : .resetRetention
        case "cluster":
            try expect("on")
            throw refusal(of: "CLUSTER ON", "Rows are found by the index wherever they lie.", at: start)
        case let word where ["enable", "disable"].contains(word) && isAt("trigger"):
            advance()
            let isAll = accept("all")
            return .setTrigger(isAll || accept("user") ? nil : try identifier("a trigger"), isEnabled: word == "enable", withForeignKeys: isAll)
        default:
            throw refusal(
                of: "this form of ALTER TABLE",
                "There are no rules or replicas. Set ROW LEVEL SECURITY in a statement of its own.", at: start)
        }
    }

    private mutating func addPart() throws(LeibrixError) -> AlterTableAction {
        let isConstraint =
            isAt("constraint") || isAt("primary", "key") || isAt("foreign", "key") || isAtExclusion
            || isAt("check") && token(after: 1).kind == .leftParen
            || isAt("unique") && (token(after: 1).kind == .leftParen || text.isWord(token(after: 1), "using") || text.isWord(token(after: 1), "nulls"))
        if isConstraint, let constraint = try tableConstraint() { return .addConstraint(constraint) }
        _ = accept("column")
        let exists = try ifNotExists()
        return .addColumn(try column(), ifNotExists: exists)
    }

    private mutating func dropPart() throws(LeibrixError) -> AlterTableAction {
        if accept("constraint") {
            let exists = try ifExists()
            let name = try identifier("a constraint")
            return .dropConstraint(name, ifExists: exists, cascade: cascade())
        }
        _ = accept("column")
        let exists = try ifExists()
        let name = try identifier("a column")
        return .dropColumn(name, ifExists: exists, cascade: cascade())
    }

    /// What is not said is NOT DEFERRABLE, as in PostgreSQL.
    private mutating func alterConstraint() throws(LeibrixError) -> AlterTableAction {
        let name = try identifier("a constraint")
        var (isDeferrable, isDeferred) = (false, false)
        repeat {
            if accept("not") {
                try expect("deferrable")
            } else if accept("initially") {
                isDeferred = try expectOne(of: ["deferred", "immediate"]) == "deferred"
                isDeferrable = isDeferrable || isDeferred
            } else {
                try expect("deferrable")
                isDeferrable = true
            }
        } while !isAtEnd && token.kind != .comma && token.kind != .semicolon
        return .alterConstraint(name, isDeferrable: isDeferrable, isDeferred: isDeferred)
    }

    private mutating func alterColumn() throws(LeibrixError) -> AlterTableAction {
        _ = accept("column")
        let name = try identifier("a column")
        if isAt("restart") || isAt("set") && (["generated"] + Parser.sequenceWords).contains(text.lowered(token(after: 1))) { return try identityOptions(name) }
        switch try expectOne(of: ["type", "set", "drop", "add"]) {
        case "type": return try columnType(name)
        case "set": return try columnSet(name)
        case "drop":
            switch try expectOne(of: ["default", "not", "identity", "expression"]) {
            case "default": return .dropDefault(name)
            case "not":
                try expect("null")
                return .setNotNull(name, false)
            case "identity": return .dropIdentity(name, ifExists: try ifExists())
            default: return .dropExpression(name, ifExists: try ifExists())
            }
        default:
            try expect("generated")
            let identity = try identityKind()
            try expect("as")
            try expect("identity")
            return .addIdentity(name, identity, try bracketedSequenceOptions())
        }
    }

    /// SET GENERATED …, SET of a sequence's options and RESTART, any number of them.
    private mutating func identityOptions(_ name: Identifier) throws(LeibrixError) -> AlterTableAction {
        var (kind, options): (ColumnSyntax.Identity?, _) = (nil, SequenceOptions())
        while isAt("restart") || accept("set") {
            if accept("generated") { kind = try identityKind() } else { options = try sequenceOptions(adding: options) }
        }
        return .setIdentity(name, kind, options)
    }

    private mutating func identityKind() throws(LeibrixError) -> ColumnSyntax.Identity {
        if accept("always") { return .always }
        try expect("by")
        try expect("default")
        return .byDefault
    }

    private mutating func bracketedSequenceOptions() throws(LeibrixError) -> SequenceOptions {
        guard accept(.leftParen) else { return SequenceOptions() }
        let options = try sequenceOptions()
        try expect(.rightParen, ")")
        return options
    }

    private mutating func columnType(_ name: Identifier) throws(LeibrixError) -> AlterTableAction {
        var type = try typeName()
        if accept("collate") { type.collation = try collation() }
        return .setType(name, type, using: accept("using") ? try expression() : nil)
    }

    private mutating func columnSet(_ name: Identifier) throws(LeibrixError) -> AlterTableAction {
        if accept("data") {
            try expect("type")
            return try columnType(name)
        }
        switch try expectOne(of: ["default", "not", "statistics", "storage", "compression"]) {
        case "default": return .setDefault(name, try expression())
        case "not":
            try expect("null")
            return .setNotNull(name, true)
        case "statistics":
            _ = try signedInteger()
            return .storage
        default:
            _ = try identifier("a way of storage")
            return .storage
        }
    }
}
