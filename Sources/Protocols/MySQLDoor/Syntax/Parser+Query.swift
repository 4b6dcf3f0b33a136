internal import Base

extension Parser {
    var isAtQuery: Bool { key == "SELECT" || key == "WITH" }

    mutating func query() throws(LeibrixError) -> Query {
        let outer = (depth, commonTables)
        defer { (depth, commonTables) = outer }
        try descend()
        var query = Query()
        if accept("WITH") {
            query.isRecursive = accept("RECURSIVE")
            repeat {
                try descend()
                let (name, columns) = try (name(), key == "(" ? names() : [])
                guard accept("AS", "(") else { throw unexpected }
                if query.isRecursive { commonTables.insert(name) }
                query.with.append((name, columns, try closed(self.query())))
                commonTables.insert(name)
            } while accept(",")
        }
        query.body = try queryOperand()
        while let operation = accept(oneOf: "UNION", "EXCEPT", "INTERSECT") {
            try descend()
            let all = accept(oneOf: "ALL", "DISTINCT") == "ALL" ? " ALL" : ""
            query.body = .combined(query.body, operation + all, try queryOperand())
        }
        query.order = try orderBy()
        if accept("LIMIT") {
            query.limit = try primary()
            if accept(",") {
                (query.offset, query.limit) = (query.limit, try primary())
            } else if accept("OFFSET") {
                query.offset = try primary()
            }
        }
        return query
    }

    private mutating func names() throws(LeibrixError) -> [String] {
        try expect("(")
        return try closed(list { parser throws(LeibrixError) in try parser.name() })
    }

    private mutating func queryOperand() throws(LeibrixError) -> Query.Body {
        if accept("(") { return .nested(try closed(query())) }
        try expect("SELECT")
        var select = Select()
        while let word = accept(oneOf: "ALL", "DISTINCT", "SQL_NO_CACHE", "SQL_BIG_RESULT", "SQL_SMALL_RESULT") {
            if word == "DISTINCT" { select.isDistinct = true }
        }
        select.items = try list { parser throws(LeibrixError) in try parser.selectItem() }
        if accept("FROM"), !accept("DUAL") {
            select.from = try list { parser throws(LeibrixError) in try parser.joinedTable() }
        }
        if accept("WHERE") { select.filter = try expression() }
        if accept("GROUP", "BY") { (select.groups, select.hasRollup) = (try expressions(), accept("WITH", "ROLLUP")) }
        if accept("HAVING") { select.having = try expression() }
        if accept("WINDOW") {
            select.windows = try list { parser throws(LeibrixError) in
                let name = try parser.name()
                try parser.expect("AS")
                return (name, try parser.window())
            }
        }
        return .select(select)
    }

    private mutating func selectItem() throws(LeibrixError) -> Select.Item {
        if accept("*") { return .star(of: nil) }
        let (start, first) = (position, peek())
        let value = try expression()
        if case .column(let path) = value, accept(".", "*") { return .star(of: path.last) }
        if accept("AS") || isAtName || peek().kind == .string {
            return .value(value, label: peek().kind == .string ? advance().text : try name())
        }
        switch value {
        case .column(let path): return .value(value, label: path[path.count - 1])
        case .string(let text): return .value(value, label: first.kind == .string ? first.text : text)
        default: return .value(value, label: source(from: start))
        }
    }

    private mutating func joinedTable() throws(LeibrixError) -> TableReference {
        let outer = depth
        defer { depth = outer }
        try descend()
        var left = try table()
        while ["JOIN", "INNER", "CROSS", "LEFT", "RIGHT"].contains(key) {
            try descend()
            let side = accept(oneOf: "LEFT", "RIGHT")
            if side == nil { accept(oneOf: "INNER", "CROSS") } else { accept("OUTER") }
            try expect("JOIN")
            let right = try table()
            let condition = accept("ON") ? try expression() : nil
            let columns = condition == nil && accept("USING") ? try names() : []
            left = .join(
                left, kind: side ?? (condition == nil && columns.isEmpty ? "CROSS" : "INNER"), right, on: condition,
                using: columns)
        }
        return left
    }

    private mutating func table() throws(LeibrixError) -> TableReference {
        if key == "(" {
            let isDerived = isAtDerivedTable
            advance()
            guard isDerived else { return try closed(joinedTable()) }
            let query = try closed(query())
            accept("AS")
            return .derived(query, alias: try name())
        }
        let path = try path()
        if path.count > 1 || !commonTables.contains(path[0]), !tables.contains(path) { tables.append(path) }
        guard tables.count <= MySQLLimits.tablesMax else { throw .tooComplex }
        return .table(path, alias: accept("AS") || isAtName ? try name() : nil)
    }

    /// A query in parentheses has an alias behind it, and joins in parentheses have none.
    private var isAtDerivedTable: Bool {
        guard peek(1).key == "(" else { return peek(1).key == "SELECT" || peek(1).key == "WITH" }
        var (ahead, level) = (self, 0)
        repeat {
            let key = ahead.advance().key
            level += key == "(" ? 1 : key == ")" ? -1 : 0
        } while level > 0 && !ahead.isAtEnd
        return ahead.key == "AS" || ahead.isAtName
    }

    mutating func orderBy() throws(LeibrixError) -> [OrderKey] {
        guard accept("ORDER", "BY") else { return [] }
        return try list { parser throws(LeibrixError) in
            OrderKey(value: try parser.expression(), isDescending: parser.accept(oneOf: "ASC", "DESC") == "DESC")
        }
    }

    private static let frameWords = words(
        """
        ROWS RANGE BETWEEN AND UNBOUNDED PRECEDING FOLLOWING CURRENT ROW INTERVAL SECOND MINUTE HOUR DAY MONTH YEAR
        """)

    mutating func window() throws(LeibrixError) -> Window {
        guard accept("(") else { return Window(base: try name()) }
        var window = Window(base: isAtName ? advance().text : nil)
        if accept("PARTITION", "BY") { window.partition = try expressions() }
        window.order = try orderBy()
        while Self.frameWords.contains(key) || peek().kind == .number { window.frame.append(advance().text) }
        return try closed(window)
    }
}
