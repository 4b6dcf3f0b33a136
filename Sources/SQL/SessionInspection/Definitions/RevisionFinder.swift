internal import Base
internal import Catalog
internal import ColumnBinding
internal import Definitions
internal import Mirrors
internal import Reactor
internal import SQLSyntax
internal import SessionAdministration
internal import SessionCore
internal import SessionDefinitions
internal import StreamHost

/// Compares a definition with the stored object of its name. It changes nothing, and asks no source.
struct RevisionFinder: StatementWork {
    let context: StatementContext

    /// Throws for a text that is no definition, and for options that its statement would refuse.
    func revision(to text: String, among stored: [DefinitionKey: Definition]) async throws(LeibrixError) -> Revision {
        let statements: [String] = try splitStatements(text).map(\.sql)
        let parsed = try ParsedStatement(statements.first ?? "")
        guard let wanted = try Definition(created: parsed.statement) else {
            throw LeibrixError(.notSupported, "the text creates no object", hint: "Give a CREATE statement.")
        }
        let old: Definition? = stored[wanted.key]
        if let old, old.kind == .table || old.kind == .sequence {
            throw LeibrixError(
                .duplicateRelation, "\(old.title) already exists", hint: "Drop it, or choose another name.")
        }
        let isSameKind: Bool = old?.kind == wanted.kind
        let found: Revision? = try await byRecords(parsed.statement, isStored: isSameKind)
        guard let old else { return Revision(.create) }
        guard isSameKind else { return Revision(.recreate) }
        if let found { return found }
        switch parsed.statement {
        case .table(.createView), .stream:
            return try await byBinding(try context.server.parsed.parse(statements[0]), statements, old)
        case .table(.createFunction) where old.isInvalid: return .replacement
        default:
            return try Revision(from: old, to: parsed, isOnDataset: old.parent.flatMap { stored[$0] }?.kind == .dataset)
        }
    }

    /// For the kinds that have options, which are checked for a new object too. nil for the other kinds.
    private func byRecords(_ statement: Statement, isStored: Bool) async throws(LeibrixError) -> Revision? {
        let engine = context.server.datasets as? any DatasetDefinitions
        switch statement {
        case .administration(.createTenant(let name, _, let options)),
            .administration(.alterTenant(let name, let options)):
            var wanted = try TenantRecord.make(name: name.name, options: options.map(\.spec))
            if name.name != TenantRecord.defaultName, !options.contains(where: { $0.name.name == "auto_suspend" }) {
                wanted.autoSuspendMS = context.server.tenantKeeper?.defaultAutoSuspendMS(for: wanted)
            }
            return context.users.tenant(name.name).map { Revision(from: $0, to: wanted) }
        case .administration(.createUser(let name, _, let attributes, _)):
            let limits: RoleLimits = try RoleLimits().altered(by: attributes.limits.map(\.spec))
            guard isStored, let old = context.users.user(name.name) else { return nil }
            // Hashing a password takes milliseconds.
            return try await context.takeTurn {
                Revision(from: old, to: attributes, limits: limits) { old.password?.matches($0) == true }
            }
        case .administration(.createCatalog(let name, _, let options)),
            .administration(.dataset(.replaceCatalog(let name, let options))):
            let wanted = try CatalogSpec.make(
                tenant: context.user.tenant, name: name.name, options: options.map(\.spec))
            return engine?.catalogWithSecrets(name.name).map { Revision(from: $0, to: wanted) }
        case .administration(.createDataset(let create)), .administration(.dataset(.replace(let create))):
            let key = DefinitionKey(.dataset, create.name)
            let name: String = DatasetName(schema: key.schema, name: key.name).key
            _ = try DatasetSpec.make(
                tenant: context.user.tenant, name: name, source: create.source.parts.map(\.name),
                options: create.options.map(\.spec))
            guard isStored, let old = engine?.definition(of: name) else { return nil }
            // Its statement reports what cannot be previewed.
            return (try? context.preview(create)).map { Revision(from: old, to: $0) } ?? Revision(replacing: .dataset)
        case .stream(.mirror(.create(let name, let source, _, let options))):
            let key = DefinitionKey(.mirror, name)
            let wanted = try MirrorDefinition(source: source.parts.map(\.name), options: options.map(\.spec))
            let old = context.tableCatalog.table(schema: key.schema, name: key.name).flatMap { MirrorDefinition($0) }
            return old.map { Revision(from: $0, to: wanted, name: key.sql) }
        default: return nil
        }
    }

    /// For views and streams. A query that cannot be bound may read what is yet to be created.
    private func byBinding(_ parsed: ParsedQuery, _ statements: [String], _ old: Definition) async throws(LeibrixError)
        -> Revision
    {
        guard case .view(let id)? = context.tableCatalog.lookup(schema: old.key.schema, name: old.key.name),
            let view = context.tableCatalog.view(id)
        else {
            guard let object = context.server.streams?.object(old.key.name) else { return Revision(.create) }
            return Revision(
                from: object, to: statements, made: try? streamObject(parsed, Identifier(object.name, position: 1)))
        }
        func isStored(_ sql: String) -> Bool {
            !old.isInvalid && Spelling.isSame(old.statements.first.map(Self.withoutSchema), Self.withoutSchema(sql))
        }
        if isStored(parsed.text.creating(orReplace: false)) { return .unchanged }
        var create: CreateView
        switch parsed.statement {
        case .table(.createView(let written)): create = written
        case .stream(.createStream(let written)) where written.emission == EmissionClauses():
            create = CreateView(name: written.name, columns: written.columns, query: written.query)
            create.isMaterialized = true
        default: return Revision(.recreate)
        }
        guard let new = try? await context.preview(create, parsed, replacing: view) else { return Revision(.recreate) }
        if isStored(new.createStatement(query: new.definition)) { return .unchanged }
        return view.isMaterialized ? Revision(.recreate) : .replacement
    }

    /// A CREATE VIEW without the schema of the view's own name, which its key has.
    private static func withoutSchema(_ sql: String) -> String {
        guard let text = try? SQLText(sql), let word = text.tokens.firstIndex(where: { text.isWord($0, "view") }),
            text.token(at: word + 2).kind == .dot
        else { return sql }
        var edits = TextEdits(text)
        edits.replace(text.token(at: word + 1).start..<text.token(at: word + 2).end, " ")
        return edits.sql
    }

    private func streamObject(_ parsed: ParsedQuery, _ name: Identifier) throws(LeibrixError) -> StreamObject? {
        let handler = StreamHandler(context)
        switch parsed.statement {
        case .stream(.createSource(let create)): return try handler.source(create, name, parsed)
        case .stream(.createLookup(let create)): return try handler.lookup(create, name, parsed)
        case .stream(.createStream(let create)): return try handler.stream(create, name, parsed).0
        case .stream(.createSink(let create)): return try handler.sink(create, name, parsed).0
        default: return nil
        }
    }
}

extension PasswordVerifier {
    /// `text` is a password, or its hash.
    fileprivate func matches(_ text: String) -> Bool {
        if text.hasPrefix("SCRAM-SHA-256$"), self == (try? PasswordVerifier(text: text)) { return true }
        return ScramKeys(password: text, salt: salt, iterations: iterations).storedKey == storedKey
    }
}
