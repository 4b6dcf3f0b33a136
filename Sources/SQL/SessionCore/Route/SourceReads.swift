internal import Base
internal import Catalog
internal import DatasetEngine
internal import DuckDBKit
internal import SQLSyntax
internal import TableEngine

/// What a query reads, by the engine's syntax trees of it, of its views and of the row policies of its datasets.
struct SourceReads: Sendable {
    private(set) var datasets: Set<String> = []
    /// Everything else: relations, functions that a source may not run, and what the walk does not know.
    private(set) var others: Set<String> = []
    /// The source can describe such a query, but must not answer it.
    private(set) var callsCatalog: Bool = false
    private(set) var scope = SourceScope()
    /// Why the sources are asked, unless a dataset is not READY.
    var reason: String?
    private let resolver: RelationResolver
    private let policies: [RowPolicy]
    /// The database's functions, which the source's instance lacks or has with another meaning.
    private let definedFunctions: Set<String>
    private var views: Set<TableID> = []
    private var unread: [String] = []

    /// Functions that make rows of their arguments and read nothing.
    private static let harmless = Set(
        [
            "range", "generate_series", "generate_subscripts", "unnest", "regexp_matches", "regexp_split_to_table",
            "string_to_table",
        ]
            + ["array_elements", "array_elements_text", "each", "each_text", "object_keys"].flatMap {
                ["json_" + $0, "jsonb_" + $0]
            })

    /// nil for a text that the engine's parser does not take for one query.
    init?(_ text: String, _ resolver: RelationResolver, _ profile: ExecutionProfile, _ connection: Connection) {
        (self.resolver, policies, unread) = (resolver, profile.rowPolicies, [text])
        definedFunctions = Set(resolver.catalog.functions.map { $0.name.lowercased() })
        while let next = unread.popLast() {
            guard let statements = connection.syntaxTree(of: next)?["statements"]?.array, statements.count == 1 else {
                return nil
            }
            walk(statements[0], [])
        }
        scope.dialect = profile.dialect == .automatic ? dialect(of: text) : profile.dialect
        scope.dayOrder = profile.dayOrder
        scope.searchPath = resolver.searchPath.filter { !["pg_catalog", "information_schema", "leibrix"].contains($0) }
    }

    /// An error of the sources, with why they were asked.
    func explained(_ error: LeibrixError) -> LeibrixError {
        var error = error
        let cause: String = reason ?? "\(datasets.sorted().joined(separator: ", ")) is not READY"
        error.detail = error.detail ?? "The source was asked because \(cause) (fallback = true)."
        return error
    }

    private func dialect(of text: String) -> SQLDialect {
        (try? SQLText(text)).map(resolver.readsDuckDBDialect) == false ? .postgres : .duckDB
    }

    /// `common` are the items of WITH that are in sight. A name that is none would be taken for a file's at the source,
    /// so an item sees only those before it, and itself only in its recursive term.
    private mutating func walk(_ node: JSON, _ common: Set<String>) {
        for item in node.array ?? [] { walk(item, common) }
        guard let members = node.members else { return }
        var common = common
        for entry in node["cte_map"]?["map"]?.array ?? [] {
            walk(entry, common)
            common.insert(ColumnDefinition.folded(entry["key"]?.string ?? ""))
        }
        note(node, common)
        let own =
            node["type"]?.string == "RECURSIVE_CTE_NODE"
            ? [ColumnDefinition.folded(node["cte_name"]?.string ?? "")] : []
        for member in members where member.name != "cte_map" {
            walk(member.value, member.name == "right" ? common.union(own) : common)
        }
    }

    private mutating func note(_ node: JSON, _ common: Set<String>) {
        switch node["type"]?.string {
        case "BASE_TABLE":
            let (name, schema) = (node["table_name"]?.string ?? "", node["schema_name"]?.string)
            if schema == nil, common.contains(ColumnDefinition.folded(name)) { return }
            switch ["", "leibrix"].contains(node["catalog_name"]?.string ?? "") ? resolver.resolve(schema, name) : nil {
            case .dataset(let record)?: add(record.spec)
            case .view(let view)?: add(view)
            default: others.insert(name)
            }
        case "TABLE_FUNCTION":
            let name = node["function"]?["function_name"]?.string?.lowercased() ?? "a table function"
            if !Self.harmless.contains(name) { others.insert(name) }
        case "FUNCTION":
            let name = node["function_name"]?.string?.lowercased() ?? ""
            if name == "lbx_called" { others.insert("the session") }
            if Privileges.readersByText.contains(name) || definedFunctions.contains(name) { others.insert(name) }
            callsCatalog = callsCatalog || CatalogCalls.readsCatalog(name)
        case "SHOW_REF": others.insert("a description")
        default: break
        }
    }

    private mutating func add(_ spec: DatasetSpec) {
        guard datasets.insert(spec.name).inserted,
            let policy = policies.first(where: { ($0.schema, $0.name) == spec.relationPath })
        else { return }
        scope.policies[spec.name] = policy.condition
        unread.append("SELECT " + policy.condition)
    }

    private mutating func add(_ view: ViewDefinition) {
        guard views.insert(view.id).inserted else { return }
        let dialect = SQLDialect(markedIn: view.sql) ?? dialect(of: view.sql)
        let query: String = view.expandedSQL + dialect.viewMark
        scope.views.append((view.schema, resolver.catalog.twins.engineName(view.name), query))
        unread.append(view.sql)
    }
}
