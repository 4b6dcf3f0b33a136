// Who decides what a view computes. It is trusted if only administrators do: they own it, and every view, function,
// type and table that it reaches. The owner of any of those could turn it into a test of rows that they cannot see, by
// a new body, a label, or a row to compare with.
//
// The engine looks up functions, types and the relations in a function's body each time it binds them. So they are
// found by name, and in doubt every object of that name counts.
internal import Base
internal import Catalog
internal import ControlStore
internal import SQLSyntax
internal import StreamHost

final class Authorship {
    /// What an object and all below it have.
    private struct Sources {
        /// SQL or labels that somebody but an administrator can change.
        var hasForeignCode: Bool = false
        /// The owners of the rows, with nil for administrators.
        var rowOwners: Set<String?> = []
        var hasForcedPolicy: Bool = false

        var isOfAdministrators: Bool { !hasForeignCode && rowOwners.allSatisfy { $0 == nil } }

        mutating func add(_ other: Sources) {
            hasForeignCode = hasForeignCode || other.hasForeignCode
            hasForcedPolicy = hasForcedPolicy || other.hasForcedPolicy
            rowOwners.formUnion(other.rowOwners)
        }
    }

    private let context: StatementContext
    private let catalog: TableCatalog
    private var known: [TableID: Sources] = [:]
    private lazy var functions: [String: [FunctionDefinition]] = Dictionary(grouping: catalog.functions) {
        Authorship.lastPart($0.name)
    }
    private lazy var types: [String: [TypeDefinition]] = Dictionary(grouping: catalog.types) {
        Authorship.lastPart($0.name)
    }

    init(_ context: StatementContext) {
        self.context = context
        catalog = context.tableCatalog
    }

    /// Their names, quoted for the engine.
    func trustedViews() -> [String] {
        catalog.views.filter { view in
            let found: Sources = sources(of: view.id)
            // A view of one user's tables alone has no row that this user cannot see.
            let hasOneOwner: Bool = found.rowOwners.count == 1 && !found.hasForcedPolicy
            return view.partition == nil && (found.isOfAdministrators || hasOneOwner && !found.hasForeignCode)
        }.map { sqlIdentifier($0.schema) + "." + sqlIdentifier(catalog.twins.engineName($0.name)) }
    }

    func isOfAdministrators(schema: String, name: String) -> Bool {
        sources(schema: schema, name: name).isOfAdministrators
    }

    /// The engine calls an object "schema.name" if another has its name.
    private static func lastPart(_ name: String) -> String { (name.split(separator: ".").last ?? "").lowercased() }

    /// The tables and views that a name may mean.
    private func relations(schema: String?, name: String) -> [TableID] {
        let schemas: [String] =
            schema.map { [$0 == "main" ? TableCatalog.publicSchema : $0] } ?? catalog.schemas.map(\.name)
        return schemas.compactMap {
            (catalog.lookup(schema: $0, name: name) ?? catalog.lookup(schema: $0, engineName: name))?.id
        }
    }

    private func isAdministrator(_ role: String) -> Bool { context.users.user(role)?.isAdministrator == true }

    private func sources(of id: TableID) -> Sources {
        if let found = known[id] { return found }
        // What is met again below itself is not known yet, and so not trusted.
        known[id] = Sources(hasForeignCode: true)
        var found: Sources = Sources()
        if let view = catalog.view(id) {
            found = view.partition.map { sources(of: $0.table) } ?? sources(in: [view.sql], of: id, by: view.owner)
            for read in view.reads { found.add(sources(of: read)) }
        } else if let function = catalog.function(id) {
            let signature: [String] = (function.parameters + [function.result]).flatMap {
                [$0.engineType, $0.defaultSQL ?? ""]
            }
            let text: String = function.runsStatements ? function.body : String(function.macro.drop { $0 != "(" })
            found = sources(in: signature + [text], of: id, by: function.owner)
        } else if let type = catalog.type(id) {
            found = sources(in: type.domain?.checks.map(\.sql) ?? [], of: id, by: type.owner)
            let inner: [TableID?] = type.fields.flatMap { [$0.userType, $0.elementType] } + [type.domain?.base]
            for case let below? in inner { found.add(sources(of: below)) }
        } else if let table = catalog.table(id) {
            found.rowOwners = [isAdministrator(table.owner) ? nil : table.owner]
            found.hasForcedPolicy = SecuredRelation(id, catalog)?.security.isForced == true
            let declared: [TableID?] = table.columns.flatMap { [$0.userType, $0.elementType] }
            for case let type? in declared { found.add(sources(of: type)) }
        }
        known[id] = found
        return found
    }

    private func sources(in texts: [String], of own: TableID, by owner: String) -> Sources {
        guard isAdministrator(owner) else { return Sources(hasForeignCode: true) }
        var found: Sources = Sources()
        for sql in texts {
            guard let text = try? SQLText(sql) else { return Sources(hasForeignCode: true) }
            for (place, token) in text.tokens.enumerated() where !functions.isEmpty || !types.isEmpty {
                let written: String? = token.kind == .symbol ? text.string(token) : text.name(token)
                guard let name = written.map(Self.lastPart) else { continue }
                for type in types[name] ?? [] where type.id != own { found.add(sources(of: type.id)) }
                guard token.kind == .symbol || text.token(at: place + 1).kind == .leftParen else { continue }
                for function in functions[name] ?? [] where function.id != own { found.add(sources(of: function.id)) }
            }
            for (schema, name) in text.relations(named: { _ in true }) {
                found.add(sources(schema: schema, name: name))
            }
        }
        return found
    }

    private func sources(schema: String?, name: String) -> Sources {
        var found: Sources = Sources()
        let ids: [TableID] = relations(schema: schema, name: name)
        for id in ids { found.add(sources(of: id)) }
        if context.datasetDirectory.has(name: name) { found.rowOwners.insert(nil) }
        guard ids.isEmpty, let object = context.server.streams?.object(name) else { return found }
        let stream: SecuredRelation = SecuredRelation(hostView: object.name, object, catalog)
        found.rowOwners.insert(isAdministrator(stream.owner) ? nil : stream.owner)
        found.hasForcedPolicy = stream.security.isForced
        return found
    }
}
