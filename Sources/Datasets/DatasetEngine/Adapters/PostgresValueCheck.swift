// The scanner changes some of PostgreSQL's values without a word: it renumbers arrays, reads NaN as 0, and lets late
// timestamps overflow. So the server is asked for them first, wherever they lie in a column's arrays and composites.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// A part of a column's type that has no parts itself.
struct PostgresLeaf {
    /// The way to it: the name of a composite's field, or an empty text for an array's elements.
    let steps: [String]
    /// pg_type's name, behind all domains.
    let typeName: String
    var isInDomain: Bool = false

    var isInComposite: Bool { steps.contains { !$0.isEmpty } }
}

/// Conditions in PostgreSQL's SQL, each of which finds values that a load would change.
struct PostgresValueCheck {
    private typealias Finding = (reason: String, sql: String)

    /// Those that the scanner reads as text without a cast, which it cannot write inside a composite.
    private static let textTypes: Set<String> = ["text", "varchar", "bpchar", "json", "jsonb"]
    private static let hint: String = "Leave it out with a column list, or load a view that casts it, as to text."

    private var findings: [(column: String, finding: Finding)] = []

    /// `type` is the column's type here. Throws `notSupported` for one that cannot be read at all.
    mutating func add(_ column: String, as type: DataType, leaves: [PostgresLeaf]) throws(LeibrixError) {
        for leaf in leaves {
            guard let found = Self.findings(in: sqlIdentifier(column), as: type, leaf, leaf.steps[...]) else {
                throw ServerAdapter.unfit(
                    column, "has a field of a domain or of type \(leaf.typeName), which is not read inside a composite",
                    hint: Self.hint)
            }
            for finding in found where !findings.contains(where: { $0.finding.sql == finding.sql }) {
                findings.append((column, finding))
            }
        }
    }

    /// An aggregate that is NULL if all values fit.
    var aggregate: String {
        let cases: [String] = findings.enumerated().map { "WHEN \($1.finding.sql) THEN \($0)" }
        return cases.isEmpty ? "NULL::int" : "min(CASE \(cases.joined(separator: " ")) END)"
    }

    /// Throws `notSupported` with the column's name, unless the aggregate is NULL.
    func requireFit(_ aggregate: Value?) throws(LeibrixError) {
        guard let place = aggregate?.int64, let (column, finding) = findings.dropFirst(Int(place)).first else { return }
        throw ServerAdapter.unfit(column, "has a value that cannot be loaded: \(finding.reason)", hint: Self.hint)
    }

    /// The query, which now fails at the server rather than give a value that does not fit. Its columns c0, c1 and so
    /// on have these types.
    static func guarding(_ sql: String, types: [String]) -> String {
        let checked: [DataType] = [.interval, .timestamp, .timestampTZ]
        let failures: [String] = types.enumerated().flatMap { (place, name) -> [String] in
            let isArray: Bool = name.hasSuffix("[]")
            let other: DataType = name.hasPrefix("DECIMAL") ? .decimal(width: 38, scale: 0) : .null
            let element: DataType = checked.first { "\($0)" == name.dropLast(isArray ? 2 : 0) } ?? other
            let leaf = PostgresLeaf(steps: isArray ? [""] : [], typeName: "")
            let found = findings(in: "c\(place)", as: isArray ? .list(element) : element, leaf, leaf.steps[...])
            // A constant cast would fail when the query is planned.
            return (found ?? []).map {
                "WHEN \($0.sql) THEN (\(sqlString($0.reason)) || left(c\(place)::text, 0))::boolean"
            }
        }
        guard !failures.isEmpty else { return sql }
        return "SELECT * FROM (\(sql)) t WHERE CASE \(failures.joined(separator: " ")) ELSE true END"
    }

    /// nil where the scanner would take a field's binary form for text.
    private static func findings(in cell: String, as type: DataType, _ leaf: PostgresLeaf, _ steps: ArraySlice<String>)
        -> [Finding]?
    {
        if type.base == .varchar {
            let isField: Bool = leaf.steps.dropLast(steps.count).contains { !$0.isEmpty }
            return !isField || steps.isEmpty && !leaf.isInDomain && textTypes.contains(leaf.typeName) ? [] : nil
        }
        guard let step = steps.first else { return findings(inLeaf: cell, as: type, leaf) }
        if case .structure(let fields) = type, let field = fields.first(where: { $0.name == step }) {
            return findings(in: "(\(cell)).\(sqlIdentifier(step))", as: field.type, leaf, steps.dropFirst())
        }
        guard step.isEmpty, case .list = type else { return [] }
        let rows: String = "lbx_elements\(steps.count)"
        return findings(in: rows + ".e", as: type.listDimensions.element, leaf, steps.dropFirst()).map { inner in
            UnfitValue.conditions(on: cell, as: type).map { ($0.value.reason, $0.sql) }
                + inner.map {
                    ($0.reason, "EXISTS (SELECT FROM (SELECT unnest(\(cell)) AS e) \(rows) WHERE \($0.sql))")
                }
        }
    }

    /// Mirrors have composites and paths as text, so those cases are only a dataset's.
    private static func findings(inLeaf cell: String, as type: DataType, _ leaf: PostgresLeaf) -> [Finding] {
        switch type {
        case .double where leaf.typeName == "numeric" && leaf.isInComposite:
            [
                (
                    "a numeric field is not finite, or would lose digits",
                    "abs(\(cell)) > 1e37 OR \(isLong(cell)) OR \(losesDigits(cell))"
                )
            ]
        case .list: leaf.typeName == "path" ? [("a path is closed", "isclosed(\(cell))")] : []
        default: UnfitValue.conditions(on: cell, as: type).map { ($0.value.reason, $0.sql) }
        }
    }

    /// The scanner computes a numeric's DOUBLE from all its digits, which is exact only while they fit 53 bits.
    static func isLong(_ cell: String) -> String { "length(abs(\(cell))::text) > 16" }

    /// Whether DOUBLE would change a numeric. It is NULL beyond 1e37, which includes NaN.
    static func losesDigits(_ cell: String) -> String {
        "CASE WHEN abs(\(cell)) < 1e-300 THEN \(cell) <> 0 WHEN abs(\(cell)) <= 1e37 THEN \(cell)::float8::numeric <> \(cell) END"
    }
}

extension ServerAdapter {
    /// The check of the columns that a dataset reads. `isQueried`: they come from a query, which gives composites as text.
    func valueCheck(
        of columns: [PostgresColumn], scanned: [ColumnDefinition], isQueried: Bool, _ use: SourceUse,
        _ connection: Connection
    ) throws(LeibrixError) -> PostgresValueCheck {
        let nested: [String: [PostgresLeaf]] = try leaves(of: columns.filter(\.element.isComposite), connection)
        var check = PostgresValueCheck()
        for (column, scanned) in zip(columns, scanned.map(\.type)) where use.mayRead(column.name) {
            var type: DataType = column.checkedType(scanned)
            if use.keepsType(of: column), let kept = column.keptType { type = column.shape(of: kept, scanned: scanned) }
            if isQueried, column.element.isComposite { type = type.withElements(.varchar) }
            let own = PostgresLeaf(steps: column.isArray ? [""] : [], typeName: column.element.name)
            try check.add(column.name, as: type, leaves: nested[column.origin.number] ?? [own])
        }
        return check
    }

    /// By attribute number.
    private func leaves(of columns: [PostgresColumn], _ connection: Connection) throws(LeibrixError)
        -> [String: [PostgresLeaf]]
    {
        guard let table = columns.first?.origin.table else { return [:] }
        let rows: [[Value]] = try remote(
            """
            WITH RECURSIVE part(number, steps, type, is_in_domain) AS (
              SELECT attnum, '[]'::jsonb, atttypid, false FROM pg_attribute
              WHERE attrelid = \(table) AND attnum IN (\(columns.map(\.origin.number).joined(separator: ", ")))
              UNION ALL
              SELECT number, steps || n.step, n.type, is_in_domain OR typtype = 'd'
              FROM part JOIN pg_type t ON t.oid = part.type, LATERAL (
                SELECT '[]'::jsonb, typbasetype WHERE typtype = 'd'
                UNION ALL SELECT '[""]'::jsonb, typelem WHERE typtype <> 'd' AND typcategory = 'A' AND typelem <> 0
                UNION ALL SELECT jsonb_build_array(attname::text), atttypid FROM pg_attribute
                  WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped) n(step, type))
            SELECT number::text AS number, steps::text AS steps, typname::text AS name, is_in_domain
            FROM part JOIN pg_type t ON t.oid = part.type WHERE typtype NOT IN ('c', 'd') AND typcategory <> 'A'
            """, connection)
        var leaves: [String: [PostgresLeaf]] = [:]
        for row in rows {
            let steps: [String] = try JSON.parse(row[1].text ?? "").array?.compactMap(\.string) ?? []
            leaves[row[0].text ?? "", default: []].append(
                PostgresLeaf(steps: steps, typeName: row[2].text ?? "", isInDomain: row[3] == .boolean(true)))
        }
        return leaves
    }
}
