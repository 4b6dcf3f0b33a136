// GRANT and REVOKE of privileges on tables, views, sequences, functions, schemas and the database: changes of definitions, so they belong to
// the transaction. Roles are the control store's (AdministrationHandler).
package import Base
internal import Catalog
internal import ControlStore
internal import Platform
package import SQLSyntax
package import SessionCore
internal import StreamHost
internal import TableEngine

package struct GrantHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// What a grant is about.
    private enum Granted {
        case table(TableID), view(TableID), sequence(TableID)
        case schema(String)
        case stream(StreamObject)
        case function(FunctionDefinition)
        /// Without a schema, for the whole database.
        case defaults(DefaultPrivileges.Kind, creator: String, schema: String?)
    }

    package func changePrivileges(_ grant: GrantStatement, revokes: Bool, _ parsed: ParsedQuery)
        async throws(LeibrixError) -> SQLExecution
    {
        let tag = grant.tag(revokes ? "REVOKE" : "GRANT")
        _ = try context.requireTables()
        if case .database(let words, let names) = grant.privilege {
            return try await context.administering(parsed, tag: tag) { () async throws(LeibrixError) in
                for name in names { try change(database: name, words, grant, revokes: revokes) }
                return []
            }
        }
        let (words, objects) = try granted(grant.privilege)
        let streams = objects.compactMap { object -> StreamObject? in if case .stream(let object) = object { object } else { nil } }
        try context.privileges.requireNoBlock(forGrantsOn: streams, tag, grant.position)
        if !streams.isEmpty { try await context.users.reserveNewRoles() }
        let grantees = try grant.users.map { (name) throws(LeibrixError) in try grantee(name, revokes: revokes) }
        try await context.recorded(parsed, route: "control") { (control) async throws(LeibrixError) -> Void in
            for object in streams { try await self.change(object, words, grantees, grant, revokes) }
            if streams.count == objects.count { return }
            for case .function(let function) in objects {
                var grants = function.grants
                try change(&grants, try privileges(words, [.execute], "function", grant), grantees, grant, revokes, ("function", function.name, function.owner))
                try await FunctionHandler(context).setPrivileges(grants, of: function, control)
            }
            try await context.defining(control) { (tables) async throws(LeibrixError) in
                for object in objects {
                    let outcome = try self.change(object, words, grantees, grant, revokes, tables)
                    if outcome != .done { return outcome }
                }
                return .done
            }
        }
        context.work.definitions = context.server.nextTransaction()
        return SQLExecution(tag: .fixed(tag))
    }

    /// Everybody may connect and create temporary tables, so only CREATE is stored.
    private func change(database name: Identifier, _ words: String, _ grant: GrantStatement, revokes: Bool)
        throws(LeibrixError)
    {
        guard let tenant = context.users.tenant(context.user.tenant),
            context.server.isDatabase(name.name, tenant) || tenant.databaseAlias?.name == name.name
        else {
            throw LeibrixError(
                .undefinedDatabase, "database \"\(name.name)\" does not exist",
                hint: "SELECT datname FROM pg_database lists them.", position: name.position)
        }
        let wanted = Set(words.split(separator: ",").map { String($0).filter { $0 != " " } })
        guard wanted.isSubset(of: ["ALL", "CREATE", "CONNECT", "TEMP", "TEMPORARY"]) else {
            throw LeibrixError(
                .syntax, "invalid privilege type \(words) for database", hint: "Use CREATE, CONNECT, TEMPORARY.",
                position: grant.position, sqlState: "0LP01")
        }
        let grantees = try grant.users.map { (name) throws(LeibrixError) in try grantee(name, revokes: revokes) }
        let hasCreate: Bool = !wanted.isDisjoint(with: ["ALL", "CREATE"])
        guard !revokes || wanted == ["CREATE"] || hasCreate && !grantees.contains(PrivilegeGrant.everybody) else {
            throw LeibrixError(
                .notSupported, "CONNECT and TEMPORARY on a database cannot be revoked",
                hint: "Revoke CREATE alone. Users connect while they may log in: ALTER USER … NOLOGIN.",
                position: name.position)
        }
        guard hasCreate else { return }
        let old: [PrivilegeGrant] = tenant[privilegesOnDatabase: name.name]
        var new: [PrivilegeGrant] = old
        try change(
            &new, [.create], grantees, grant, revokes, ("database", name.name, tenant.owner(ofDatabase: name.name)))
        guard new != old else { return }
        try context.users.make(
            .databasePrivileges(
                tenant: tenant.name, database: tenant.database(name.name)?.name ?? "", old: old, new: new))
    }

    /// Earlier releases accepted grants to the users of other tenants, which REVOKE must still remove.
    func grantee(_ name: Identifier, revokes: Bool = false) throws(LeibrixError) -> String {
        if name.name == PrivilegeGrant.everybody { return name.name }
        return revokes ? try context.privileges.existingUser(name) : try context.privileges.userOfTenant(name)
    }

    private func granted(_ privilege: GrantStatement.Privilege) throws(LeibrixError) -> (words: String, [Granted]) {
        var objects: [Granted] = []
        switch privilege {
        case .relation(let words, let names):
            for name in names {
                switch try context.names.lookup(name) {
                case .table(let id)?: objects.append(.table(id))
                case .view(let id)?: objects.append(.view(id))
                case .sequence(let id)?: objects.append(.sequence(id))
                case nil where context.names.streamObject(name) != nil: objects.append(.stream(context.names.streamObject(name)!))
                default: throw try context.names.missing(name, wanted: "table")
                }
            }
            return (words, objects)
        case .sequence(let words, let names):
            for name in names {
                guard case .sequence(let id)? = try context.names.lookup(name) else { throw try context.names.missing(name, wanted: "sequence") }
                objects.append(.sequence(id))
            }
            return (words, objects)
        case .schema(let words, let names):
            for name in names {
                guard context.tableCatalog.hasSchema(name.name) else { throw undefinedSchema(name) }
                objects.append(.schema(name.name))
            }
            return (words, objects)
        case .allRelations(let words, let schemas, let areSequences): return (words, try all(in: schemas, areSequences))
        case .functions(let words, let word, let names, let schemas):
            for name in schemas where !context.tableCatalog.hasSchema(name.name) { throw undefinedSchema(name) }
            for name in names {
                guard let function = try FunctionHandler(context).function(name, word) else { throw FunctionHandler.missing(name, word) }
                objects.append(.function(function))
            }
            let all = context.tableCatalog.functions.filter { function in schemas.contains { $0.name == function.schema } }
            return (words, objects + all.filter { word == "ROUTINE" || $0.isProcedure == (word == "PROCEDURE") }.map { .function($0) })
        case .defaults(let words, let word, let creators, let schemas):
            for name in schemas where !context.tableCatalog.hasSchema(name.name) { throw undefinedSchema(name) }
            let kind: DefaultPrivileges.Kind = ["tables": .relation, "sequences": .sequence][word] ?? .function
            let names = creators.isEmpty ? [context.user.name] : try creators.map { (name) throws(LeibrixError) in try context.privileges.existingUser(name) }
            let places: [String?] = schemas.isEmpty ? [nil] : schemas.map(\.name)
            return (words, names.flatMap { creator in places.map { .defaults(kind, creator: creator, schema: $0) } })
        case .role, .database, .parameter: throw LeibrixError(.internal, "roles and databases are granted elsewhere")
        }
    }

    private func all(in schemas: [Identifier], _ areSequences: Bool) throws(LeibrixError) -> [Granted] {
        for name in schemas where !context.tableCatalog.hasSchema(name.name) { throw undefinedSchema(name) }
        let wanted = Set(schemas.isEmpty ? ["public"] : schemas.map(\.name))
        if areSequences { return context.tableCatalog.sequences.filter { wanted.contains($0.schema) }.map { .sequence($0.id) } }
        let streams =
            wanted.contains("public") ? (context.server.streams?.namedObjects ?? []).filter { $0.kind != .sink } : []
        return context.tableCatalog.tables.filter { wanted.contains($0.schema) }.map { .table($0.id) }
            + context.tableCatalog.views.filter { wanted.contains($0.schema) }.map { .view($0.id) } + streams.map { .stream($0) }
    }

    private func undefinedSchema(_ name: Identifier) -> LeibrixError {
        LeibrixError(.undefinedSchema, "schema \"\(name.name)\" does not exist", hint: "SHOW SCHEMAS lists what there is.", position: name.position)
    }

    // MARK: One object

    private func change(
        _ object: StreamObject, _ words: String, _ grantees: [String], _ grant: GrantStatement, _ revokes: Bool
    ) async throws(LeibrixError) {
        let host = try context.requireStreams()
        var grants = object.privileges
        let wanted = try privileges(words, TablePrivilege.ofTables, "relation", grant)
        try change(&grants, wanted, grantees, grant, revokes, (object.kind.rawValue.lowercased(), object.name, object.owner))
        try await host.pool.run { [grants] () throws(LeibrixError) in try host.setPrivileges(grants, of: object.name) }
        context.work.undo.steps.append { [grants] () async throws(LeibrixError) in
            try await host.pool.run { () throws(LeibrixError) in
                guard host.object(object.name)?.privileges == grants else { return }
                try host.setPrivileges(object.privileges, of: object.name)
            }
        }
    }

    private func change(
        _ object: Granted, _ words: String, _ grantees: [String], _ grant: GrantStatement, _ revokes: Bool, _ tables: TableTransaction
    ) throws(LeibrixError) -> WriteOutcome {
        let catalog = tables.catalog
        switch object {
        case .stream, .function: return .done
        case .table(let id):
            guard var table = catalog.table(id) else { return .done }
            let wanted = try privileges(words, TablePrivilege.ofTables, "relation", grant)
            try change(&table.privileges, wanted, grantees, grant, revokes, ("table", table.name, table.owner))
            return try tables.alterTable(table)
        case .view(let id):
            guard var view = catalog.view(id) else { return .done }
            let wanted = try privileges(words, TablePrivilege.ofTables, "relation", grant)
            try change(&view.privileges, wanted, grantees, grant, revokes, ("view", view.name, view.owner))
            return try tables.put(view)
        case .sequence(let id):
            guard var sequence = catalog.sequence(id) else { return .done }
            let wanted = try privileges(words, TablePrivilege.ofSequences, "sequence", grant)
            try change(&sequence.privileges, wanted, grantees, grant, revokes, ("sequence", sequence.name, sequence.owner))
            return try tables.put(sequence)
        case .schema(let name):
            var schema = try definition(ofSchema: name, catalog)
            let wanted = try privileges(words, TablePrivilege.ofSchemas, "schema", grant)
            schema.privileges = schema.shownPrivileges
            try change(&schema.privileges, wanted, grantees, grant, revokes, ("schema", schema.name, schema.owner))
            schema.isRestricted = true
            return try tables.put(schema)
        case .defaults(let kind, let creator, let name):
            guard context.privileges.owns(creator) else { throw LeibrixError(.permissionDenied, "must be member of role \"\(creator)\"", hint: "Leave FOR ROLE out.") }
            var schema = try definition(ofSchema: name ?? TableCatalog.publicSchema, catalog)
            let wanted = try privileges(words, kind.privileges, "\(kind)", grant)
            let (others, subject) = (grantees.filter { $0 != creator }, ("schema", schema.name, creator))
            if name == nil {
                try change(&schema[databaseDefaults: kind, creator], wanted, others, grant, revokes, subject)
            } else {
                try change(&schema[defaults: kind, creator], wanted, others, grant, revokes, subject)
            }
            return try tables.put(schema)
        }
    }

    /// The schema public has no definition before something is said of it.
    func definition(ofSchema name: String, _ catalog: TableCatalog) throws(LeibrixError) -> SchemaDefinition {
        if let schema = catalog.schema(name) { return schema }
        return SchemaDefinition(id: try context.requireTables().makeID(), name: name, owner: UserRecord.adminName)
    }

    private func privileges(
        _ words: String, _ known: [TablePrivilege], _ kind: String, _ grant: GrantStatement
    ) throws(LeibrixError) -> Set<TablePrivilege> {
        if words == "ALL" { return Set(known) }
        var wanted: Set<TablePrivilege> = []
        for word in words.split(separator: ",").map({ String($0).filter { $0 != " " } }) {
            guard let privilege = TablePrivilege(rawValue: word.lowercased()) else {
                throw LeibrixError(.syntax, "unrecognized privilege type \"\(word.lowercased())\"", hint: "SELECT, INSERT, UPDATE, DELETE …", position: grant.position)
            }
            guard known.contains(privilege) else {
                throw LeibrixError(
                    .syntax, "invalid privilege type \(word) for \(kind)", hint: "Use \(known.map { $0.rawValue.uppercased() }.joined(separator: ", ")).",
                    position: grant.position, sqlState: "0LP01")
            }
            wanted.insert(privilege)
        }
        return wanted
    }

    private func change(
        _ grants: inout [PrivilegeGrant], _ wanted: Set<TablePrivilege>, _ grantees: [String], _ grant: GrantStatement, _ revokes: Bool,
        _ what: (kind: String, name: String, owner: String)
    ) throws(LeibrixError) {
        let isOwner = context.privileges.owns(what.owner)
        // What an administrator grants, the owner has granted.
        let grantor = isOwner ? what.owner : context.user.name
        let roles = context.privileges.roles
        guard isOwner || wanted.allSatisfy({ grants.allowsGranting($0, by: roles) }) else {
            throw LeibrixError(.permissionDenied, "permission denied for \(what.kind) \(what.name)", hint: "Its owner is \(what.owner).")
        }
        for grantee in grantees {
            guard revokes else {
                guard grantee != PrivilegeGrant.everybody || !grant.isOption else {
                    throw LeibrixError(.syntax, "grant options can only be granted to roles", hint: "Leave PUBLIC out.", position: grant.position, sqlState: "0LP01")
                }
                if grantee != what.owner { grants.grant(wanted, to: grantee, by: grantor, withOption: grant.isOption) }
                continue
            }
            guard grantee != what.owner else {
                throw LeibrixError(.notSupported, "an owner's privileges cannot be revoked", hint: "ALTER … OWNER TO gives the object to another.", position: grant.position)
            }
            let dependent = grants.revoke(wanted, from: grantee, by: isOwner ? nil : grantor, optionOnly: grant.isOption, cascade: grant.cascade)
            if let dependent {
                throw LeibrixError(
                    .objectInUse, "dependent privileges exist", detail: "\(grantee) has granted them to \(dependent).",
                    hint: "Use CASCADE to revoke them too.", position: grant.position, sqlState: "2BP01")
            }
        }
    }
}
