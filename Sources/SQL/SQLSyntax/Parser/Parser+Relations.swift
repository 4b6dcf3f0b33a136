internal import Base

/// Indexes, views, schemas, comments, TRUNCATE, VACUUM and LOCK.
extension Parser {
    /// CREATE of what holds rows or belongs to it; nil where it is something else. After CREATE.
    mutating func createRelation() throws(LeibrixError) -> TableStatement? {
        let start = index
        let orReplace = accept("or", "replace")
        // What an unlogged table may lose, one that is logged does not.
        if isAt("unlogged", "table") || isAt("unlogged", "sequence") { advance() }
        _ = accept("local") || accept("global")
        let isTemporary = accept("temporary") || accept("temp")
        if !isTemporary, accept("function") { return .createFunction(try createFunction(orReplace: orReplace)) }
        if !isTemporary, accept("procedure") { return .createFunction(try createFunction(orReplace: orReplace, isProcedure: true)) }
        if !isTemporary, accept("trigger") { return .createTrigger(try createTrigger(orReplace: orReplace)) }
        if accept("recursive", "view") {
            var view = try createView(orReplace: orReplace, isTemporary: isTemporary)
            guard !view.columns.isEmpty else {
                throw LeibrixError(.syntax, "a recursive view needs a list of columns", hint: "Write name (a, b) AS.", position: view.name.position)
            }
            view.isRecursive = true
            return .createView(view)
        }
        if orReplace {
            if accept("view") { return .createView(try createView(orReplace: true, isTemporary: isTemporary)) }
        } else if accept("table") {
            return try createTable(isTemporary: isTemporary)
        } else if accept("view") {
            return .createView(try createView(orReplace: false, isTemporary: isTemporary))
        } else if accept("sequence") {
            return try createSequence(isTemporary: isTemporary)
        } else if !isTemporary, isAt("index") || isAt("unique", "index") {
            return .createIndex(try createIndex())
        } else if !isTemporary, isAt("type") {
            return try createType()
        } else if !isTemporary, accept("domain") {
            return try createDomain()
        } else if !isTemporary, accept("schema") {
            return try createSchema()
        }
        while index > start { retreat() }
        return nil
    }

    private mutating func createView(orReplace: Bool, isTemporary: Bool) throws(LeibrixError) -> CreateView {
        let name = try objectName("a view")
        let columns = token.kind == .leftParen ? try nameList("a column") : []
        var view = CreateView(name: name, columns: columns, orReplace: orReplace, isTemporary: isTemporary, query: 0..<0)
        if accept("with") {
            for option in try options() {
                switch (option.name.name, option.value) {
                case ("security_invoker", _): view.isInvoker = try viewFlag(option)
                case ("security_barrier", _): view.isBarrier = try viewFlag(option)
                case ("check_option", .word(let word)) where ["local", "cascaded"].contains(word),
                    ("check_option", .string(let word)) where ["local", "cascaded"].contains(word):
                    view.checkOption = word
                default:
                    throw refusal(
                        of: "this option of a view",
                        "There are security_invoker, security_barrier, and check_option = local or cascaded.",
                        at: option.name.position)
                }
            }
        }
        try expect("as")
        guard !isAtEnd else { throw unexpected(wanted: "a query") }
        view.query = rest()
        // WITH [LOCAL | CASCADED] CHECK OPTION
        let last = Array(text.tokens(in: view.query).suffix(5))
        if let with = last.lastIndex(where: { text.isWord($0, "with") }), with > 0, last.suffix(2).map(text.lowered) == ["check", "option"] {
            view.checkOption = text.isWord(last[with + 1], "local") ? "local" : "cascaded"
            view.query = view.query.lowerBound..<last[with - 1].end
        }
        return view
    }

    /// pg_dump writes the value in quotes.
    func viewFlag(_ option: StatementOption) throws(LeibrixError) -> Bool {
        switch option.value {
        case .string(let word), .word(let word):
            if ["true", "t", "on", "yes", "1"].contains(word.lowercased()) { return true }
            if ["false", "f", "off", "no", "0"].contains(word.lowercased()) { return false }
        default: break
        }
        return try flag(option)
    }

    private mutating func createSchema() throws(LeibrixError) -> TableStatement {
        let exists = try ifNotExists()
        let name = isAt("authorization") ? nil : try identifier("a schema")
        let owner = accept("authorization") ? try identifier("a user") : nil
        var elements: [Range<Int>] = []
        while !exists, isAt("create") || isAt("grant") {
            let start = token.start
            repeat {
                if token.kind == .leftParen { _ = try balanced() } else { advance() }
            } while !isAtEnd && token.kind != .semicolon && !isAt("create") && (!isAt("grant") || isAt("grant", "option"))
            elements.append(start..<text.token(at: index - 1).end)
        }
        guard let name = name ?? owner else { throw unexpected(wanted: "a schema") }
        try expectEnd()
        return .createSchema(name, ifNotExists: exists, owner: owner, elements: elements)
    }

    private mutating func createIndex() throws(LeibrixError) -> CreateIndex {
        let start = position
        let isUnique = accept("unique")
        try expect("index")
        let isConcurrent = accept("concurrently")
        let exists = try ifNotExists()
        let name = isAt("on") ? nil : try identifier("an index")
        try expect("on")
        let table = try tableName()
        var method = "btree"
        if accept("using") { method = try identifier("an access method").name }
        try expect(.leftParen, "(")
        var keys = [try indexKey()]
        while accept(.comma) { keys.append(try indexKey()) }
        guard accept(.rightParen) else { throw unexpected(wanted: "\",\" or \")\"") }
        let include = accept("include") ? try nameList("a column") : []
        var nullsNotDistinct = false
        if accept("nulls") {
            nullsNotDistinct = accept("not")
            try expect("distinct")
        }
        if isAt("with"), token(after: 1).kind == .leftParen {
            advance()
            try storageParameters()
        }
        try tablespace()
        let condition = accept("where") ? try expression(crossingCommas: true) : nil
        try expectEnd()
        return CreateIndex(
            name: name, table: table, isUnique: isUnique, ifNotExists: exists, isConcurrent: isConcurrent, method: method, keys: keys,
            include: include, nullsNotDistinct: nullsNotDistinct, condition: condition, position: start)
    }

    /// column | (expression) | function(…), then COLLATE, an operator class, ASC or DESC, NULLS FIRST or LAST.
    mutating func indexKey() throws(LeibrixError) -> CreateIndex.Key {
        var key = CreateIndex.Key(column: nil, expression: nil, isDescending: false, nullsFirst: nil)
        if token.kind == .leftParen {
            key.expression = try balanced()
        } else if token.isName, token(after: 1).kind == .leftParen {
            let start = token.start
            advance()
            _ = try balanced()
            key.expression = start..<text.token(at: index - 1).end
        } else {
            key.column = try identifier("a column")
        }
        if accept("collate") { _ = try objectName("a collation") }
        if token.kind == .word, !isAt("asc"), !isAt("desc"), !isAt("nulls") {
            let at = position
            let name = try objectName("an operator class", partsMax: 2).last.name
            guard name.hasSuffix("_ops") else { throw unexpectedAt(at, name) }
            key.operatorClass = name
        }
        if accept("desc") { key.isDescending = true } else { _ = accept("asc") }
        if accept("nulls") { key.nullsFirst = try expectOne(of: ["first", "last"]) == "first" }
        return key
    }

    private func unexpectedAt(_ position: Int, _ name: String) -> LeibrixError {
        LeibrixError(.syntax, "syntax error at or near \"\(name)\"", hint: "Write ASC, DESC or NULLS FIRST.", position: position)
    }

    /// DROP TABLE, INDEX, SEQUENCE, VIEW, SCHEMA; nil where it is something else. After DROP.
    mutating func dropRelation() throws(LeibrixError) -> TableStatement? {
        if let word = functionWord() { return try dropFunctions(word) }
        if accept("trigger") { return try dropTrigger() }
        let kinds: [(String, RelationKind)] = [
            ("table", .table), ("index", .index), ("sequence", .sequence), ("view", .view), ("schema", .schema), ("type", .type),
            ("domain", .domain),
        ]
        guard let kind = kinds.first(where: { isAt($0.0) })?.1 else { return nil }
        advance()
        if kind == .index { _ = accept("concurrently") }
        let exists = try ifExists()
        let what = "a \(kind.rawValue.lowercased())"
        var names = [try objectName(what)]
        while accept(.comma) { names.append(try objectName(what)) }
        let cascade = cascade()
        try expectEnd()
        return .drop(DropRelations(kind: kind, names: names, ifExists: exists, cascade: cascade))
    }

    mutating func truncate() throws(LeibrixError) -> TableStatement {
        advance()
        _ = accept("table")
        let names = try objectNames("a table")
        var restart = false
        if accept("restart") {
            try expect("identity")
            restart = true
        } else if accept("continue") {
            try expect("identity")
        }
        let cascade = cascade()
        try expectEnd()
        return .truncate(Truncate(names: names, restartIdentity: restart, cascade: cascade))
    }

    mutating func comment() throws(LeibrixError) -> Statement {
        advance()
        try expect("on")
        if accept("extension") {
            let name = try identifier("an extension")
            _ = try commentText()
            return .extensions(.comment, [name], isLenient: false)
        }
        guard accept("trigger") else { return .table(try commentOnObject()) }
        let name = try identifier("a trigger")
        try expect("on")
        return .table(.commentTrigger(name, on: try objectName("a table"), try commentText()))
    }

    private mutating func commentOnObject() throws(LeibrixError) -> TableStatement {
        if let word = functionWord() { return .alterFunction(try functionName(word), word: word, .comment(try commentText())) }
        let words: [(String, RelationKind)] = [
            ("table", .table), ("column", .column), ("index", .index), ("sequence", .sequence), ("view", .view), ("schema", .schema),
            ("constraint", .constraint), ("type", .type), ("domain", .domain),
        ]
        if isAt("materialized", "view") { advance() }
        let word = try expectOne(of: words.map(\.0))
        let kind = words.first { $0.0 == word }!.1
        let name = try objectName("a \(word)", partsMax: kind == .column ? 4 : 3)
        var table: ObjectName?
        if kind == .constraint {
            try expect("on")
            table = try objectName("a table")
        }
        return .comment(CommentOn(kind: kind, name: name, table: table, text: try commentText()))
    }

    /// IS 'text' or IS NULL, to the end.
    mutating func commentText() throws(LeibrixError) -> String? {
        try expect("is")
        var comment: String?
        if !accept("null") {
            guard token.isString, let value = text.stringValue(token) else { throw unexpected(wanted: "a string or NULL") }
            comment = value.isEmpty ? nil : value
            advance()
        }
        try expectEnd()
        return comment
    }

    /// VACUUM, ANALYZE, REINDEX, CLUSTER, CHECKPOINT.
    mutating func maintenance(_ word: String) throws(LeibrixError) -> TableStatement {
        let start = position
        advance()
        var command = Maintenance(command: .vacuum, analyzes: false, isFull: false, names: [], position: start)
        switch word {
        case "vacuum": try vacuumOptions(&command)
        case "analyze", "analyse":
            command.command = .analyze
            if token.kind == .leftParen { _ = try options() } else { _ = accept("verbose") }
        case "reindex":
            command.command = .reindex
            if token.kind == .leftParen { _ = try options() }
            command.kind = try expectOne(of: ["table", "index", "schema", "database"])
            _ = accept("concurrently")
        case "checkpoint": command.command = .checkpoint
        default:
            command.command = .cluster
            throw refusal(of: "CLUSTER", "Rows are found by the index wherever they lie.", at: start)
        }
        if !isAtEnd, token.kind != .semicolon, command.command != .checkpoint {
            repeat {
                command.names.append(try tableName())
                if token.kind == .leftParen { _ = try nameList("a column") }
            } while accept(.comma)
        }
        try expectEnd()
        return .maintenance(command)
    }

    private mutating func vacuumOptions(_ command: inout Maintenance) throws(LeibrixError) {
        if token.kind == .leftParen {
            let known = [
                "full", "freeze", "verbose", "analyze", "disable_page_skipping", "skip_locked", "index_cleanup", "process_toast", "truncate",
                "parallel",
            ]
            for option in try options() {
                guard known.contains(option.name.name) else {
                    throw LeibrixError(.syntax, "unrecognized VACUUM option \"\(option.name.name)\"", hint: "Use ANALYZE or FULL.", position: option.name.position)
                }
                if option.name.name == "full" { command.isFull = try flag(option) }
                if option.name.name == "analyze" { command.analyzes = try flag(option) }
            }
            return
        }
        command.isFull = accept("full")
        _ = accept("freeze")
        _ = accept("verbose")
        command.analyzes = accept("analyze") || accept("analyse")
    }

    mutating func lock() throws(LeibrixError) -> TableStatement {
        advance()
        _ = accept("table")
        let names = try objectNames("a table")
        var mode = "access exclusive"
        if accept("in") {
            var words: [String] = []
            while token.kind == .word, !isAt("mode") {
                words.append(text.lowered(token))
                advance()
            }
            try expect("mode")
            mode = words.joined(separator: " ")
        }
        let modes = [
            "access share", "row share", "row exclusive", "share update exclusive", "share", "share row exclusive", "exclusive", "access exclusive",
        ]
        guard modes.contains(mode) else {
            throw LeibrixError(.syntax, "\"\(mode)\" is no mode of LOCK TABLE", hint: "Use one of \(modes.joined(separator: ", ").uppercased()).", position: position)
        }
        let noWait = accept("nowait")
        try expectEnd()
        return .lock(LockTables(names: names, mode: mode, noWait: noWait))
    }
}
