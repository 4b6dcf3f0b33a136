internal import Base
internal import Catalog
internal import Columnar
internal import Definitions
internal import SQLSyntax
internal import SessionCore

/// SHOW DEFINITIONS, SHOW CHANGES, and SHOW CREATE of what only administrators see.
struct DefinitionsHandler: StatementWork {
    let context: StatementContext

    /// Empty for any other SHOW.
    static func columns(of show: ShowStatement) -> [ResultColumn] {
        let names: [String] =
            switch show {
            case .createObject: ["name", "create_statement"]
            case .definitions: ["tenant", "kind", "schema", "name", "definition"]
            case .changes: ["action", "statements", "replaces", "error", "hint"]
            default: []
            }
        return names.map { ResultColumn($0, .varchar) }
    }

    /// nil for any other SHOW.
    func perform(_ show: ShowStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution? {
        let columns: [ResultColumn] = Self.columns(of: show)
        guard !columns.isEmpty else { return nil }
        try context.privileges.authorize(tag: "SHOW", isAllowed: context.user.isAdministrator, isTransactional: true)
        let rows = try await context.recorded(parsed, route: "control") { (_) async throws(LeibrixError) in
            try await self.rows(of: show, try await StoredDefinitions(context).all())
        }
        let fields: [DataType.Field] = columns.map { DataType.Field($0.name, $0.type) }
        let batches: [Batch] = stride(from: 0, to: rows.count, by: 1_024).map { start in
            Batch.rows(rows[start...].prefix(1_024).map { $0.map(Value.optional) }, fields)
        }
        return SQLExecution(columns: columns, batches: batches, tag: .fixed("SHOW"))
    }

    private func rows(of show: ShowStatement, _ all: [Definition]) async throws(LeibrixError) -> [[String?]] {
        switch show {
        case .createObject(let kind, let name, let policy): return try create(kind, name, policy, among: all)
        case .changes(let texts):
            let stored = Dictionary(all.map { ($0.key, $0) }) { $1 }
            var rows: [[String?]] = []
            for text in texts {
                do throws(LeibrixError) {
                    let revision: Revision = try await RevisionFinder(context).revision(to: text, among: stored)
                    let statements: String = revision.statements.joined(separator: ";\n")
                    rows.append([revision.action.rawValue, statements, String(revision.replaces), nil, nil])
                } catch {
                    rows.append([nil, nil, nil, error.message, error.hint])
                }
            }
            return rows
        default:
            let parts = Dictionary(grouping: all.filter { $0.parent != nil }, by: \.parent)
            return all.filter { $0.parent == nil }.map { object in
                let (tenant, key) = (object.kind == .tenant ? object.key.name : context.user.tenant, object.key)
                return [tenant, object.kind.rawValue, key.schema, key.name, object.text(with: parts[key] ?? [])]
            }
        }
    }

    /// A row for each overload of a function.
    private func create(_ kind: String, _ name: SQLSyntax.ObjectName, _ policy: Identifier?, among all: [Definition])
        throws(LeibrixError) -> [[String?]]
    {
        let named: [Definition] = all.filter {
            $0.kind.rawValue == kind && $0.key.name == name.last.name && !$0.statements.isEmpty
                && (policy == nil || $0.key.detail == policy?.name)
        }
        let path: [String] = name.parts.count > 1 ? [DefinitionKey(.table, name).schema] : [""] + context.searchSchemas
        guard let schema = path.first(where: { schema in named.contains { $0.key.schema == schema } }) else {
            throw LeibrixError(
                .undefinedObject, "no statement has created \(kind) \"\(policy?.name ?? name.text)\"",
                hint: "SHOW DEFINITIONS lists what there is.", position: policy?.position ?? name.position)
        }
        return named.filter { $0.key.schema == schema }.map {
            [policy?.name ?? $0.key.name, $0.statements.joined(separator: ";\n")]
        }
    }
}
