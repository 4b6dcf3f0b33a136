// Rules that can be repeated here word for word, and would still show other rows than at the source.
internal import Base
internal import Catalog
internal import Collations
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

    private static let textTypes: Set<String> = ["text", "character", "char", "varchar", "bpchar", "citext"]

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
        // A parameter or a variable may have the name of a column that is not text.
        let declared: [String] = ([definition] + bodies).flatMap { text in
            text.tokens.indices.filter { Self.textTypes.contains(text.name(text.token(at: $0 + 1)) ?? "") }
                .compactMap { text.name(text.tokens[$0]) }
        }
        let plain: Set<String> = columns.plain.subtracting(declared)
        return ([definition] + bodies).contains { text in
            let names: [String] = text.tokens.compactMap { text.name($0) }
            return names.contains("collate") || !columns.nondeterministic.isDisjoint(with: names)
                || text.mayOrderText(plain: plain)
        }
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
