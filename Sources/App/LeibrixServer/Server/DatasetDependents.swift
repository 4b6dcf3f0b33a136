// What a tenant has built on a dataset's columns, for the engine that is about to give it others.
internal import Base
internal import Catalog
internal import ClusterStore
internal import ColumnBinding
internal import Columnar
internal import ControlStore
internal import DatasetEngine
internal import Platform
internal import Session
internal import StreamHost
internal import TableEngine
internal import Workspace

struct DatasetDependents: VersionObserver {
    /// Both hold the engine, which holds this.
    weak var tenants: TenantService?
    weak var engine: DatasetEngine?
    let store: any ControlStore
    /// A follower of an archive gets its definitions from there.
    let isFollower: Bool

    /// Only a home knows the tenant's tables, and so their policies.
    func followsSources(of tenant: String) -> Bool {
        guard let homes = tenants?.homes, let home = homes.view.home(of: tenant) else { return !isFollower }
        return home == homes.member.name
    }

    func columnUses(of spec: DatasetSpec) throws(LeibrixError) -> [ColumnUse] {
        let name: DatasetName = spec.qualifiedName
        let pages = try SavedItems.publishedColumns(of: name, tenant: spec.tenant, store)
        let ofPages: [ColumnUse] = pages.map { page, columns in
            var use = ColumnUse("page \"\(page)\"", .reader, columns: columns)
            use.follow(columns)
            return use
        }
        let opened: TenantParts? = try parts(of: spec.tenant)
        let queries: [NamedQuery] = opened.map(NamedQuery.all) ?? []
        var roots: [ColumnUse] = (engine?.datasets(tenant: spec.tenant) ?? []).flatMap {
            $0.spec.key == spec.key ? spec.policyUses : $0.spec.policyUses(reading: name)
        }
        roots += (opened?.tables.catalog.tables ?? []).flatMap { table in
            table.rowSecurity.policies.flatMap { title, policy in
                policy.conditions.map { ColumnUse("policy \(title) on \(table.name)", $0, reading: name) }
            }
        }
        // These pass a column on to users who may not read the dataset.
        if spec.access.isRestricted || !pages.isEmpty {
            roots += queries.filter { !$0.isImported && ($0.isShared || !pages.isEmpty) }.map(\.use)
        }
        return ofPages + roots.flatMap { NamedQuery.uses(of: name.name, by: $0, through: queries) }
    }

    /// A worker opens a tenant only as its home. Blocks.
    private func parts(of tenant: String) throws(LeibrixError) -> TenantParts? {
        guard let tenants else { return nil }
        return tenants.homes == nil ? try tenants.open(TenantPlace(tenant)) : tenants.opened(TenantPlace(tenant))
    }

    func renewTypes(of spec: DatasetSpec, formerColumns: [ColumnDefinition]) async {
        guard let parts = tenants?.running(TenantPlace(spec.tenant)), !parts.tables.catalog.types.isEmpty, let engine
        else {
            return
        }
        do throws(LeibrixError) {
            let enums: [SourceEnum] = try await engine.enums(tenant: spec.tenant, catalog: spec.catalog.name) {}
            for source in enums where source.table == spec.postgresPath {
                let catalog: TableCatalog = parts.tables.catalog
                let schema: String =
                    source.schema != source.table[0] && catalog.hasSchema(source.schema)
                    ? source.schema : spec.qualifiedName.schema
                guard let type = catalog.type(schema: schema, name: source.name), type.mirror == nil else { continue }
                let change = EnumChange(type, to: source.labels)
                // Other labels make it a type of the user's own. A table's rows would change with a renamed one.
                let mayRename: Bool =
                    formerColumns.contains { $0.type == type.storedType || $0.type == .list(type.storedType) }
                    && !catalog.tables.contains { $0.columns.contains { $0.namedType == type.id } }
                let statements: [String] = change.additions ?? (mayRename ? change.replacement : [])
                guard !statements.isEmpty else { continue }
                try await parts.sql.runInBackground(statements, as: type.owner, named: "follow schema")
            }
        } catch {
            Log.warning(
                "dataset.types", .text("tenant", spec.tenant), .text("dataset", spec.name),
                .text("error", error.description))
        }
    }
}

/// A view, function or stream, through which others may read a dataset without naming it.
private struct NamedQuery {
    let name: String
    let use: ColumnUse
    /// It changes with its source.
    var isImported: Bool = false
    /// False for a view without grants.
    var isShared: Bool = true

    static func all(_ parts: TenantParts) -> [NamedQuery] {
        let catalog: TableCatalog = parts.tables.catalog
        let bound: BoundDefinitions = parts.sql.boundDefinitions(catalog)
        var queries: [NamedQuery] = catalog.views.map { view in
            var use = ColumnUse("view \(view.name)", .view, sql: bound.definition(of: view))
            use.include(ColumnUse("", .view, columns: view.columns.map(\.name)))
            return NamedQuery(
                name: view.name, use: use, isImported: view.mirror != nil, isShared: !view.privileges.isEmpty)
        }
        queries += catalog.functions.map { function in
            let use = ColumnUse("function \(function.name)", .reader, sql: bound.shown(function).body)
            return NamedQuery(name: function.name, use: use, isImported: function.mirror != nil)
        }
        let views: [NamedQuery] = queries.filter { $0.use.kind == .view }
        for object in parts.streams?.objects ?? [] {
            guard let sql = object.query else { continue }
            // A stream runs the texts of the views that it reads, without their bindings.
            var use = ColumnUse("\(object.kind.rawValue.lowercased()) \(object.name)", .reader, sql: sql)
            for view in reached(by: use, among: views) { use.include(view) }
            let joined: [String] = object.lookups.filter { $0.table == nil }.flatMap(\.columns).map(\.name)
            if sql.replacing("(*)", with: "").contains("*") || use.mentions("natural") {
                use.include(ColumnUse("", .reader, columns: joined))
            }
            use.follow(joined.filter(use.mentions))
            queries.append(NamedQuery(name: object.name, use: use))
        }
        return queries
    }

    /// What `root` relies on of a dataset, itself and through the queries that it reaches.
    static func uses(of dataset: String, by root: ColumnUse, through queries: [NamedQuery]) -> [ColumnUse] {
        let all: [ColumnUse] = [root] + reached(by: root, among: queries)
        guard all.contains(where: { $0.mentions(dataset) }) else { return [] }
        var (whole, named): (ColumnUse, ColumnUse) = (
            root.used(by: root.owner, as: .view),
            ColumnUse(root.owner, root.kind == .view ? .reader : root.kind, columns: [])
        )
        for use in all {
            whole.include(use)
            if use.kind != .view { named.include(use) }
        }
        return (named.mentions(dataset) ? [named] : []) + [whole] + all.map { $0.used(by: root.owner, as: .view) }
    }

    private static func reached(by root: ColumnUse, among queries: [NamedQuery]) -> [ColumnUse] {
        var (found, rest): ([ColumnUse], [NamedQuery]) = ([root], queries)
        while let place = rest.firstIndex(where: { query in found.contains { $0.mentions(query.name) } }) {
            found.append(rest.remove(at: place).use)
        }
        return Array(found.dropFirst())
    }
}

/// The statements that give an enum type other labels.
private struct EnumChange {
    private let name: String
    private let old: [String]
    private let new: [String]

    init(_ type: TypeDefinition, to labels: [String]) {
        (name, old, new) = (sqlIdentifier(type.schema) + "." + sqlIdentifier(type.name), type.labels, labels)
    }

    /// nil unless all old labels stay, in their order.
    var additions: [String]? {
        guard !old.isEmpty, new.filter(old.contains) == old else { return nil }
        return new.indices.filter { !old.contains(new[$0]) }.map { place in
            let next: String? = new[place...].first(where: old.contains)
            return "ALTER TYPE \(name) ADD VALUE \(sqlString(new[place]))"
                + (next.map { " BEFORE \(sqlString($0))" } ?? "")
        }
    }

    /// Labels are renamed where possible, since views and functions may depend on the type.
    var replacement: [String] {
        guard new.count >= old.count else {
            return ["DROP TYPE \(name)", "CREATE TYPE \(name) AS ENUM (\(new.map(sqlString).joined(separator: ", ")))"]
        }
        func rename(_ from: String, _ to: String) -> String {
            "ALTER TYPE \(name) RENAME VALUE \(sqlString(from)) TO \(sqlString(to))"
        }
        // In two steps, since labels may exchange places.
        let changed: [(place: Int, spare: String)] = old.indices.filter { old[$0] != new[$0] }.map {
            ($0, "renamed label \($0)")
        }
        return changed.map { rename(old[$0.place], $0.spare) } + changed.map { rename($0.spare, new[$0.place]) }
            + new.dropFirst(old.count).map { "ALTER TYPE \(name) ADD VALUE \(sqlString($0))" }
    }
}
