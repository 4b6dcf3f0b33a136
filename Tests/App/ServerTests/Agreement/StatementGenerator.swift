// Schemas, rows and statements by seed. A statement has one answer whatever order rows are met in: what is limited is ordered by all it
// shows, what is distinct or a key of groups has one text for equal values, sums are over exact types.

struct GeneratedStatement {
    var sql: String
    /// Values of $1, $2 .. in text; nil is NULL.
    var parameters: [String?] = []
    /// The table that it changes.
    var changes: String?
    /// What it was made of.
    var productions: [String] = []
    /// Its expressions, inner ones first, and the FROM whose columns they name.
    var parts: [String] = []
    var source = ""
}

struct StatementGenerator {
    struct Column {
        let name: String
        let kind: SQLKind
        let declaration: String
        let isNotNull: Bool
        /// Whether values at the edges of the type come often.
        let isExtreme: Bool
    }

    struct Table {
        let name: String
        let columns: [Column]
        var definition: String {
            let others = columns.dropFirst().map { ", \($0.name) \($0.declaration)\($0.isNotNull ? " NOT NULL" : "")" }.joined()
            return "CREATE TABLE \(name) (id integer PRIMARY KEY\(others))"
        }
    }

    var random: SeededRandom
    /// Productions that are not made; see Restriction.
    let left: Set<String>
    private let expressions: [SQLKind: [String]]
    var tables: [Table] = []
    var scope: [(text: String, kind: SQLKind)] = []
    var statement = GeneratedStatement(sql: "")
    var isBound = false
    private var depthMax = 2
    /// Whether a query is made for a view: without parameters, and with a name for each column.
    private var isForView = false

    init(seed: UInt64, leavingOut left: Set<String>) {
        random = SeededRandom(seed: seed)
        self.left = left
        expressions = Productions.expressions.mapValues { $0.filter { !left.contains($0) } }
        for number in 1...3 { tables.append(table("g\(number)")) }
    }

    private mutating func table(_ name: String) -> Table {
        var columns = [Column(name: "id", kind: .int4, declaration: "integer", isNotNull: true, isExtreme: false)]
        let kinds = SQLKind.allCases.filter { !left.contains("column \($0)") }
        for number in 1...(3 + random.below(5)) {
            let kind = random.pick(kinds)
            let declaration = random.pick(kind.declarations.filter { !left.contains("column \($0)") })
            let name = "\(kind.rawValue.prefix(1))\(number)"
            columns.append(Column(name: name, kind: kind, declaration: declaration, isNotNull: random.chance(15), isExtreme: random.chance(30)))
        }
        return Table(name: name, columns: columns)
    }

    /// CREATE TABLE and the first rows.
    mutating func preparation() -> [String] {
        isBound = false
        return tables.flatMap { table -> [String] in
            let rows = (1...12).map { id in "(\(id), \(table.columns.dropFirst().map { stored($0) }.joined(separator: ", ")))" }
            return [table.definition, "INSERT INTO \(table.name) VALUES \(rows.joined(separator: ", "))"]
        }
    }

    // MARK: Values

    mutating func value(_ kind: SQLKind, isExtreme: Bool) -> String {
        let values = (random.chance(isExtreme ? 50 : 5) ? kind.boundary : kind.common).filter { !left.contains("\(kind) \($0)") }
        return random.pick(values.isEmpty ? kind.common : values)
    }

    /// A value as it is written where a column gives it its type.
    mutating func stored(_ column: Column) -> String {
        if !column.isNotNull, random.chance(25) { return bare(nil, column.kind) }
        return bare(value(column.kind, isExtreme: column.isExtreme), column.kind)
    }

    /// Without a type of its own: a parameter, a number, or a text between quotes.
    mutating func bare(_ value: String?, _ kind: SQLKind) -> String {
        if isBound, random.chance(70), mayBind(kind) { return parameter(value) }
        guard let value else { return "NULL" }
        let isNumber = [.int2, .int4, .int8, .numeric].contains(kind)
        return isNumber && random.chance(80) ? value : SQLKind.quoted(value)
    }

    private func mayBind(_ kind: SQLKind) -> Bool {
        !left.contains("\(kind) parameter")
    }

    private mutating func parameter(_ value: String?) -> String {
        statement.parameters.append(value)
        return "$\(statement.parameters.count)"
    }

    private mutating func constant(_ kind: SQLKind) -> String {
        if random.chance(8), !left.contains("NULL") { return "NULL::\(kind.rawValue)" }
        let value = value(kind, isExtreme: false)
        return isBound && random.chance(60) && mayBind(kind) ? "\(parameter(value))::\(kind.rawValue)" : kind.literal(value, isPlain: false)
    }

    // MARK: Expressions

    private mutating func column(_ kind: SQLKind) -> String? {
        let fitting = scope.filter { $0.kind == kind }
        return fitting.isEmpty ? nil : random.pick(fitting).text
    }

    private mutating func leaf(_ kind: SQLKind) -> String {
        if random.chance(80), let column = column(kind) { return column }
        return constant(kind)
    }

    mutating func expression(_ kind: SQLKind, depth: Int, isInner: Bool = false) -> String {
        guard depth > 0, let productions = expressions[kind], !productions.isEmpty, random.chance(75) else { return leaf(kind) }
        let text = filled(random.pick(productions), depth: depth - 1)
        return isInner ? "(\(text))" : text
    }

    /// A production with expressions and constants in its places.
    private mutating func filled(_ production: String, depth: Int) -> String {
        statement.productions.append(production)
        var text = ""
        var rest = production[...]
        while let open = rest.firstIndex(where: { $0 == "{" || $0 == "[" }) {
            text += rest[..<open]
            let name = rest[rest.index(after: open)...].prefix { $0.isLetter || $0.isNumber }
            if let kind = SQLKind(rawValue: String(name)) {
                text += rest[open] == "{" ? expression(kind, depth: depth, isInner: true) : bare(value(kind, isExtreme: false), kind)
                rest = rest[name.endIndex...].dropFirst()
            } else {
                text.append(rest[open])
                rest = rest[open...].dropFirst()
            }
        }
        statement.parts.append(text + rest)
        return text + rest
    }

    private mutating func predicate() -> String { expression(.bool, depth: depthMax) }

    // MARK: Statements

    /// `table` is what columns are of, as a.
    mutating func begin(_ table: Table?) {
        statement = GeneratedStatement(sql: "", source: table.map { "\($0.name) a" } ?? "")
        isBound = random.chance(40) && !isForView
        scope = table?.columns.map { ("a.\($0.name)", $0.kind) } ?? []
    }

    /// One production alone, over columns and constants.
    mutating func sample(_ production: String, isAggregate: Bool) -> GeneratedStatement {
        let table = random.pick(tables)
        begin(table)
        let text = filled(production, depth: 0)
        statement.sql = "SELECT \(isAggregate ? "" : "a.id, ")\(text) FROM \(table.name) a"
        return statement
    }

    mutating func next() -> GeneratedStatement { (random.chance(35) ? nextChange() : nil) ?? nextQuery() }

    mutating func nextView() -> GeneratedStatement {
        isForView = true
        defer { isForView = false }
        return nextQuery()
    }

    private mutating func nextQuery() -> GeneratedStatement {
        let shape = random.pick(Productions.queries.filter { !left.contains($0) })
        let first = random.pick(tables)
        let second = random.pick(tables)
        begin(first)
        statement.productions.append(shape)
        statement.sql = query(shape, first, second)
        return statement
    }

    /// Types whose equal values look alike.
    private static let discrete: [SQLKind] = [.int2, .int4, .int8, .bool, .text, .date, .timestamp, .uuid, .bytea]

    private mutating func list(_ kinds: [SQLKind], depth: Int? = nil) -> String {
        var parts: [String] = []
        for kind in kinds { parts.append(expression(kind, depth: depth ?? depthMax)) }
        return items(parts)
    }

    private func items(_ parts: [String]) -> String { parts.enumerated().map { isForView ? "\($1) AS c\($0)" : $1 }.joined(separator: ", ") }

    private mutating func kinds(_ count: Int, from all: [SQLKind]) -> [SQLKind] { (0..<count).map { _ in random.pick(all) } }

    private mutating func filter() -> String { random.chance(60) ? " WHERE \(predicate())" : "" }

    private mutating func query(_ shape: String, _ first: Table, _ second: Table) -> String {
        let source = "\(first.name) a"
        switch shape {
        case "SELECT DISTINCT": return "SELECT DISTINCT \(list(kinds(2, from: Self.discrete))) FROM \(source)\(filter())"
        case "ORDER BY LIMIT":
            let count = 1 + random.below(3)
            let order = (1...count).map { "\($0)\(random.pick(["", "", " DESC", " NULLS FIRST", " DESC NULLS LAST"]))" }.joined(separator: ", ")
            return "SELECT \(list(kinds(count, from: Self.discrete))) FROM \(source)\(filter()) ORDER BY \(order) LIMIT \(random.below(9)) OFFSET \(random.below(3))"
        case "GROUP BY", "HAVING": return groups(source, hasCondition: shape == "HAVING")
        case "JOIN", "LEFT JOIN", "FULL JOIN":
            scope = first.columns.map { ("a.\($0.name)", $0.kind) } + second.columns.map { ("b.\($0.name)", $0.kind) }
            statement.source += ", \(second.name) b"
            let condition = shape == "FULL JOIN" ? "a.id = b.id" : random.pick(["a.id = b.id", "a.id = b.id + 1", "a.id = b.id AND \(column(.bool) ?? "true")"])
            return "SELECT \(list(kinds(3, from: SQLKind.allCases), depth: 1)) FROM \(source) \(shape) \(second.name) b ON \(condition)\(filter())"
        case "UNION", "UNION ALL", "EXCEPT", "INTERSECT":
            let kinds = kinds(1 + random.below(2), from: Self.discrete)
            return "SELECT \(list(kinds)) FROM \(source)\(filter()) \(shape) SELECT \(list(kinds)) FROM \(source)"
        case "IN (SELECT)":
            let negation = random.chance(30) ? "NOT " : ""
            return "SELECT a.* FROM \(source) WHERE \(leaf(.int4)) \(negation)IN (SELECT b.id FROM \(second.name) b WHERE b.id < 6)"
        case "EXISTS": return "SELECT a.id FROM \(source) WHERE \(random.chance(30) ? "NOT " : "")EXISTS (SELECT 1 FROM \(second.name) b WHERE b.id = \(leaf(.int4)))"
        case "scalar subquery": return "SELECT a.id, (SELECT max(b.id) FROM \(second.name) b WHERE b.id < a.id) FROM \(source)\(filter())"
        case "WITH": return "WITH w AS (SELECT id, \(expression(.int4, depth: 1)) AS v FROM \(source)\(filter())) SELECT id, v, v IS NULL AS n FROM w"
        case "window":
            let call = filled(random.pick(Productions.windows.filter { !left.contains($0) }), depth: 0)
            return "SELECT a.id, \(call) OVER (ORDER BY a.id) FROM \(source)"
        default: return "SELECT \(list(kinds(1 + random.below(4), from: SQLKind.allCases))) FROM \(source)\(filter())"
        }
    }

    private mutating func groups(_ source: String, hasCondition: Bool) -> String {
        let calls = Productions.aggregates.sorted { $0.key.rawValue < $1.key.rawValue }.flatMap(\.value).filter { !left.contains($0) }
        var parts: [String] = []
        for _ in 0...random.below(3) { parts.append(filled(random.pick(calls), depth: 1)) }
        let condition = filter()
        guard random.chance(70) || hasCondition else { return "SELECT \(items(parts)) FROM \(source)\(condition)" }
        let having = hasCondition ? " HAVING count(*) > \(random.below(3))" : ""
        return "SELECT \(expression(random.pick(Self.discrete), depth: 1)) AS k, \(items(parts)) FROM \(source)\(condition) GROUP BY 1\(having)"
    }
}
