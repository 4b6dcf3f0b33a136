internal import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax

/// Which objects of a configuration an object's statements name.
struct Dependencies {
    private let objects: [DefinitionKey: Definition]
    /// All overloads, by their key without arguments.
    private let functions: [DefinitionKey: [DefinitionKey]]
    /// The stream that makes each relation of late rows.
    private var makers: [DefinitionKey: DefinitionKey] = [:]
    private var known: [DefinitionKey: Set<DefinitionKey>] = [:]

    init(_ objects: [DefinitionKey: Definition]) {
        self.objects = objects
        functions = Dictionary(grouping: objects.keys.filter { $0.family == .function }) {
            DefinitionKey(.function, schema: $0.schema, name: $0.name)
        }
        for object in objects.values where object.kind.isStreaming {
            guard case .stream(.createStream(let create))? = object.parsed?.statement else { continue }
            if let late = create.emission.lateTarget { makers[DefinitionKey(.table, late)] = object.key }
        }
    }

    func hasMaker(_ key: DefinitionKey) -> Bool { makers[key] != nil }

    mutating func of(_ key: DefinitionKey) -> Set<DefinitionKey> {
        if let found = known[key] { return found }
        guard let object = objects[key] else { return [] }
        var named: Set<DefinitionKey> = Set([object.parent, makers[key]].compactMap(\.self))
        named.insert(DefinitionKey(.schema, name: key.schema))
        named.formUnion(object.grants.compactMap(\.role).map { DefinitionKey(.role, name: $0) })
        if let parsed = object.parsed { named.formUnion(names(in: parsed, key)) }
        let found = Set(named.map { makers[$0] ?? $0 }.filter { $0 != key && objects[$0] != nil })
        known[key] = found
        return found
    }

    private func names(in parsed: ParsedStatement, _ key: DefinitionKey) -> [DefinitionKey] {
        let path: [String] = [TableCatalog.publicSchema]
        switch parsed.statement {
        case .administration(.createDataset(let create)), .administration(.dataset(.replace(let create))):
            let referenced: [DefinitionKey] = create.keys.compactMap { constraint in
                if case .foreignKey(_, let target) = constraint.kind {
                    DefinitionKey(.table, target.table)
                } else {
                    nil
                }
            }
            return referenced + [DefinitionKey(.catalog, name: create.source.parts[0].name)]
        case .stream(.mirror(.create(_, let source, _, _))):
            return [DefinitionKey(.catalog, name: source.parts[0].name)]
        case .administration(.saved): return [DefinitionKey(.table, schema: key.schema, name: key.name)]
        case .table(.createFunction(let create)):
            return names(in: create.body ?? "", path: (create.options.settings["search_path"] ?? []) + path)
        case .stream(.createSink(let create)):
            let input: [DefinitionKey] =
                if case .relation(let name) = create.input { [DefinitionKey(.table, name)] } else { [] }
            return input + names(in: parsed.text.string(0..<parsed.text.bytes.count), path: path)
        default: return key.schema.isEmpty ? [] : names(in: parsed.text.string(0..<parsed.text.bytes.count), path: path)
        }
    }

    /// Relations and calls.
    private func names(in sql: String, path: [String]) -> [DefinitionKey] {
        let qualified: String? = (try? SQLText(sql))?.qualifying { name in
            path.first { objects[DefinitionKey(.table, schema: $0, name: name)] != nil } ?? TableCatalog.publicSchema
        }
        guard let text = try? SQLText(qualified ?? "") else { return [] }
        var found: [DefinitionKey] = []
        for (place, token) in text.tokens.enumerated() {
            guard let name = text.name(token) else { continue }
            let schema: String? = text.token(at: place - 1).kind == .dot ? text.name(text.token(at: place - 2)) : nil
            if let schema { found.append(DefinitionKey(.table, schema: schema, name: name)) }
            guard text.token(at: place + 1).kind == .leftParen else { continue }
            for schema in schema.map({ [$0] }) ?? path {
                found += functions[DefinitionKey(.function, schema: schema, name: name)] ?? []
            }
        }
        return found
    }
}

extension Definition {
    /// Its CREATE.
    var parsed: ParsedStatement? { statements.first.flatMap { try? ParsedStatement($0) } }

    var policy: PolicyStatement? {
        if case .administration(.policy(let policy))? = parsed?.statement { policy } else { nil }
    }
}
