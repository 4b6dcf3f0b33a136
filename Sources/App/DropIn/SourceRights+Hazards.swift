// Rules that can be repeated here word for word, and would still show other rows than at the source.
internal import Base
internal import Catalog
internal import SQLSyntax

extension SourceRights {
    /// The names of the source's columns, by how their values compare.
    struct ColumnKinds: Sendable {
        /// No column of such a name has a collation that orders otherwise than by bytes.
        var plain: Set<String> = []
        /// A column of such a name has a nondeterministic collation.
        var nondeterministic: Set<String> = []
        /// Whether the database, or any column, has a collation that orders otherwise than by bytes.
        var hasCollations: Bool = false
    }

    private static let comparisons: Set<String> = ["<", "<=", ">", ">=", "between"]
    private static let extremes: Set<String> = ["min", "max", "least", "greatest"]
    private static let clockWords: Set<String> = ["now", "current_date", "current_timestamp", "localtimestamp"]

    /// Why a grant on the relation would show other rows, because of a collation or of its name.
    func hazard(of relation: Relation, _ imported: ImportedObjects) -> String? {
        if let other = namesake(answeredBy: relation.name, imported) {
            return "it would answer in place of \(other), whose name differs only in case"
        }
        for policy in relation.policies where relation.hasRowSecurity {
            if let use = policy.collationUse { return "its policy \(policy.name) \(use)" }
            if let function = functions(calledBy: [policy.condition]).first(where: mayUseCollation) {
                return "its policy \(policy.name) calls \(function.name), which may compare text by a collation"
            }
        }
        return nil
    }

    /// A relation that is not here, and whose name the engine would resolve to `name`. A quoted name with capitals finds
    /// only its own relation, but schemas are never told apart by their case.
    func namesake(answeredBy name: DatasetName, _ imported: ImportedObjects) -> DatasetName? {
        namesakes[Self.folded(name)]?.first { other in
            imported.relations[other] == nil && (other.schema != name.schema || other.name == Self.folded(other).name)
        }
    }

    static func folded(_ name: DatasetName) -> DatasetName {
        DatasetName(schema: TableCatalog.folded(name.schema), name: TableCatalog.folded(name.name))
    }

    /// Those that the texts may call, each after those that it calls. Those that are not `wanted` are not looked into.
    func functions(calledBy texts: [String], where wanted: (Function) -> Bool = { _ in true }) -> [Function] {
        let byName: [String: [Function]] = Dictionary(grouping: functions, by: \.name.name)
        var (found, seen): ([Function], Set<String>) = ([], [])
        func addCalls(in sql: String) {
            guard let text = try? SQLText(sql) else { return }
            for (place, token) in text.tokens.enumerated() {
                if token.kind == .dollarString, let body = text.stringValue(token) { addCalls(in: body) }
                guard text.token(at: place + 1).kind == .leftParen, let name = text.name(token) else { continue }
                let isQualified: Bool = place > 1 && text.tokens[place - 1].kind == .dot
                for function in byName[name] ?? []
                where (!isQualified || text.name(text.tokens[place - 2]) == function.name.schema)
                    && wanted(function) && seen.insert(function.definition).inserted
                {
                    addCalls(in: function.definition)
                    found.append(function)
                }
            }
        }
        for text in texts { addCalls(in: text) }
        return found
    }

    /// PostgreSQL stores no analysis of a body, so whatever orders values counts unless they are evidently not text.
    private func mayUseCollation(_ function: Function) -> Bool {
        guard columns.hasCollations else { return false }
        guard let definition = try? SQLText(function.definition) else { return true }
        let bodies: [SQLText] = definition.tokens.filter { $0.kind == .dollarString }
            .compactMap { definition.stringValue($0) }.compactMap { try? SQLText($0) }
        return ([definition] + bodies).contains { text in text.tokens.indices.contains { mayUseCollation(at: $0, text) }
        }
    }

    private func mayUseCollation(at place: Int, _ text: SQLText) -> Bool {
        let token: Token = text.tokens[place]
        let word: String = token.kind == .symbol ? text.string(token) : text.name(token) ?? ""
        if word == "collate" || columns.nondeterministic.contains(word) { return true }
        if Self.comparisons.contains(word) {
            let isJoined: Bool = text.string(text.token(at: place - 2)) == "||"
            return !(isPlain(at: place - 1, text) && !isJoined) && !beginsPlainOperand(at: place + 1, text)
        }
        if Self.extremes.contains(word), text.token(at: place + 1).kind == .leftParen {
            return !beginsPlainOperand(at: place + 2, text)
        }
        guard word == "order", text.isWord(text.token(at: place + 1), "by") else { return false }
        // Only a single column is evident: a number is a position in the select list.
        let last: Int = Self.endOfName(at: place + 2, text)
        let next: Int = last + (["asc", "desc"].contains(text.name(text.token(at: last + 1))) ? 2 : 1)
        let isAlone: Bool =
            [.rightParen, .semicolon, .end].contains(text.token(at: next).kind)
            || text.isWord(text.token(at: next), "limit")
        return !isAlone || !columns.plain.contains(text.name(text.token(at: last)) ?? "")
    }

    private static func endOfName(at place: Int, _ text: SQLText) -> Int {
        var last: Int = place
        while text.token(at: last + 1).kind == .dot { last += 2 }
        return last
    }

    private func isPlain(at place: Int, _ text: SQLText) -> Bool {
        let token: Token = text.token(at: place)
        guard let name = text.name(token) else { return token.kind == .integer || token.kind == .number }
        return text.token(at: place - 1).kind != .cast
            && (Self.clockWords.contains(name) || columns.plain.contains(name))
    }

    private func beginsPlainOperand(at place: Int, _ text: SQLText) -> Bool {
        let last: Int = Self.endOfName(at: place, text)
        let next: Token = text.token(at: last + 1)
        let isCall: Bool = next.kind == .leftParen && !text.isWord(text.token(at: last), "now")
        return isPlain(at: last, text) && !isCall && next.kind != .cast && !["||", "->>"].contains(text.string(next))
    }

    static func readColumnKinds(_ query: SourceQuery) throws(LeibrixError) -> ColumnKinds {
        let rows: [[String]] = try query(
            #"""
            WITH ordering AS (
              SELECT c.oid, collisdeterministic FROM pg_collation c, pg_database d WHERE datname = current_database()
              AND CASE collprovider WHEN 'b' THEN false WHEN 'i' THEN true WHEN 'c' THEN collcollate !~ '^(C|POSIX)(\.|$)'
                ELSE coalesce(to_jsonb(d) ->> 'datlocprovider', 'c') = 'i' OR datcollate !~ '^(C|POSIX)(\.|$)' END)
            SELECT attname, count(o.oid) = 0, bool_or(NOT collisdeterministic), 100 IN (SELECT oid FROM ordering)
            FROM pg_attribute LEFT JOIN ordering o ON o.oid = attcollation
            WHERE attrelid >= 16384 AND attnum > 0 AND NOT attisdropped GROUP BY 1
            """#, 4)
        return ColumnKinds(
            plain: Set(rows.filter { $0[1] == "t" }.map { $0[0] }),
            nondeterministic: Set(rows.filter { $0[2] == "t" }.map { $0[0] }),
            hasCollations: rows.contains { $0[1] != "t" || $0[3] == "t" })
    }
}
