internal import Base

extension Parser {
    private static let sourcePartsMax = 8

    /// nil, with nothing consumed, for a statement of another kind.
    mutating func datasetStatement(_ verb: String) throws(LeibrixError) -> DatasetStatement? {
        let statement: DatasetStatement
        switch verb {
        case "show" where acceptAfterVerb("tables", "from") || acceptAfterVerb("tables", "in"):
            statement = .showTables(from: try objectName("a catalog", partsMax: Self.sourcePartsMax))
        case "show" where acceptAfterVerb("create", "dataset"): statement = .showCreate(try objectName("a dataset"))
        case "import" where acceptAfterVerb("datasets"): statement = .importDatasets(try datasetImport())
        case "import" where acceptAfterVerb("mirrors"): statement = .importMirrors(try datasetImport())
        case "alter" where acceptAfterVerb("catalog"):
            statement = .alterCatalog(try identifier("a catalog"), options: try setOptions())
        case "create" where acceptAfterVerb("or", "replace", "catalog"):
            statement = .replaceCatalog(try identifier("a catalog"), options: try withOptions(required: true))
        case "create" where acceptAfterVerb("or", "replace", "dataset"):
            statement = .replace(try datasetDefinition(ifNotExists: false))
        case "comment" where acceptAfterVerb("on", "dataset"):
            statement = .comment(try objectName("a dataset"), column: nil, text: try commentText())
        default: return nil
        }
        try expectEnd()
        return statement
    }

    private mutating func acceptAfterVerb(_ words: String...) -> Bool {
        guard zip(1..., words).allSatisfy({ text.isWord(token(after: $0), $1) }) else { return false }
        for _ in 0...words.count { advance() }
        return true
    }

    /// name [(column | key, …)] FROM source [WHERE condition] [WITH (…)]
    ///
    /// The list and the condition become the options `columns` and `where`.
    mutating func datasetDefinition(ifNotExists: Bool, of kind: String = "dataset") throws(LeibrixError)
        -> CreateDataset
    {
        let name = try objectName("a \(kind)")
        var options: [StatementOption] = []
        func add(_ name: String, at position: Int, _ value: OptionValue) {
            let name = Identifier(name, position: position)
            options.append(StatementOption(name: name, value: value, position: position))
        }
        var keys: [ConstraintSyntax] = []
        if token.kind == .leftParen {
            let start = position
            let columns = try kind == "dataset" ? datasetColumns(keys: &keys) : nameList("a column")
            if !columns.isEmpty { add("columns", at: start, .list(columns.map { .string($0.name) })) }
        }
        if isAt("as") {
            let verb = "CREATE \(kind.uppercased())"
            let hint = "Write \(verb) name (columns) FROM catalog.table WHERE condition, and compute in a view."
            throw refusal(of: "\(verb) … AS", hint, at: position)
        }
        try expect("from")
        let source = try objectName("a source table", partsMax: Self.sourcePartsMax)
        if accept("where") {
            let (start, first) = (position, index)
            while !isAtEnd, token.kind != .semicolon, !(isAt("with") && token(after: 1).kind == .leftParen) {
                advance()
            }
            guard index > first else { throw unexpected(wanted: "a condition") }
            add("where", at: start, .string(text.string(text.span(first, index))))
        }
        options += try withOptions(required: false)
        return CreateDataset(name: name, ifNotExists: ifNotExists, source: source, options: options, keys: keys)
    }

    /// name RENAME TO name | name SET SCHEMA schema | name SET (…) | name ADD … | name DROP …
    mutating func datasetAlteration() throws(LeibrixError) -> AdministrationStatement {
        let name = try objectName("a dataset")
        let statement: DatasetStatement
        if accept("rename") {
            try expect("to")
            statement = .rename(name, to: try identifier("a dataset"))
        } else if accept("set", "schema") {
            statement = .move(name, toSchema: try identifier("a schema"))
        } else if let change = try datasetKeyChange() {
            statement = .changeKey(name, change)
        } else {
            return .alterDataset(name, options: try setOptions())
        }
        try expectEnd()
        return .dataset(statement)
    }

    /// What follows REFRESH DATASET.
    mutating func datasetRefresh() throws(LeibrixError) -> DatasetRefresh {
        var refresh = DatasetRefresh()
        repeat {
            var target = DatasetRefresh.Target(name: try objectName("a dataset"))
            if accept("snapshot") {
                let written: String = text.string(text.span(index, index + 1))
                let number: String? = written.allSatisfy(\.isNumber) && !isAtEnd ? written : nil
                guard let id = token.isString ? text.stringValue(token) : number else {
                    throw unexpected(wanted: "a snapshot's id")
                }
                advance()
                target.snapshot = id
            }
            refresh.targets.append(target)
        } while accept(.comma)
        refresh.isFull = accept("full")
        refresh.acceptsShrink = accept("force")
        if accept("returning") {
            guard acceptSymbol("*") else { throw unexpected(wanted: "*") }
            refresh.returnsReceipts = true
        }
        try expectEnd()
        return refresh
    }

    /// FROM catalog[.namespace] [LIMIT TO (…) | EXCEPT (…)] [INTO schema] [WITH (…)]
    private mutating func datasetImport() throws(LeibrixError) -> DatasetStatement.Import {
        try expect("from")
        var statement = DatasetStatement.Import(source: try objectName("a catalog", partsMax: Self.sourcePartsMax))
        if accept("limit", "to") {
            statement.limitTo = try sourceTables()
        } else if accept("except") {
            statement.except = try sourceTables()
        }
        if accept("into") { statement.schema = try identifier("a schema") }
        statement.options = try withOptions(required: false)
        return statement
    }

    private mutating func sourceTables() throws(LeibrixError) -> [ObjectName] {
        var names: [ObjectName] = []
        try expect(.leftParen, "(")
        repeat { names.append(try objectName("a table", partsMax: Self.sourcePartsMax)) } while accept(.comma)
        try expect(.rightParen, ")")
        return names
    }
}
