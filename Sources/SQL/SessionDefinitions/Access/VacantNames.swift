// A function finds its relations and functions by name, and so does a view its datasets. After a rename or a drop they
// fail. Whoever took the vacant name would decide which rows a policy or a view shows. So only those may take it who
// could change that definition anyway.
package import Base
package import Catalog
internal import SQLSyntax
package import SessionCore
internal import StreamHost

package struct VacantNames: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// After each definition, whatever its kind. The error rolls it back.
    func refuseCaptures(since before: TableCatalog) throws(LeibrixError) {
        guard !context.user.isAdministrator else { return }
        let after: TableCatalog = context.tableCatalog
        for name in after.relationNames(since: before) { try refuseCapture(of: name, in: before) }
        let known = Set<String>(before.functions.map(\.name))
        for new in after.functions where !new.isNamesake && !known.contains(new.name) {
            try refuse(new.name, ifNeededByOneOf: before.functions) {
                StoredExpression($0.body)?.calls(of: new).isEmpty == false
            }
        }
    }

    /// `catalog` does not have the new relation yet.
    package func refuseCapture(of name: DatasetName, in catalog: TableCatalog) throws(LeibrixError) {
        guard !context.user.isAdministrator, !exists(name, in: catalog) else { return }
        let wanted: String = name.name.lowercased()
        /// The schema of each mention, or nil where it has none.
        func schemas(in sql: String) -> [String?] {
            guard wanted.contains("\"") || sql.lowercased().contains(wanted), let text = try? SQLText(sql) else {
                return []
            }
            return text.relations { $0.lowercased() == wanted }.map {
                $0.schema == "main" ? TableCatalog.publicSchema : $0.schema?.lowercased()
            }
        }
        for view in catalog.views
        where !context.privileges.owns(view.owner) && schemas(in: view.sql).contains(name.schema.lowercased()) {
            throw Self.refusal(name.name, reader: "view \(view.name)")
        }
        try refuse(name.name, ifNeededByOneOf: catalog.functions) { function in
            let path: [String] =
                (function.settings["search_path"] ?? []) + [function.schema, TableCatalog.publicSchema]
            return schemas(in: function.body).contains { schema in
                if let schema { return schema == name.schema.lowercased() }
                return !path.contains { exists(DatasetName(schema: $0, name: name.name), in: catalog) }
            }
        }
    }

    private func exists(_ name: DatasetName, in catalog: TableCatalog) -> Bool {
        catalog.lookup(schema: name.schema, name: name.name) != nil
            || context.datasetDirectory.dataset(schema: name.schema, name: name.name) != nil
            || name.isPublic && context.server.streams?.object(name.name) != nil
    }

    private func refuse(
        _ name: String, ifNeededByOneOf functions: [FunctionDefinition], _ needs: (FunctionDefinition) -> Bool
    ) throws(LeibrixError) {
        for function in functions where !context.privileges.owns(function.owner) && needs(function) {
            guard PolicyGuard(context).isCalledByOthersPolicy(function) else { continue }
            throw Self.refusal(name, reader: "function \(function.name), which a policy calls,")
        }
    }

    private static func refusal(_ name: String, reader: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "permission denied for the name \"\(name)\"",
            detail: "The \(reader) still refers to it.",
            hint: "Choose another name, or ask the owner to replace or drop that definition.")
    }
}
