internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

extension SQLSession {
    func createIndex(_ create: CreateIndex, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let table = try table(create.table)
        try requireOwner(table.owner, "table", table.name)
        try refuseParts(of: create)
        if create.isConcurrent, transaction.isBlock {
            throw LeibrixError(
                .failedTransaction, "CREATE INDEX CONCURRENTLY cannot run inside a transaction block", hint: "COMMIT first, or leave CONCURRENTLY out.",
                sqlState: "25001")
        }
        let builder = try await builder(of: table, [], parsed)
        let fallback = MadeName(create.keys.map { Self.word(for: $0, parsed.text) }, "idx")
        if let name = create.name, tableCatalog.lookup(schema: table.schema, exactly: name.name) != nil {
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
            id: try requireTables().makeID(), name: create.name?.name ?? builder.freeName(fallback), keys: keys, isUnique: create.isUnique,
            nullsNotDistinct: create.nullsNotDistinct, method: create.method, condition: condition,
            included: try TableBuilder.attributes(create.include, of: table))
        // Values that another index wants are there.
        let isThere = index.derivedSQL.allSatisfy { sql in table.derived.contains { $0.sql == sql && table.isWanted($0) } }
        guard isThere else {
            try await createDerivedIndex(index, altered, from: table, parsed, control)
            return Defined()
        }
        try await defining(control) { (tables) async throws(LeibrixError) in
            try await rewriting { () throws(LeibrixError) in try tables.createIndex(index, on: table.id) }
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
    func rewriting(_ body: @escaping @Sendable () throws(LeibrixError) -> WriteOutcome) async throws(LeibrixError) -> WriteOutcome {
        do throws(LeibrixError) {
            return try await server.engine.pool.run(body)
        } catch {
            guard error.sqlState == "23505" else { throw error }
            var failed = error
            failed.message = "could not create unique index" + (error.subject?.constraint.map { " \"\($0)\"" } ?? "")
            failed.detail = error.detail.map { $0.replacingSuffix("already exists.", with: "is duplicated.") }
            failed.hint = "Delete the duplicates first."
            throw failed
        }
    }

    // MARK: TRUNCATE, LOCK, VACUUM

    func truncate(_ truncate: Truncate, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var wanted: [TableDefinition] = []
        for name in truncate.names {
            let table = try table(name)
            try require(.truncate, on: table)
            if !wanted.contains(where: { $0.id == table.id }) { wanted.append(table) }
        }
        var next = 0
        while next < wanted.count {
            let table = wanted[next]
            next += 1
            for (child, key) in tableCatalog.foreignKeys(referencing: table.id) where !wanted.contains(where: { $0.id == child.id }) {
                guard truncate.cascade else {
                    throw LeibrixError(
                        .notSupported, "cannot truncate a table referenced in a foreign key constraint",
                        detail: "Table \"\(child.name)\" references \"\(table.name)\" (\(key.name)).",
                        hint: "Truncate table \"\(child.name)\" at the same time, or use TRUNCATE ... CASCADE.")
                }
                wanted.append(child)
            }
        }
        let all = wanted
        try await fireTruncate("BEFORE", all, control)
        try await defining(control) { (tables) async throws(LeibrixError) in
            for table in all {
                let outcome = try tables.truncate(table.id)
                if outcome != .done { return outcome }
                guard truncate.restartIdentity else { continue }
                for sequence in tables.catalog.sequences where sequence.ownedBy?.table == table.id {
                    try tables.restart(sequence.id, at: sequence.start)
                }
            }
            return .done
        }
        try await fireTruncate("AFTER", all, control)
        return Defined(notices: takeFunctionNotices())
    }

    func lockTables(_ lock: LockTables, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var wanted: [TableDefinition] = []
        for name in lock.names {
            // A partition's rows are its table's.
            let whole = try partition(name).flatMap { tableCatalog.table($0.partition.table) }
            if let whole { wanted.append(whole) } else { wanted.append(try table(name)) }
        }
        try requireBlock("LOCK TABLE")
        let all = wanted
        // Readers and writers of rows do not stand in each other's way; the stronger modes keep writers out.
        guard !lock.isWeak else { return Defined() }
        try await defining(control) { (tables) async throws(LeibrixError) in
            for table in all {
                let outcome = try tables.lockTable(table.id)
                if case .blocked = outcome, lock.noWait {
                    throw LeibrixError(
                        .objectInUse, "could not obtain lock on relation \"\(table.name)\"", hint: "Try again, or leave NOWAIT out.", sqlState: "55P03")
                }
                if outcome != .done { return outcome }
            }
            return .done
        }
        return Defined()
    }

    private func maintained(_ name: SQLSyntax.ObjectName, _ kind: String) throws(LeibrixError) -> [TableDefinition] {
        let own = tableCatalog.tables.filter { owns($0.owner) }
        switch kind {
        case "index":
            guard case .index(_, let id)? = try lookup(name), let table = tableCatalog.table(id) else { throw try missing(name, wanted: kind) }
            try requireOwner(table.owner, kind, name.last.name)
            return [table]
        case "schema":
            guard tableCatalog.hasSchema(name.text) else {
                throw LeibrixError(.undefinedSchema, "schema \"\(name.text)\" does not exist", hint: "pg_namespace lists them.", position: name.position)
            }
            return own.filter { $0.schema == name.text }
        case "database":
            guard name.text == server.configuration.database else {
                throw LeibrixError(.notSupported, "can only reindex the currently open database", hint: "Connect to it.", position: name.position)
            }
            return own
        default: return [try table(name)]
        }
    }

    /// VACUUM frees what no snapshot sees and empties worn row groups; VACUUM FULL and REINDEX copy the rows that are left.
    /// ANALYZE finds its work done: statistics are kept as rows are written.
    func maintain(_ command: Maintenance, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if command.command == .vacuum, transaction.isBlock {
            throw LeibrixError(
                .failedTransaction, "VACUUM cannot run inside a transaction block", hint: "COMMIT first.", sqlState: "25001")
        }
        var wanted: [TableDefinition] = []
        for name in command.names { wanted += try maintained(name, command.kind) }
        if command.names.isEmpty { wanted = tableCatalog.tables.filter { owns($0.owner) } }
        if command.command == .checkpoint || !command.isFull && command.command == .vacuum {
            let engine = try requireTables()
            let isCheckpoint = command.command == .checkpoint
            try await server.engine.pool.run { () throws(LeibrixError) in
                if isCheckpoint { try engine.checkpoint() } else { engine.maintain() }
            }
            if isCheckpoint, let streams = server.streams {
                try await streams.pool.run { () throws(LeibrixError) in _ = try streams.checkpoint() }
            }
        }
        guard command.isFull || command.command == .reindex else { return Defined() }
        for table in wanted {
            try await defining(control) { (tables) async throws(LeibrixError) in
                guard let current = tables.catalog.table(table.id) else { return .done }
                var smaller = current
                smaller.dropUnwanted()
                let copied = smaller
                return try await rewriting { () throws(LeibrixError) in try tables.rewriteTable(copied, columns: current.sources(for: copied)) }
            }
        }
        return Defined()
    }
}

extension String {
    fileprivate func replacingSuffix(_ suffix: String, with other: String) -> String {
        hasSuffix(suffix) ? String(dropLast(suffix.count)) + other : self
    }
}
