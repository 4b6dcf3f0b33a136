package import Base
package import Catalog
internal import Columnar
package import SQLSyntax
internal import StreamHost
internal import TableEngine

/// What names stand for, by the definitions that the transaction sees and the session's search_path.
package struct Names: StatementWork {
    package let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// What a name stands for among tables, views, sequences and indexes; nil for none.
    package func lookup(_ name: SQLSyntax.ObjectName, isEngineName: Bool = false) throws(LeibrixError) -> NamedRelation?
    {
        let catalog = context.tableCatalog
        let (schema, last) = try split(name)
        return (schema.map { [$0] } ?? context.searchSchemas).firstNonNil { schema in
            isEngineName ? catalog.lookup(schema: schema, engineName: last.name) : catalog.lookup(schema: schema, name: last.name)
        }
    }

    /// The schema that is written, if one is, and the name.
    package func split(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (schema: String?, name: Identifier) {
        var parts = name.parts
        if parts.count == 3 {
            guard parts[0].name == context.server.configuration.database else {
                if let error = catalogIsNoSchema(parts[0].name, at: name.position) { throw error }
                throw LeibrixError(
                    .notSupported, "cross-database references are not implemented: \"\(name.text)\"", hint: "A statement reads the database that it is connected to.",
                    position: name.position)
            }
            parts.removeFirst()
        }
        let written = parts.count == 2 ? parts[0].name : nil
        let schema = written == "main" ? "public" : written == "pg_temp" ? temporarySchema : written
        return (schema, parts[parts.count - 1])
    }

    /// A table by name; throws what is wrong with it where there is none.
    package func table(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> TableDefinition {
        if case .table(let id)? = try lookup(name), let table = context.tableCatalog.table(id) { return table }
        throw try missing(name, wanted: "table")
    }

    /// The same, or for a partition the table that has its rows.
    package func wholeTable(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> TableDefinition {
        if let whole = try partition(name).flatMap({ context.tableCatalog.table($0.partition.table) }) { return whole }
        return try table(name)
    }

    /// The error for a name that is no `wanted`.
    package func missing(_ name: SQLSyntax.ObjectName, wanted: String) throws(LeibrixError) -> LeibrixError {
        let (schema, last) = try split(name)
        if let table = try partition(name).flatMap({ context.tableCatalog.table($0.partition.table) }) {
            return LeibrixError(
                .notSupported, "\"\(last.name)\" is a partition", detail: "Its columns, indexes, keys and triggers are those of table \"\(table.name)\".",
                hint: "Name \"\(table.name)\".", position: name.position)
        }
        if try lookup(name) != nil {
            return LeibrixError(.readOnlyRelation, "\"\(last.name)\" is not a \(wanted)", hint: "Name a \(wanted).", position: name.position)
        }
        if let object = streamObject(name) {
            let kind = object.kind.rawValue
            return LeibrixError(
                .readOnlyRelation, "\"\(last.name)\" is not a \(wanted)", detail: "It is a \(kind.lowercased()).",
                hint: "DROP \(kind) and CREATE \(kind) change it; it has no indexes.",
                position: name.position)
        }
        if try dataset(name) != nil {
            return LeibrixError(
                .notSupported, "\"\(last.name)\" is a dataset, not a \(wanted)",
                hint: "Datasets are read-only: change the source table and REFRESH DATASET.", position: name.position)
        }
        if let dataset = try dataset(withIndex: name) {
            return LeibrixError(
                .notSupported, "\"\(last.name)\" is an index of dataset \(dataset)",
                hint: "Only DROP INDEX and CREATE INDEX change it.", position: name.position)
        }
        if let schema, !context.tableCatalog.hasSchema(schema) {
            if ["pg_catalog", "information_schema", "leibrix"].contains(schema) {
                return LeibrixError(.permissionDenied, "permission denied: \"\(schema)\" is a system schema", hint: "Name a table of yours.", position: name.position)
            }
            return LeibrixError(.undefinedSchema, "schema \"\(schema)\" does not exist", hint: "CREATE SCHEMA makes one.", position: name.position)
        }
        let names = context.tableCatalog.tables.map(\.name)
        return LeibrixError(
            .undefinedRelation, "\(wanted == "table" || wanted == "view" ? "relation" : wanted) \"\(name.text)\" does not exist",
            hint: suggestion(for: last.name, among: names, what: "tables") ?? "CREATE TABLE makes one.", position: name.position)
    }

    /// The columns that COPY gives of a table: what is computed is computed again by who reads the copy. nil is all.
    package func copiedColumns(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> [String]? {
        guard let table = try lookup(name).flatMap({ context.tableCatalog.table($0.id) }), table.columns.contains(where: { $0.generatedSQL != nil }) else { return nil }
        return table.columns.filter { $0.generatedSQL == nil }.map(\.name)
    }

    /// The table that a change names.
    package func changedTable(_ name: SQLSyntax.ObjectName, _ command: String) throws(LeibrixError) -> TableDefinition {
        if case .view(let id)? = try lookup(name), let view = context.tableCatalog.view(id) {
            let verb = ["INSERT": "insert into", "UPDATE": "update", "DELETE": "delete from"][command] ?? "change"
            throw LeibrixError(
                .notSupported, "cannot \(verb) view \"\(view.name)\"", hint: "Change the tables that it reads.", position: name.position, sqlState: "55000")
        }
        return try table(name)
    }

    /// Names of tables and views, in lower case: what a query that names one of them must be read with.
    var tableNames: Set<String> {
        guard context.server.tables != nil else { return [] }
        return context.tableCatalog.lowercasedNames.union(streamViewNames)
    }

    /// Views of streams change as tables do.
    private var streamViewNames: Set<String> {
        Set(context.server.streams?.objects.filter { $0.kind == .view }.map { $0.name.lowercased() } ?? [])
    }
}

extension Names {
    package func partition(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (
        view: ViewDefinition, partition: PartitionDefinition
    )? {
        guard case .view(let id)? = try lookup(name), let view = context.tableCatalog.view(id),
            let partition = view.partition
        else { return nil }
        return (view, partition)
    }
}
