// What a query reaches at PostgreSQL through views, row policies, operators and the bodies of functions. READ ONLY does
// not stop a volatile function from ending sessions, taking locks or writing through another connection, so such a
// query is never sent, not even to be planned. Names are matched in all schemas and overloads, which errs towards
// skipping.
internal import Base
internal import PostgresClient
internal import SQLSyntax

struct SourceDefinitions {
    struct Reach {
        var volatileFunction: String?
        /// A system table or function that the query itself names.
        var systemObject: String?
        /// The definitions of all that it may read or call.
        var texts: [SQLText] = []
    }

    private struct Reference: Hashable {
        /// As the query below has it: a function, one called like a column, a relation, or an operator.
        let kind: String
        let schema: String?
        let name: String
    }

    private struct Definition {
        let kind: String
        let schema: String
        let isVolatile: Bool
        let texts: [SQLText]
    }

    private static let query: String = """
        WITH wanted AS (SELECT given, given::name AS name FROM json_array_elements_text($1::json) given)
        SELECT given, kind, nspname, is_volatile, text FROM (
          SELECT given, kind, pronamespace, provolatile = 'v', CASE WHEN p.oid < 16384 THEN NULL
            WHEN prokind = 'a' THEN (SELECT format('%s() %s()', aggtransfn, aggfinalfn) FROM pg_aggregate WHERE aggfnoid = p.oid)
            ELSE pg_get_functiondef(p.oid) END
          FROM wanted JOIN pg_proc p ON proname = name, unnest(ARRAY['function', 'field']) kind
          WHERE kind = 'function' OR pronargs > 0 AND pronargs - pronargdefaults <= 1 AND proargtypes[0] <> 'internal'::regtype
          UNION ALL
          SELECT given, 'relation', relnamespace, false, CASE relkind WHEN 'v' THEN pg_get_viewdef(c.oid)
            ELSE (SELECT string_agg(pg_get_expr(polqual, polrelid), ', ') FROM pg_policy
              WHERE polrelid = c.oid AND relrowsecurity AND polcmd IN ('r', '*')) END
          FROM wanted JOIN pg_class c ON relname = name AND relkind IN ('r', 'p', 'v')
          UNION ALL
          SELECT given, 'operator', oprnamespace, false, format('%s()', oprcode)
          FROM wanted JOIN pg_operator o ON oprname = name AND o.oid >= 16384
        ) found(given, kind, namespace, is_volatile, text) JOIN pg_namespace n ON n.oid = namespace
        """

    private let server: ReadOnlyServer
    private var known: [String: [Definition]] = [:]

    init(_ server: ReadOnlyServer) { self.server = server }

    mutating func reach(of query: SQLText) throws -> Reach {
        var reach = Reach()
        let own: [Reference] = Self.references(in: query)
        var (pending, seen): ([Reference], Set<Reference>) = (own, [])
        var (unopened, runsText): ([SQLText], Bool) = ([query], Self.runsText(query))
        while !pending.isEmpty {
            try load(Set(pending.map(\.name)))
            for reference in exchange(&pending, with: []) where seen.insert(reference).inserted {
                for definition in definitions(of: reference) {
                    if definition.isVolatile { reach.volatileFunction = reach.volatileFunction ?? reference.name }
                    reach.texts += definition.texts
                    pending += definition.texts.flatMap(Self.references)
                    unopened += definition.texts
                    runsText = runsText || definition.texts.contains(where: Self.runsText)
                }
            }
            // Any string may then be the query that runs, or the name of what it reads.
            while runsText, !unopened.isEmpty {
                unopened = Self.strings(in: unopened)
                pending += unopened.flatMap(Self.references)
            }
        }
        reach.systemObject = own.first(where: describesServer)?.name
        return reach
    }

    private func definitions(of reference: Reference) -> [Definition] {
        (known[reference.name] ?? []).filter { definition in
            definition.kind == reference.kind
                && (reference.schema.map { $0 == definition.schema } ?? (definition.schema != "information_schema"))
        }
    }

    private func describesServer(_ reference: Reference) -> Bool {
        let isOfServer: Bool =
            reference.name.hasPrefix("pg_") && !["pg_typeof", "pg_size_pretty"].contains(reference.name)
            || reference.name == "version"
        return definitions(of: reference).contains {
            $0.schema == "information_schema" || $0.schema == "pg_catalog" && isOfServer
        }
    }

    private mutating func load(_ names: Set<String>) throws {
        let missing: [String] = names.filter { known[$0] == nil }
        if missing.isEmpty { return }
        let list: String = JSON.array(missing.map(JSON.string)).text()
        let path: [String: String] = ["search_path": "SET LOCAL search_path = pg_catalog"]
        let answer: TextAnswer = try server.run(Sample(sql: Self.query, parameters: [list], settings: path)).get()
        guard !answer.isCut else { throw ClientError.unexpected("the definitions are too large") }
        for name in missing { known[name] = [] }
        for row in answer.texts.map({ $0.map { $0 ?? "" } }) {
            var texts: [SQLText] = [try SQLText(row[4])]
            // A function's body is a string, and so is the dynamic SQL inside it.
            if row[1] != "relation", case let bodies = Self.strings(in: texts) {
                texts += bodies + Self.strings(in: bodies)
            }
            known[row[0]]?.append(Definition(kind: row[1], schema: row[2], isVolatile: row[3] == "t", texts: texts))
        }
    }

    /// Whether it has dynamic SQL, or calls a function that is not volatile and takes a query or a relation as text.
    private static func runsText(_ text: SQLText) -> Bool {
        text.tokens.lazy.compactMap { text.name($0) }.contains { name in
            name == "execute"
                || ["crosstab", "connectby", "table_to_xml", "xpath_table"].contains(where: name.hasPrefix)
        }
    }

    private static func strings(in texts: [SQLText]) -> [SQLText] {
        texts.flatMap { $0.tokens.compactMap($0.stringValue) }.compactMap { try? SQLText($0) }
    }

    private static func references(in text: SQLText) -> [Reference] {
        text.places.flatMap { place -> [Reference] in
            let token: Token = text.tokens[place]
            if token.kind == .symbol { return [Reference(kind: "operator", schema: nil, name: text.string(token))] }
            guard let name = text.name(token) else { return [] }
            let isQualified: Bool = text.token(at: place - 1).kind == .dot
            let schema: String? = isQualified ? text.name(text.token(at: place - 2)) : nil
            let next: Token.Kind = text.token(at: place + 1).kind
            if next == .leftParen { return [Reference(kind: "function", schema: schema, name: name)] }
            let relation = Reference(kind: "relation", schema: schema, name: name)
            if isQualified { return [relation, Reference(kind: "field", schema: nil, name: name)] }
            let mayBeRelation: Bool =
                place == 0 || [.comma, .leftParen].contains(text.token(at: place - 1).kind)
                || ["from", "join", "only", "table"].contains(text.word(at: place - 1))
            return mayBeRelation && next != .dot ? [relation] : []
        }
    }
}
