// The source's functions, as part of a `ViewImport`. A body is not rewritten, so a function keeps its schema and name,
// and what it reads must have kept theirs. The overloads of a name come together or not at all, since the others would
// take the calls of one that is missing.
internal import Analyzer
internal import Base
internal import Catalog
internal import TableEngine

final class FunctionImport {
    /// Who imports a function that is not here yet, and over what.
    typealias Importer = (owner: String, base: ImportBase)

    private(set) var outcomes: [[String]: DefinitionReport.Outcome] = [:]
    let described: [[String]: [SourceFunction]]
    private let replication: Replication
    private let scope: ImportScope
    private let isOverDatasets: Bool
    /// The source's paths by their last part.
    private let relationPaths: [String: [[String]]]
    private let functionPaths: [String: [[String]]]
    private var begun: Set<[String]> = []
    private var catalog: TableCatalog { replication.engine.catalog }

    init(_ replication: Replication, _ scope: ImportScope, _ listed: [ListedTable], isOverDatasets: Bool)
        throws(LeibrixError)
    {
        (self.replication, self.scope, self.isOverDatasets) = (replication, scope, isOverDatasets)
        described = Dictionary(grouping: try replication.source.functions(), by: \.path)
        relationPaths = Dictionary(grouping: listed.map(\.path)) { $0[1] }
        functionPaths = Dictionary(grouping: described.keys) { $0[1] }
    }

    /// Those that follow the source.
    var imported: [FunctionDefinition] { catalog.functions.filter(isFollowed) }

    private func isFollowed(_ function: FunctionDefinition) -> Bool {
        function.mirror?.catalog == replication.catalog && (function.mirror?.base == .datasets) == isOverDatasets
    }

    func local(_ path: [String]) -> [FunctionDefinition] { catalog.functions.filter { [$0.schema, $0.name] == path } }

    /// After what it calls, and after the views that it reads, for which it calls `importView`. Returns whether it
    /// can be called.
    @discardableResult
    func importFunction(_ path: [String], by new: Importer, _ importView: ([String]) throws -> Void) throws -> Bool {
        if begun.insert(path).inserted {
            do {
                outcomes[path] = try outcome(of: path, by: new, importView)
            } catch let error as LeibrixError where error.isOfStatement && error.code != .sourceUnavailable {
                outcomes[path] = .leftOut(error.message)
            }
        }
        // One without an outcome calls itself.
        if case .leftOut? = outcomes[path] { return false }
        return true
    }

    private func outcome(of path: [String], by new: Importer, _ importView: ([String]) throws -> Void) throws
        -> DefinitionReport.Outcome
    {
        let name: DatasetName = DatasetName(schema: path[0], name: path[1])
        let present: [FunctionDefinition] = local(path)
        guard let overloads = described[path] else {
            return .leftOut(present.isEmpty ? "it belongs to an extension" : "the source has dropped it")
        }
        if !present.allSatisfy(isFollowed) {
            let server: any MirrorStatements = try replication.statements.required()
            guard present.allSatisfy({ server.isAdministrator($0.owner) }),
                Set(overloads.map(\.argumentCount)).isSubset(of: present.map(\.arguments.count))
            else { return .leftOut("another function has its name here") }
            let isOwn: Bool = present.contains { $0.mirror?.catalog != replication.catalog }
            return .imported(name, isNew: false, caveat: isOwn ? "it is this server's own, and may differ" : nil)
        }
        if let refusal = overloads.compactMap(\.refusal).first {
            return .leftOut(overloads.allSatisfy { $0.refusal != nil } ? refusal : "of one overload, " + refusal)
        }
        if present.isEmpty, let reason = captureReason(path[1].lowercased()) { return .leftOut(reason) }
        let importer: Importer = present.first.map { ($0.owner, $0.mirror?.base ?? new.base) } ?? new
        var (definitions, shapes): ([String], [String]) = ([], [])
        for overload in overloads {
            shapes += try requireReferences(of: overload, by: importer, importView) + [String(overload.isPublic)]
            definitions.append(try overload.localDefinition(type: scope.type))
        }
        shapes += definitions.flatMap(scope.collationMark)
        let layout: JSON = [
            "signature": .string(ImportScope.signature(of: definitions + shapes)),
            "base": .string(importer.base.rawValue),
        ]
        let origin: MirrorOrigin = MirrorOrigin(catalog: replication.catalog, slot: "", layout: layout.text())
        if present.first?.mirror != origin { try create(name, definitions, overloads, origin, owner: importer.owner) }
        return .imported(name, isNew: present.isEmpty, caveat: try caveat(of: path, overloads))
    }

    private func caveat(of path: [String], _ overloads: [SourceFunction]) throws(LeibrixError) -> String? {
        // At the source, one with other argument types than PostgreSQL's own gets its calls.
        if Namespace.isBuiltIn(function: path[1])
            || local(path).contains(where: catalog.isImportedOverBuiltIn) && hidesNamesake(path[1])
        {
            return "a built-in function has its name, so a call must name its schema"
        }
        // An inlined body's calls are resolved when it is created.
        for overload in overloads where !local(path).allSatisfy(\.runsStatements) {
            for call in try overload.references().calls
            where call.schema == nil && functionPaths[call.name, default: []].count > 1 {
                return "several schemas have a function \(call.name), and its call ignores the caller's search_path"
            }
        }
        return nil
    }

    /// PostgreSQL's own functions come first at the source too.
    private func hidesNamesake(_ name: String) -> Bool {
        !Namespace.isBuiltIn(function: name) && replication.statements.base?.standsInForSource != true
    }

    /// The engine chooses among all functions of a name, whatever their schemas.
    private func captureReason(_ name: String) -> String? {
        if name.hasPrefix("lbx_") { return "names that begin with lbx_ are the server's" }
        return catalog.functions.first { $0.name.lowercased() == name && $0.mirror?.catalog != replication.catalog }
            .map { "it could take over calls of this server's function \($0.schema).\($0.name)" }
    }

    /// Returns the shapes of what it reads.
    private func requireReferences(
        of function: SourceFunction, by importer: Importer, _ importView: ([String]) throws -> Void
    ) throws -> [String] {
        func meant(_ name: SourceFunction.Name, _ paths: [String: [[String]]]) -> [[String]] {
            (paths[name.name] ?? []).filter { name.schema == nil || name.schema == $0[0] }.sorted { $0[0] < $1[0] }
        }
        let (relations, calls) = try function.references()
        var shapes: [String] = []
        for name in relations {
            let paths: [[String]] = meant(name, relationPaths)
            if paths.isEmpty, name.name.hasPrefix("pg_") || name.schema == "information_schema" {
                throw LeibrixError(.notSupported, "it reads the source's system table \(name.name)")
            }
            for path in paths {
                try importView(path)
                let local: ImportScope.Relation = try scope.require(path, importer.base, near: path[0])
                guard [local.name.schema, local.name.name] == path else {
                    throw LeibrixError(.notSupported, "it reads \(path[0]).\(path[1]), which is \(local.name) here")
                }
                shapes += scope.shape(of: local)
            }
        }
        for call in calls where call.schema != nil || !Namespace.isBuiltIn(function: call.name) {
            for path in meant(call, functionPaths) {
                guard try importFunction(path, by: importer, importView) else {
                    throw LeibrixError(.notSupported, "it calls \(path[0]).\(path[1]), which is left out")
                }
                if call.schema == nil, hidesNamesake(call.name),
                    local(path).contains(where: catalog.isImportedOverBuiltIn)
                {
                    throw LeibrixError(.notSupported, "its call of \(call.name) would reach a built-in function here")
                }
            }
        }
        return shapes
    }

    private func create(
        _ name: DatasetName, _ definitions: [String], _ overloads: [SourceFunction], _ origin: MirrorOrigin,
        owner: String
    ) throws(LeibrixError) {
        try scope.createSchema(name.schema, owner: owner)
        // A body in SQL is checked when it is created, and needs a path like its callers'.
        let path: String = overloads[0].searchPath + ", " + sqlIdentifier(name.schema)
        let statements: [String] = ["SELECT set_config('search_path', \(sqlString(path)), false)"] + definitions
        let isPublic: Bool = overloads.allSatisfy(\.isPublic)
        try replication.statements.wait { (server) async throws(LeibrixError) in
            try await server.replaceFunctions(
                named: name, by: statements, origin: origin, isPublic: isPublic, as: owner)
        }
    }

    /// Those that no longer follow their source, once the imported views that call them are suspended.
    func dropOutdated() throws(LeibrixError) {
        for function in imported {
            let path: [String] = [function.schema, function.name]
            guard case .leftOut(let reason, _, _, _)? = outcomes[path], local(path).first?.id == function.id else {
                continue
            }
            do throws(LeibrixError) {
                try replication.statements.wait { (server) async throws(LeibrixError) in
                    try await server.replaceFunctions(
                        named: DatasetName(schema: path[0], name: path[1]), by: [], origin: nil, isPublic: true,
                        as: function.owner)
                }
                if described[path] == nil { outcomes[path] = nil }
            } catch {
                guard error.isOfStatement else { throw error }
                outcomes[path] = .leftOut("\(reason). Its earlier definition stays: \(error.message)")
            }
        }
    }
}
