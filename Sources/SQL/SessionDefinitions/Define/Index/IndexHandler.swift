internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// CREATE INDEX.
struct IndexHandler: StatementWork {
    let context: StatementContext

    func createIndex(_ create: CreateIndex, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let table = try context.names.table(create.table)
        try context.privileges.requireOwner(table.owner, "table", table.name)
        try refuseParts(of: create)
        guard create.keys.count <= SyntaxLimits.columnsMax else {
            throw LeibrixError(
                .limitExceeded, "cannot use more than \(SyntaxLimits.columnsMax) columns in an index",
                hint: "Index fewer.", position: create.position, sqlState: "54011")
        }
        if create.isConcurrent, context.transaction.isBlock {
            throw LeibrixError(
                .failedTransaction, "CREATE INDEX CONCURRENTLY cannot run inside a transaction block", hint: "COMMIT first, or leave CONCURRENTLY out.",
                sqlState: "25001")
        }
        let builder = try await CreateTableHandler(context).builder(of: table, [], parsed)
        let fallback = MadeName(create.keys.map { Self.word(for: $0, parsed.text) }, "idx")
        if let name = create.name,
            context.tableCatalog.lookup(schema: table.schema, exactly: name.name) != nil
                || builder.reservedNames.contains(name.name)
        {
            guard create.ifNotExists else {
                throw LeibrixError(.duplicateRelation, "relation \"\(name.name)\" already exists", hint: "Choose another name.", position: name.position)
            }
            return Defined(notices: [LeibrixError(.duplicateRelation, "relation \"\(name.name)\" already exists, skipping")])
        }
        var altered = table
        var keys: [IndexDefinition.Key] = []
        for key in create.keys {
            keys.append(try await create.method == "gin" ? termsKey(key, of: &altered, parsed) : indexKey(key, of: &altered, parsed))
            keys[keys.count - 1].operatorClass = key.operatorClass
        }
        var condition: String?
        if let range = create.condition { condition = try await indexCondition(range, of: &altered, parsed) }
        let index = IndexDefinition(
            id: try context.requireTables().makeID(), name: create.name?.name ?? builder.freeName(fallback), keys: keys, isUnique: create.isUnique,
            nullsNotDistinct: create.nullsNotDistinct, method: create.method, condition: condition,
            included: try TableBuilder.attributes(create.include, of: table))
        // Values that another index wants are there.
        let isThere = index.derivedSQL.allSatisfy { sql in table.derived.contains { $0.sql == sql && table.isWanted($0) && table.conditions(of: $0) == nil } }
        guard isThere else {
            try await createDerivedIndex(index, altered, from: table, parsed, control)
            return Defined()
        }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            try await rewriting(control) { () throws(LeibrixError) in try tables.createIndex(index, on: table.id) }
        }
        return Defined()
    }

    private func refuseParts(of create: CreateIndex) throws(LeibrixError) {
        func refuse(_ what: String, _ hint: String) -> LeibrixError {
            LeibrixError(.notSupported, "\(what) is not supported", hint: hint, position: create.position)
        }
        if create.method == "gin", create.isUnique || !create.include.isEmpty || create.keys.contains(where: { $0.isDescending || $0.nullsFirst != nil }) {
            throw refuse("a GIN index with UNIQUE, INCLUDE or an order", "Leave it out.")
        }
        guard ["btree", "hash", "learned", "gin"].contains(create.method) else {
            throw refuse("access method \"\(create.method)\"", "Leave USING out.")
        }
    }

    /// What a key gives an index's name: the column, the function, or expr.
    private static func word(for key: CreateIndex.Key, _ text: SQLText) -> String {
        if let column = key.column { return column.name }
        let tokens = key.expression.map { text.tokens(in: $0) } ?? []
        guard tokens.count > 1, tokens.dropFirst().first?.kind == .leftParen, let name = tokens.first.flatMap({ text.name($0) }) else { return "expr" }
        return name
    }

    /// Work in proportion to a table's rows, on a thread of its own.
    func rewriting(_ control: StatementControl, _ body: @escaping @Sendable () throws(LeibrixError) -> WriteOutcome)
        async throws(LeibrixError) -> WriteOutcome
    {
        do throws(LeibrixError) {
            return try await context.takeTurn(control, body)
        } catch {
            guard error.sqlState == "23505" else { throw error }
            var failed = error
            failed.message = "could not create unique index" + (error.subject?.constraint.map { " \"\($0)\"" } ?? "")
            failed.detail = error.detail.map { $0.replacingSuffix("already exists.", with: "is duplicated.") }
            failed.hint = "Delete the duplicates first."
            throw failed
        }
    }
}

extension String {
    fileprivate func replacingSuffix(_ suffix: String, with other: String) -> String {
        hasSuffix(suffix) ? String(dropLast(suffix.count)) + other : self
    }
}
