internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import StreamHost

/// Finds the objects that a policy's condition names.
struct PolicyBinder: StatementWork {
    struct Bound: Sendable {
        /// With the schemas of its relations, so that no reader's search_path or temporary table changes it.
        let condition: String
        var dependencies: [PolicyDependency]
    }

    let context: StatementContext

    /// `own` is the name of the policy's relation, without its schema.
    func bind(_ written: String, on own: String) async throws(LeibrixError) -> Bound {
        guard written.utf8.count <= RowSecurity.conditionBytesMax else {
            throw LeibrixError(
                .limitExceeded, "a policy's condition has at most \(RowSecurity.conditionBytesMax) bytes",
                hint: "Keep long lists in a table or dataset, and read it in a subquery.")
        }
        let resolver = RelationResolver(context)
        let qualified = try SQLText(written).qualifying { resolver.resolve(nil, $0)?.schema }
        var bound = try await bind(stored: qualified, on: own)
        // Planning the condition reports what is missing.
        bound.dependencies.removeAll { $0.kind == .relation && $0.id == nil }
        if let temporary = bound.dependencies.first(where: { $0.schema.hasPrefix("pg_temp") }) {
            throw LeibrixError(
                .notSupported, "a policy cannot read the temporary relation \"\(temporary.name)\"",
                hint: "Other sessions do not have it: use a permanent table.")
        }
        return bound
    }

    /// Stores the dependencies of policies that an earlier release created. Called before each statement that could
    /// change what a name means, so it finds the objects that they have read until now.
    func migrate() async throws(LeibrixError) {
        for spec in context.datasetDirectory.all.map(\.spec) where !spec.isShard {
            var found: [String: Bound] = [:]
            for condition in spec.access.conditions.values where !condition.isBound {
                found[condition.text] = try await bind(stored: condition.text, on: spec.qualifiedName.name)
            }
            guard !found.isEmpty else { continue }
            try await context.server.datasets?.changeAccess(spec.name) { [found] access in
                for (name, condition) in access.conditions where !condition.isBound {
                    guard let bound = found[condition.text] else { continue }
                    access.rowSecurity.policies[name]?.using = TablePolicy.Condition(
                        onDataset: bound.condition, dependencies: bound.dependencies)
                }
            }
        }
    }

    private func bind(stored: String, on own: String) async throws(LeibrixError) -> Bound {
        let server = context.server
        let condition = try SQLText(stored).qualifying { name in
            if server.relationNumbers("pg_catalog", name) != nil { return "pg_catalog" }
            return server.streams?.object(name) == nil ? nil : TableCatalog.publicSchema
        }
        let (text, catalog) = (try SQLText(condition), context.tableCatalog)
        var dependencies: [PolicyDependency] = []
        for case (let schema?, let name) in text.relations(named: { _ in true }) {
            guard !dependencies.contains(where: { ($0.schema, $0.name) == (schema, name) }),
                var dependency = await relation(schema, name, in: text)
            else { continue }
            let reads = try PolicyReads(condition, relation: name, dataset: own)
            dependency.columns = dependency.columns?.filter { reads.mayRead($0.name) }
            dependencies.append(dependency)
        }
        let expression = StoredExpression(condition)
        for function in catalog.functions where expression?.calls(of: function).isEmpty == false {
            dependencies.append(.init(.function, schema: function.schema, name: function.name, id: function.id))
        }
        for type in catalog.types where TypeHandler.isCast(to: type, in: condition) {
            dependencies.append(.init(.type, schema: type.schema, name: type.name, id: type.id))
        }
        return Bound(condition: condition, dependencies: dependencies)
    }

    /// With all its columns. nil for what no statement can drop or rename, and for what is no relation after all.
    private func relation(_ schema: String, _ name: String, in text: SQLText) async -> PolicyDependency? {
        var dependency = PolicyDependency(.relation, schema: schema, name: name)
        let (catalog, path) = (context.tableCatalog, dependency.path)
        var names: [String] = []
        if let id = catalog.lookup(schema: path.schema, name: name)?.id {
            guard let columns = catalog.policyColumns(id) else { return nil }
            dependency.id = id
            dependency.columns = columns.map { .init(name: $0.name, number: $0.attributeNumber) }
            return dependency
        } else if let record = context.datasetDirectory.dataset(schema: path.schema, name: name) {
            dependency.kind = .dataset
            names = record.knownColumns.map(\.name)
            if names.isEmpty, let query = try? context.server.parsed.parse("SELECT * FROM \(path.sql)") {
                names = (try? await context.planner.enginePlan(query, [], tag: "SELECT"))?.columns.map(\.name) ?? []
            }
        } else if path.isPublic, let host = context.server.streams, host.object(name) != nil {
            dependency.kind = .stream
            names = host.columns(of: name)?.map(\.name) ?? []
        } else {
            let isAlias = text.tokens.indices.contains {
                text.name(text.tokens[$0]) == schema && text.token(at: $0 + 1).kind != .dot
            }
            if isAlias || ["pg_catalog", "information_schema", "leibrix"].contains(schema) { return nil }
        }
        dependency.columns = names.isEmpty ? nil : names.map { .init(name: $0, number: 0) }
        return dependency
    }
}
