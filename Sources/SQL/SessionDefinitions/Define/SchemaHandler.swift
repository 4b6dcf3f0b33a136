internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// CREATE, ALTER and DROP SCHEMA. `public` is always there, as the home of datasets and streams: DROP empties it, and CREATE takes it where it is empty.
struct SchemaHandler: StatementWork {
    let context: StatementContext

    func createSchema(_ name: Identifier, _ ifNotExists: Bool, _ owner: Identifier?, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if name.name == "public", owner == nil, DropHandler.relations(in: name.name, context.tableCatalog).isEmpty {
            return Defined(notices: [LeibrixError(.duplicateObject, "schema \"public\" is always there, and has no tables", sqlState: "00000")])
        }
        if context.tableCatalog.hasSchema(name.name) || ["pg_catalog", "information_schema", "leibrix", "main"].contains(name.name) {
            guard ifNotExists else {
                throw LeibrixError(.duplicateObject, "schema \"\(name.name)\" already exists", hint: "Choose another name.", position: name.position, sqlState: "42P06")
            }
            return Defined(notices: [LeibrixError(.duplicateObject, "schema \"\(name.name)\" already exists, skipping", sqlState: "42P06")])
        }
        guard !name.name.hasPrefix("pg_") else {
            throw LeibrixError(
                .invalidName, "unacceptable schema name \"\(name.name)\"", detail: "The prefix \"pg_\" is reserved for system schemas.",
                hint: "Choose another name.", position: name.position, sqlState: "42939")
        }
        // Datasets outlast their schema when a home is restored or forgotten, and its owner could read them.
        guard context.user.isAdministrator || !context.names.datasets.contains(where: { $0.schema == name.name }) else {
            throw LeibrixError(
                .permissionDenied, "permission denied for schema \(name.name), which has datasets",
                hint: "Ask an administrator to create it again.", position: name.position)
        }
        try requireCreateOnDatabase()
        let schema = SchemaDefinition(
            id: try context.requireTables().makeID(), name: name.name, owner: try owner.map(context.privileges.newOwner) ?? context.user.name)
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(schema) }
        return Defined()
    }

    /// A new schema could take a name that others have in their search path, as each user has their own.
    private func requireCreateOnDatabase() throws(LeibrixError) {
        guard !context.user.isAdministrator else { return }
        let database: String = context.server.configuration.database
        let tenant: TenantRecord? = context.users.tenant(context.user.tenant)
        let owner: String = tenant?.owner(ofDatabase: database) ?? UserRecord.adminName
        guard context.privileges.mayUse(.create, tenant?[privilegesOnDatabase: database] ?? [], owner: owner) else {
            throw context.privileges.denied("database", database, .create, owner)
        }
    }

    func dropSchemas(_ drop: DropRelations, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var notices: [LeibrixError] = []
        var schemas: [SchemaDefinition] = []
        for name in drop.names {
            if context.tableCatalog.hasSchema(name.last.name) {
                let schema = try GrantHandler(context).definition(ofSchema: name.last.name, context.tableCatalog)
                if schema.name == "public" {
                    notices.append(LeibrixError(.objectInUse, "schema \"public\" stays, with its privileges, datasets and sources", sqlState: "00000"))
                }
                try context.privileges.requireOwner(schema.owner, "schema", schema.name)
                schemas.append(schema)
            } else if drop.ifExists {
                notices.append(LeibrixError(.undefinedSchema, "schema \"\(name.last.name)\" does not exist, skipping", sqlState: "00000"))
            } else if ["leibrix", "pg_catalog", "information_schema"].contains(name.last.name) {
                throw DropHandler.depended("schema \(name.last.name)", "the database")
            } else {
                throw Self.missing(name.last)
            }
        }
        let found = schemas
        let names = Set(found.map(\.name)).subtracting([TableCatalog.publicSchema])
        let relations = found.flatMap { DropHandler.relations(in: $0.name, context.tableCatalog) }
        try PolicyGuard(context).refuse(dropOf: relations.map(\.relation.id), schemas: names)
        try await DatasetDependents(context).dropDatasets(in: names, cascade: drop.cascade)
        let catalog = context.tableCatalog
        for schema in found where drop.cascade {
            try await StreamDependents(context).dropStreams(
                on: catalog.tables.filter { $0.schema == schema.name }, cascade: true, nil)
        }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            for schema in found {
                let inside = DropHandler.relations(in: schema.name, tables.catalog)
                if let first = inside.first, !drop.cascade { throw DropHandler.depended("schema \(schema.name)", first.what) }
                let dropped = try DropHandler(context).drop(inside.map(\.relation), cascade: true, tables)
                if dropped != .done { return dropped }
                for type in tables.catalog.types where type.schema == schema.name {
                    if !drop.cascade { throw DropHandler.depended("schema \(schema.name)", "type \(type.name)") }
                    let outcome = try tables.drop(type.id)
                    if outcome != .done { return outcome }
                }
                let functions = tables.catalog.functions.filter { $0.schema == schema.name }
                if let function = functions.first, !drop.cascade { throw DropHandler.depended("schema \(schema.name)", "function \(function.name)") }
                let gone = try FunctionHandler.drop(functions, cascade: true, tables)
                if gone != .done { return gone }
                let outcome = schema.name == "public" ? .done : try tables.dropSchema(schema.name)
                if outcome != .done { return outcome }
            }
            return .done
        }
        let gone = catalog.functions.filter { context.tableCatalog.function($0.id) == nil }
        context.noteDefinitions()
        try await FunctionHandler(context).dropCallers(of: gone, cascade: true)
        for function in gone { try await EngineNames(context).announce(function: function.name, control) }
        return Defined(notices: notices)
    }

    func alterSchema(_ alter: AlterTable, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let name = alter.name.last.name
        guard context.tableCatalog.hasSchema(name) else { throw Self.missing(alter.name.last) }
        var schema = try GrantHandler(context).definition(ofSchema: name, context.tableCatalog)
        try context.privileges.requireOwner(schema.owner, "schema", schema.name)
        switch alter.actions.first {
        case .owner(let owner)?: schema.owner = try context.privileges.newOwner(owner)
        case .rename(let new)? where schema.name != "public":
            _ = try await createSchema(new, false, nil, control)
            context.noteDefinitions()
            try await context.run(moves(from: schema.name, to: new.name))
            try await DatasetDependents(context).moveDatasets(from: schema.name, to: new.name)
            try await context.run(["DROP SCHEMA \(sqlIdentifier(schema.name))"])
            (schema.id, schema.name) = (context.tableCatalog.schema(new.name)?.id ?? schema.id, new.name)
        default:
            throw LeibrixError(
                .notSupported, "schema \"\(name)\" cannot be renamed or moved", hint: "Make another, and SET SCHEMA of what is in this one.",
                position: alter.name.position)
        }
        let changed = schema
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        return Defined()
    }

    /// Whether it renames a schema that has datasets. These move at once, so it must be a transaction by itself.
    func admitsMoveOfDatasets(by statement: TableStatement) throws(LeibrixError) -> Bool {
        guard case .alter(let alter) = statement, alter.kind == .schema, case .rename? = alter.actions.first,
            context.names.datasets.contains(where: { $0.schema == alter.name.last.name })
        else { return false }
        guard context.isOnlyChange else {
            throw LeibrixError(
                .failedTransaction, "a schema with datasets cannot be renamed in a transaction with other statements",
                hint: "It cannot be rolled back: send it as a query of its own.", sqlState: "25001")
        }
        return true
    }

    private static func missing(_ schema: Identifier) -> LeibrixError {
        LeibrixError(.undefinedSchema, "schema \"\(schema.name)\" does not exist", hint: "SHOW SCHEMAS lists what there is.", position: schema.position)
    }

    /// Functions first: they are named by the types of their arguments.
    private func moves(from old: String, to new: String) -> [String] {
        let catalog = context.tableCatalog
        func named(_ word: String, _ name: String) -> String { "ALTER \(word) \(sqlIdentifier(old)).\(sqlIdentifier(name))" }
        var objects = catalog.functions.filter { $0.schema == old }.map { function in
            let isAlone = catalog.functions(named: function.name, in: [old]).count == 1
            return named("ROUTINE", function.name) + (isAlone ? "" : "(\(function.arguments.map(\.type).joined(separator: ", ")))")
        }
        objects += catalog.types.filter { $0.schema == old }.map { named("TYPE", $0.name) }
        objects += catalog.sequences.filter { $0.schema == old && $0.ownedBy == nil }.map { named("SEQUENCE", $0.name) }
        objects += TriggerOwner.all(catalog).filter { $0.table.schema == old }.map { named("TABLE", $0.table.name) }
        return objects.map { "\($0) SET SCHEMA \(sqlIdentifier(new))" }
    }
}
