internal import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension StatementContext {
    /// Binds a new view's query to its datasets. Views over mirrors are rewritten in the commit of each change.
    func bindings(ofView sql: String) async throws(LeibrixError) -> ColumnBindings {
        let resolver = RelationResolver(self)
        var relations: [RelationColumns] = []
        for (schema, name) in try SQLText(sql).relations(named: { datasetDirectory.has(name: $0) }) {
            guard case .dataset(let record)? = resolver.resolve(schema, name) else { continue }
            relations.append(try await columns(of: record))
        }
        return ColumnBindings(sql, to: relations) { resolver.resolve(nil, $0.name)?.schema == $0.schema }
    }

    /// `FunctionDefinition.columnMark` of a new function. It is empty if the body names a relation that does not exist
    /// yet, as in a dump: such a function is bound to the columns that its datasets begin with.
    func columnMark(of function: FunctionDefinition) async throws(LeibrixError) -> String {
        let resolver = RelationResolver(self)
        func schema(of name: String) -> String? {
            let own: [String] = function.settings["search_path"] ?? []
            return (own.firstNonNil { resolver.resolve($0, name) } ?? resolver.resolve(nil, name))?.schema
        }
        var (relations, isWhole): ([RelationColumns], Bool) = ([], true)
        for (written, name) in try SQLText(function.body).relations(named: { _ in true }) {
            switch (written ?? schema(of: name)).flatMap({ resolver.resolve($0, name) }) {
            case .dataset(let record)?:
                if let known = try? await columns(of: record) { relations.append(known) } else { isWhole = false }
            case let other?:
                if let mirror = boundDefinitions.relation(DatasetName(schema: other.schema, name: name)) {
                    relations.append(mirror)
                }
            case nil: isWhole = false
            }
        }
        guard isWhole || !relations.isEmpty else { return "" }
        return ColumnBindings(function.body, to: relations) { schema(of: $0.name) == $0.schema }.mark
    }

    /// Without a copy here, they are those of its source.
    private func columns(of record: DatasetRecord) async throws(LeibrixError) -> RelationColumns {
        guard record.columns.isEmpty else { return RelationColumns(record) }
        return RelationColumns(record, names: try await columnNames(of: record.spec))
    }

    func columnNames(of dataset: DatasetSpec) async throws(LeibrixError) -> [String] {
        let all: String = "SELECT * FROM " + dataset.qualifiedName.sql
        let plan: EnginePlan = try await planner.enginePlan(
            try server.parsed.parse(all), [], range: 0..<all.utf8.count, tag: "SELECT")
        return plan.description.columns.map(\.name)
    }
}
