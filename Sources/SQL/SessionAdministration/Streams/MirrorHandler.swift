internal import Base
internal import Catalog
internal import Platform
internal import QueryExecution
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions

/// CREATE, ALTER, REFRESH, VERIFY and DROP MIRROR.
struct MirrorHandler: StatementWork {
    let context: StatementContext

    /// Returns the statement's notices.
    func perform(_ statement: MirrorStatement) async throws(LeibrixError) -> [LeibrixError] {
        switch statement {
        case .create(let name, let source, let ifNotExists, let options):
            let mirrors = try administration()
            if let skipped = try context.names.taken(name, ifNotExists) { return skipped.notices }
            let new = try context.names.newName(name)
            guard new.schema != context.names.temporarySchema else {
                throw LeibrixError(.notSupported, "a mirror cannot be temporary", hint: "Name another schema.")
            }
            if (context.server.datasets as? any DatasetDefinitions)?.catalog(source.parts[0].name) != nil {
                try await context.server.configuration.cluster?.requireHome()
            }
            let notices: [LeibrixError] = try await context.tracked { (control) async throws(LeibrixError) in
                try await mirrors.create(
                    schema: new.schema, name: new.name, owner: context.user.name, source: source.parts.map(\.name),
                    options: options.map(\.spec), check: control.check)
            }
            let drop: String = "DROP TABLE \(DatasetName(schema: new.schema, name: new.name).sql)"
            context.work.undo.steps.append {
                [server = context.server, user = context.user.name] () async throws(LeibrixError) in
                _ = try await server.runInBackground([drop], as: user, named: "undo")
            }
            return notices
        case .refresh(let name):
            let (mirrors, table) = (try administration(), try mirror(name))
            try await context.tracked { (control) async throws(LeibrixError) in
                try await mirrors.refresh(table, check: control.check)
            }
        case .verify(let name, let repairs):
            let (mirrors, table) = (try administration(), try mirror(name))
            return try await context.tracked { (control) async throws(LeibrixError) in
                [try await mirrors.verify(table, repairs: repairs, check: control.check)]
            }
        case .set(let name, let options):
            let (mirrors, table) = (try administration(), try mirror(name))
            try await context.tracked { (control) async throws(LeibrixError) in
                try await mirrors.set(options.map(\.spec), of: table, check: control.check)
            }
        case .pause(let name, let isPaused): return try await administration().setPaused(isPaused, try mirror(name))
        case .drop(let name, let ifExists, let cascade):
            if ifExists, try context.names.lookup(name) == nil {
                return [LeibrixError(.undefinedObject, "mirror \"\(name.text)\" does not exist, skipping")]
            }
            // The engine notices that the table is gone, however it was dropped, and cleans up at the source.
            let table = try mirror(name)
            let qualified = sqlIdentifier(table.schema) + "." + sqlIdentifier(table.name)
            try await context.run(["DROP TABLE \(qualified) \(cascade ? "CASCADE" : "RESTRICT")"])
        }
        return []
    }

    func administration() throws(LeibrixError) -> any MirrorAdministration {
        guard context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "permission denied for mirrors", hint: "Ask an administrator: SHOW USERS lists them."
            )
        }
        guard let mirrors = context.server.mirrors.withLock({ $0 }) else {
            throw LeibrixError(.notSupported, "this database has no mirrors")
        }
        return mirrors
    }

    private func mirror(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> TableDefinition {
        if case .table(let id)? = try context.names.lookup(name), let table = context.tableCatalog.table(id),
            table.mirror != nil
        {
            return table
        }
        throw LeibrixError(
            .undefinedRelation, "mirror \"\(name.text)\" does not exist", hint: "leibrix.mirrors lists them.",
            position: name.position)
    }
}
