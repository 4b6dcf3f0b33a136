// A MySQL query as the engine's SQL in DuckDB's dialect. Every name and constant is quoted anew, and every function
// comes from a table here, so no text of the client reaches the engine as SQL.
//
//   SELECT `a` / 2 FROM t ORDER BY b DESC LIMIT 5, 10
//   SELECT round(…, 4) AS "`a` / 2" FROM "public"."t" AS "t" ORDER BY "b" DESC NULLS LAST LIMIT 10 OFFSET 5
//
// Names are looked up only for their types. The engine resolves them again, and reports those that do not exist.
internal import Base
internal import SessionLink

struct Translation {
    let sql: String
    /// The client's names for the result columns that the engine knows under a made-up one.
    let labels: [String: String]
}

struct Translator {
    typealias Columns = [(name: String, type: ValueType)]

    struct Scope {
        /// Names are in lower case.
        var relations: [(alias: String, columns: Columns, isCatalog: Bool)] = []
        var outputs: [String: (term: Term, name: String, isAggregate: Bool)] = [:]
        var aggregateCount = 0
        var isInAggregate = false
        /// Set within HAVING: the names that GROUP BY lists by themselves.
        var groupedNames: Set<String>?
        /// The aliases of a query with HAVING, where the engine would take them for columns of the same name.
        var aliases: Set<String> = []
    }

    let state: SessionState
    let parameters: [Expression]
    /// The columns of `ParsedQuery.tables`, where they are known.
    private let tables: [[String]: [ColumnDescription]]
    private var commonTables: [String: Columns] = [:]
    private var labels: [String: String] = [:]
    var outerScopes: [Scope] = []
    var scope = Scope()
    var depth = 0
    private var work = 0

    static func translate(
        _ query: Query, _ state: SessionState, tables: [[String]: [ColumnDescription]], parameters: [Expression]
    ) throws(LeibrixError) -> Translation {
        var translator = Translator(state: state, parameters: parameters, tables: tables)
        let sql = try translator.query(query).sql
        guard !sql.utf8.contains(0) else { throw .unsupported("a zero byte in a text") }
        return Translation(sql: sql, labels: translator.labels)
    }

    mutating func charge(_ amount: Int) throws(LeibrixError) {
        work += amount
        guard work <= MySQLLimits.translationWorkMax, depth <= MySQLLimits.depthMax else { throw .tooComplex }
    }

    mutating func query(_ query: Query, recursiveAs own: (name: String, columns: [String])? = nil) throws(LeibrixError)
        -> (sql: String, columns: Columns)
    {
        let outer = commonTables
        outerScopes.append(scope)
        defer { (commonTables, scope) = (outer, outerScopes.removeLast()) }
        var with: [String] = []
        for (name, names, inner) in query.with {
            let (sql, columns) = try self.query(inner, recursiveAs: query.isRecursive ? (name, names) : nil)
            commonTables[name] = Self.renamed(columns, names)
            with.append(sqlIdentifier(name) + Self.clause("(", names.map(sqlIdentifier), ")") + " AS (\(sql))")
        }
        var (sql, columns) = try body(query.body, recursiveAs: own)
        if case .select = query.body {} else { scope = Scope(relations: [("", columns, false)]) }
        sql += Self.clause("ORDER BY", try order(query.order, ofQuery: true))
        for (word, count) in [("LIMIT", query.limit), ("OFFSET", query.offset)] {
            guard let count else { continue }
            // A parameter is NULL while its statement is prepared.
            let value = try term(count)
            guard let rows = value.type == .null ? 0 : UInt64(value.literal ?? "") else {
                throw .unsupported("a \(word) that is no whole number")
            }
            if word == "OFFSET" || rows < 1 << 60 { sql += " \(word) \(rows)" }
        }
        return (Self.clause(query.isRecursive ? "WITH RECURSIVE" : "WITH", with, " ") + sql, columns)
    }

    private static func renamed(_ columns: Columns, _ names: [String]) -> Columns {
        names.isEmpty ? columns : zip(names, columns).map { ($0.lowercased(), $1.type) }
    }

    /// Nothing where there are no items.
    static func clause(_ opening: String, _ items: [String], _ closing: String = "") -> String {
        items.isEmpty ? "" : " \(opening) \(items.joined(separator: ", "))\(closing)"
    }

    private mutating func body(_ body: Query.Body, recursiveAs own: (name: String, columns: [String])? = nil)
        throws(LeibrixError) -> (sql: String, columns: Columns)
    {
        depth += 1
        defer { depth -= 1 }
        try charge(1)
        switch body {
        case .select(let select): return try self.select(select)
        case .nested(let nested):
            let (sql, columns) = try query(nested)
            return ("(\(sql))", columns)
        case .combined(let left, let operation, let right):
            let left = try self.body(left, recursiveAs: own)
            if let own { commonTables[own.name] = Self.renamed(left.columns, own.columns) }
            let right = try self.body(right)
            return (
                "\(left.sql) \(operation) \(right.sql)",
                zip(left.columns, right.columns).map { ($0.name, .common([$0.type, $1.type])) }
            )
        }
    }

    private mutating func select(_ select: Select) throws(LeibrixError) -> (sql: String, columns: Columns) {
        scope = Scope()
        let from = try select.from.map { reference throws(LeibrixError) in try table(reference) }
        var filters = try terms(select.filter.map { [$0] } ?? []).map(\.asCondition)
        for case .value(_, let label) in select.items where select.having != nil {
            scope.aliases.insert(label.lowercased())
        }
        let (items, columns) = try outputs(select.items)
        let groups = try select.groups.map { key throws(LeibrixError) in
            let value = try term(key, prefersAggregates: false).rounded
            if case .number = key { return value.sql }
            // A constant behind an alias is no position.
            return value.literal == nil ? value.sql : "coalesce(\(value.sql))"
        }
        scope.groupedNames = Set(
            select.groups.compactMap { if case .column(let path) = $0 { path.last?.lowercased() } else { nil } })
        var having = try terms(select.having.map { [$0] } ?? []).map(\.asCondition)
        scope.groupedNames = nil
        if groups.isEmpty, scope.aggregateCount == 0 { (filters, having) = (filters + having, []) }
        // MySQL has no grand total of no rows.
        if select.hasRollup { having.append("count(*) > 0") }
        var sql =
            "SELECT " + (select.isDistinct ? "DISTINCT " : "") + items.joined(separator: ", ")
            + Self.clause("FROM", from)
        if !filters.isEmpty { sql += " WHERE " + filters.joined(separator: " AND ") }
        sql += select.hasRollup ? Self.clause("GROUP BY ROLLUP (", groups, ")") : Self.clause("GROUP BY", groups)
        if !having.isEmpty { sql += " HAVING " + having.joined(separator: " AND ") }
        sql += Self.clause(
            "WINDOW",
            try select.windows.map { named throws(LeibrixError) in
                "\(sqlIdentifier(named.name)) AS \(try window(named.window))"
            })
        return (sql, columns)
    }

    private mutating func outputs(_ items: [Select.Item]) throws(LeibrixError) -> (sql: [String], columns: Columns) {
        var (sql, columns, outputs) = ([String](), Columns(), scope.outputs)
        for item in items {
            switch item {
            case .star(let alias):
                sql.append(alias.map { sqlIdentifier($0) + ".*" } ?? "*")
                columns += scope.relations.filter { alias == nil || $0.alias == alias?.lowercased() }.flatMap(\.columns)
                try charge(columns.count + scope.relations.count)
            case .value(let expression, let label):
                let before = scope.aggregateCount
                let value = try term(expression)
                var name = label
                // The engine cuts longer names.
                if label.isEmpty || (label.utf8.count > 63 && outerScopes.count == 1) {
                    name = "column \(labels.count)"
                    labels[name] = label
                }
                // The engine would take a column that does not exist for its own alias.
                let isBare = value.type == .other && value.sql == sqlIdentifier(name)
                sql.append(isBare ? value.sql : "\(value.rounded.sql) AS \(sqlIdentifier(name))")
                columns.append((label.lowercased(), value.type))
                outputs[label.lowercased()] = (value, name, scope.aggregateCount > before)
            }
            guard columns.count <= MySQLLimits.columnsMax else { throw .tooComplex }
        }
        scope.outputs = outputs
        return (sql, columns)
    }

    private mutating func table(_ reference: TableReference) throws(LeibrixError) -> String {
        depth += 1
        defer { depth -= 1 }
        try charge(1)
        switch reference {
        case .table(let path, let alias):
            let (alias, common) = (alias ?? path[path.count - 1], path.count == 1 ? commonTables[path[0]] : nil)
            let columns = common ?? (tables[path] ?? []).map { ($0.name.lowercased(), ColumnType($0).valueType) }
            let source = common == nil ? try InformationSchema.source(path, state) : sqlIdentifier(path[0])
            scope.relations.append((alias.lowercased(), columns, InformationSchema.contains(path, state)))
            try charge(source.utf8.count + 64 * columns.count)
            return "\(source) AS \(sqlIdentifier(alias))"
        case .derived(let inner, let alias):
            let (sql, columns) = try query(inner)
            scope.relations.append((alias.lowercased(), columns, false))
            return "(\(sql)) AS \(sqlIdentifier(alias))"
        case .join(let left, let kind, let right, let condition, let using):
            let sides = try "\(table(left)) \(kind) JOIN \(table(right))"
            let on = Self.clause("ON", try terms(condition.map { [$0] } ?? []).map(\.asCondition))
            return "(\(sides)\(on)\(Self.clause("USING (", using.map(sqlIdentifier), ")")))"
        }
    }

    /// NULL sorts before every value.
    mutating func order(_ keys: [OrderKey], ofQuery: Bool = false) throws(LeibrixError) -> [String] {
        var sql: [String] = []
        for key in keys {
            var value = try term(key.value).rounded
            if ofQuery, case .column(let path) = key.value, path.count == 1,
                let output = scope.outputs[path[0].lowercased()]
            {
                value = Term(sqlIdentifier(output.name), .other)
            }
            let isPosition = if case .number = key.value { ofQuery } else { false }
            guard isPosition || (value.literal == nil && value.type != .null) else { continue }
            sql.append(value.sql + (key.isDescending ? " DESC NULLS LAST" : " NULLS FIRST"))
        }
        return sql
    }

    mutating func window(_ window: Window) throws(LeibrixError) -> String {
        let clauses =
            try Self.clause("PARTITION BY", terms(window.partition).map(\.sql))
            + Self.clause("ORDER BY", order(window.order))
            + window.frame.map { " " + $0 }.joined()
        let base = window.base.map(sqlIdentifier) ?? ""
        return clauses.isEmpty && !base.isEmpty ? base : "(\(base)\(clauses))"
    }
}
