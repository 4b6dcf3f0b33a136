// CREATE, ALTER and DROP POLICY and ROW LEVEL SECURITY on tables and materialized views. They change the tables'
// catalog, so they are transactional, and are logged, backed up and replicated with it.
package import Base
internal import Catalog
internal import Collations
internal import DuckDBKit
internal import SQLSyntax
package import SessionCore
internal import StreamHost
internal import TableEngine

package struct TablePolicyHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    func perform(_ statement: PolicyStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        try await context.server.configuration.cluster?.willDefine()
        guard let found = try relation(statement.relation) else {
            let missing = try context.names.missing(statement.relation, wanted: "table")
            guard statement.isLenient else { throw missing }
            return SQLExecution(tag: .fixed(statement.tag), notices: [Self.notice(missing.message + ", skipping")])
        }
        try context.privileges.requireOwner(found.owner, found.kind, found.name.name)
        try context.privileges.requireUsage(ofRoutinesIn: parsed.text)
        let edit = PolicyEdit(
            statement: statement, roles: Set(try AccessHandler(context).roles(statement.roles)),
            using: try await bound(statement.condition, on: found), check: try await bound(statement.check, on: found))
        var notices: [LeibrixError] = []
        try await context.recorded(parsed, route: "control") { (control) async throws(LeibrixError) in
            try await context.defining(control) { (tables) async throws(LeibrixError) in
                // The statement may have waited for another transaction.
                guard var current = try relation(statement.relation), current.id == found.id else {
                    throw .cannotSerialize
                }
                try context.privileges.requireOwner(current.owner, current.kind, current.name.name)
                notices = try edit.apply(to: &current).map { [Self.notice($0)] } ?? []
                return try store(current, tables)
            }
        }
        context.noteDefinitions()
        return SQLExecution(tag: .fixed(statement.tag), notices: context.wanted(notices))
    }

    /// Around changes of the stream host's views. It removes the policies of those that no longer exist, and makes
    /// sessions look again at the owner of the `changed` one.
    package func reconcileHostViews(changed: String? = nil) async throws(LeibrixError) {
        func exists(_ name: String) -> Bool { context.server.streams?.object(name)?.kind == .view }
        guard context.tableCatalog.hostViewSecurity.keys.contains(where: { $0 == changed || !exists($0) }) else {
            return
        }
        try await context.tracked { (control) async throws(LeibrixError) in
            try await context.defining(control) { (tables) async throws(LeibrixError) in
                guard var schema = tables.catalog.schema(TableCatalog.publicSchema) else { return .done }
                schema.hostViewSecurity = schema.hostViewSecurity.filter { exists($0.key) }
                return try tables.put(schema)
            }
        }
        context.noteDefinitions()
    }

    static func notice(_ message: String) -> LeibrixError {
        LeibrixError(.undefinedObject, message, sqlState: "00000")
    }

    /// nil for a name that nothing has.
    private func relation(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> SecuredRelation? {
        let catalog = context.tableCatalog
        var hint = "Tables, mirrors, materialized views and datasets can have row policies."
        if let id = try context.names.lookup(name)?.id {
            if let table = catalog.table(id) { return SecuredRelation(table) }
            let view = catalog.view(id)
            if let view, view.isMaterialized || !view.rowSecurity.isEmpty { return SecuredRelation(view) }
            if view?.partition != nil { hint = "A partition has the policies of its table." }
        } else {
            guard let object = context.names.streamObject(name) else { return nil }
            if object.kind == .view, object.backedView == nil {
                return SecuredRelation(hostView: object.name, object, catalog)
            }
        }
        throw LeibrixError(
            .readOnlyRelation, "\"\(name.last.name)\" cannot have row policies", hint: hint, position: name.position,
            sqlState: "42809")
    }

    private func store(_ relation: SecuredRelation, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        if var table = relation.id.flatMap({ tables.catalog.table($0) }) {
            table.rowSecurity = relation.security
            try table.checkCollations(standard: context.server.collations.ofTables)
            return try tables.alterTable(table)
        }
        if var view = relation.id.flatMap(tables.catalog.view) {
            view.rowSecurity = relation.security
            return try tables.put(view)
        }
        var schema = try GrantHandler(context).definition(ofSchema: TableCatalog.publicSchema, tables.catalog)
        schema.hostViewSecurity[relation.name.name] = relation.security.isEmpty ? nil : relation.security
        return try tables.put(schema)
    }

    /// The condition as it is stored, once the engine has planned it.
    private func bound(_ written: String?, on relation: SecuredRelation) async throws(LeibrixError)
        -> TablePolicy.Condition?
    {
        guard let written else { return nil }
        let (name, catalog) = (relation.name, context.tableCatalog)
        try PolicyBinder(context).requireWrittenCasts(in: written, on: name)
        let bound = try await PolicyBinder(context).bind(written, on: name.name)
        let own = PolicyDependency(
            relation.id == nil ? .stream : .relation, schema: name.schema, name: name.name, id: relation.id)
        var condition = TablePolicy.Condition(bound.condition, own: own, dependencies: bound.dependencies)
        if let table = relation.id.flatMap(catalog.asTable) {
            condition.own.columns = Set(try OwnNames(condition).mentions.map(\.name)).sorted().compactMap { name in
                table.position(ofColumn: name).map { .init(name: name, number: table.columns[$0].attributeNumber) }
            }
        }
        let text = condition.enforced(named: "", catalog, context.datasetDirectory)
        _ = try AccessProfile.rewritten(text, context)
        do throws(LeibrixError) {
            let query = try context.server.parsed.parse("SELECT 1 FROM \(name.sql) WHERE lbx_policy((\(text)\n))")
            _ = try await context.planner.reading(.integrity([])).enginePlan(query, [], tag: "SELECT")
        } catch {
            guard !error.shows(.nonBooleanPolicy) else { throw .policyNotBoolean }
            var error = error
            error.position = nil
            throw error
        }
        return condition
    }
}
