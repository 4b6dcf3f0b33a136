// Grants on datasets, checked against the columns that the binder has found. Behind a view its owner's grants count.
// Row policies are the reader's everywhere (AccessProfile).
package import Base
package import Catalog
internal import DuckDBKit
internal import SQLSyntax

extension Privileges {
    /// Those of who logged in. An administrator who takes a role is that role alone.
    var loginRoles: Set<String> { context.login.isAdministrator ? [] : context.users.roles(of: context.login.name) }

    /// For datasets, whose default grant can have exceptions.
    var requester: Requester { Requester(roles: roles, loginRoles: loginRoles) }

    func requireReadableDatasets(_ named: ReferencedObjects) throws(LeibrixError) {
        // The function runs its query on a connection of its own, where nothing is checked.
        let isUnseen = named.functions.contains("json_execute_serialized_sql") && context.server.audit != nil
        if isUnseen
            || named.relations.contains(where: {
                $0.schema == "leibrix" && ["audit", "cluster_audit"].contains($0.name)
            })
        {
            let what = isUnseen ? "function json_execute_serialized_sql" : "view audit"
            throw LeibrixError(.permissionDenied, "permission denied for \(what)", hint: "Ask an administrator.")
        }
        let directory = context.rightsDirectory
        guard !directory.all.isEmpty else { return }
        if let function = named.functions.first {
            for record in directory.all { try requireWhole(record.spec, for: "\(function)()") }
        }
        for (schema, name) in named.relations.map({ ($0.schema, $0.name) })
            + named.scans.filter({ !$0.isBehindView && $0.column.isEmpty }).map({ ($0.schema, $0.dataset) })
        {
            guard let spec = directory.dataset(schema: schema, name: name)?.spec else { continue }
            try requireUsage(ofSchemaOf: spec)
        }
        guard !directory.restricted.isEmpty else { return }
        let requester: Requester = requester
        let scanned = named.scans.filter { !$0.isBehindView }.map { ($0.schema, $0.dataset, $0.column) }.sorted(by: <)
        for (schema, name, column) in named.relations.map({ ($0.schema, $0.name, "") }) + scanned {
            guard let spec = directory.dataset(schema: schema, name: name)?.spec else { continue }
            guard spec.access.rights.decide(.select, for: requester).columns.allows(column) else {
                throw Self.denied(spec, column, to: context.user.name)
            }
        }
    }

    /// A view's role needs the columns that the statement reads, behind views, of the datasets that it names.
    func requireDatasets(behind view: ViewDefinition, of role: String, _ named: ReferencedObjects) throws(LeibrixError)
    {
        let (directory, roles) = (context.rightsDirectory, roles(ofViewReader: role))
        let loginRoles: Set<String> = view.isInvoker && role == context.user.name ? loginRoles : []
        let requester = Requester(roles: roles, loginRoles: loginRoles)
        for scan in named.scans where scan.isBehindView {
            guard let spec = directory.dataset(schema: scan.schema, name: scan.dataset)?.spec,
                !spec.access.rights.decide(.select, for: requester).columns.allows(scan.column)
            else { continue }
            // Any mention counts, so that no spelling of a name gets by.
            let (text, name) = (try SQLText(view.sql), scan.dataset.lowercased())
            if text.tokens.contains(where: {
                (text.name($0) ?? ($0.isString ? text.stringValue($0) : nil))?.lowercased() == name
            }) {
                throw Self.denied(spec, scan.column, to: role)
            }
        }
    }

    /// A dataset outlasts its schema when a home is restored or forgotten. That schema may have been all that hid it.
    func requireUsage(ofSchemaOf spec: DatasetSpec) throws(LeibrixError) {
        let schema: String = spec.relationPath.schema
        guard context.user.isAdministrator || context.tableCatalog.hasSchema(schema) else {
            throw LeibrixError(
                .permissionDenied, "permission denied for schema \(schema), which no longer exists",
                hint: "Ask an administrator to create it again, and to grant USAGE on it.")
        }
        try requireUsage(of: schema)
    }

    /// For a reader that applies neither column grants nor policies.
    package func requireWhole(_ spec: DatasetSpec, for reader: String) throws(LeibrixError) {
        try requireUsage(ofSchemaOf: spec)
        guard !spec.access.rights.decide(.select, for: requester).allowsEverything else { return }
        throw LeibrixError(
            .permissionDenied, "permission denied for dataset \(spec.qualifiedName)",
            hint: "All its rows and columns must be readable to use \(reader).")
    }

    private static func denied(_ spec: DatasetSpec, _ column: String, to role: String) -> LeibrixError {
        let (part, list) = column.isEmpty ? ("", "") : ("column \(column) of ", " (\(column))")
        return LeibrixError(
            .permissionDenied, "permission denied for \(part)dataset \(spec.qualifiedName)",
            hint: "Ask an administrator: GRANT SELECT\(list) ON \(spec.qualifiedName) TO \(role).")
    }
}
