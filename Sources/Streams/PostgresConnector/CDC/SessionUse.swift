// Whether a view's rows can depend on the user, a setting or the clock, so that one copy cannot serve all readers.
// A view's stored tree names every function that it calls, and one that is not immutable counts. PostgreSQL records
// nothing about a function's body, so there each word counts for all relations and functions of that name.
internal import Base
internal import Catalog
internal import Mirrors

final class SessionUse {
    private static let zone: String = "the time zone"
    /// They are not immutable only because they write any type as text, which for a timestamptz takes the zone.
    private static let writers: Set<String> = [
        "anytextcat", "array_to_json", "array_to_string", "concat", "concat_ws", "format", "json_agg",
        "json_build_array", "json_build_object", "json_object_agg", "jsonb_agg", "jsonb_build_array",
        "jsonb_build_object", "jsonb_object_agg", "money", "numeric", "quote_literal", "quote_nullable", "row_to_json",
        "textanycat", "to_char", "to_date", "to_json", "to_jsonb", "to_number", "xml",
    ]
    private static let sessionKeywords: Set<String> = [
        "current_catalog", "current_role", "current_schema", "current_user", "execute", "session_user", "user",
    ]
    private static let timeKeywords: Set<String> = [
        "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "timestamptz", "today",
        "tomorrow", "yesterday", "zone",
    ]
    /// They run a query that is given as text.
    private static let queryRunners: [String] = ["crosstab", "connectby"]

    private let connection: SourceConnection
    /// Whether the clock and the time zone are passed over.
    private let ignoresTime: Bool
    private let keywords: Set<String>
    private var seenRelations: Set<String> = []
    private var seenFunctions: Set<String> = []

    init(_ connection: SourceConnection, ignoresTime: Bool = false) {
        (self.connection, self.ignoresTime) = (connection, ignoresTime)
        keywords = ignoresTime ? Self.sessionKeywords : Self.sessionKeywords.union(Self.timeKeywords)
    }

    func first(inView path: [String]) throws(LeibrixError) -> String? {
        if let table = try connection.rowSecurity(of: path).invokerTable { return "the policies of \(table)" }
        let schema: String = "(SELECT oid FROM pg_namespace WHERE nspname = \(sqlString(path[0])))"
        return try first(inRelations: "relnamespace = \(schema) AND relname = \(sqlString(path[1]))")
    }

    private func first(inRelations condition: String) throws(LeibrixError) -> String? {
        let found: [[String]] = try connection.rows(
            """
            SELECT c.oid, relname, c.oid < 16384, ev_action, pg_get_viewdef(c.oid), r.oid,
              EXISTS (SELECT FROM \(SourceConnection.columns(readBy: "c.oid")) AND b.typname ~ 'timestamptz|tstz')
            FROM pg_class c LEFT JOIN pg_rewrite r ON r.ev_class = c.oid AND rulename = '_RETURN'
            WHERE (relkind = 'v' OR c.oid < 16384) AND \(condition)
            """, width: 7)
        for row in found where seenRelations.insert(row[0]).inserted {
            if row[2] == "t" { return "the system table \(row[1])" }
            let tree: NodeTree = NodeTree(row[3])
            if tree.nodes.contains(where: { $0.kind == "SQLVALUEFUNCTION" }) {
                if let keyword = Self.words(row[4]).intersection(keywords).min() { return keyword }
                if !ignoresTime { return "a value of the session" }
            }
            let hasInstants: Bool = !ignoresTime && (row[6] == "t" || row[4].contains("with time zone"))
            if hasInstants, tree.nodes.contains(where: { ["COERCEVIAIO", "XMLEXPR"].contains($0.kind) }) {
                return Self.zone
            }
            let called: String = "p.oid IN (\(Self.numbers(CollationAnalysis.functions(in: tree))))"
            if let use = try first(inFunctions: called, calledBy: row[4], hasInstants: hasInstants) { return use }
            let read: [String] = tree.nodes.filter { $0["relkind"] != "" }.map { $0["relid"] }
            if let use = try first(inRelations: "c.oid IN (\(Self.numbers(read)))") { return use }
        }
        return nil
    }

    private func first(inFunctions condition: String, calledBy caller: String, hasInstants: Bool) throws(LeibrixError)
        -> String?
    {
        let found: [[String]] = try connection.rows(
            """
            SELECT p.oid, proname, provolatile = 'i', p.oid < 16384,
              CASE WHEN p.oid >= 16384 AND lanname IN ('sql', 'plpgsql')
                THEN coalesce(nullif(prosrc, ''), pg_get_functiondef(p.oid)) END,
              aggtransfn::oid, aggfinalfn::oid, 'timestamptz'::regtype = ANY (proargtypes::oid[] || prorettype)
            FROM pg_proc p JOIN pg_language l ON l.oid = prolang LEFT JOIN pg_aggregate ON aggfnoid = p.oid
            WHERE (p.oid >= 16384 OR provolatile <> 'i') AND \(condition) ORDER BY 2
            """, width: 8)
        for row in found {
            let (name, isImmutable, body): (String, Bool, String) = (row[1], row[2] == "t", row[4])
            var use: String?
            if row[3] == "t" {
                if ignoresTime, row[7] == "t" || name == "age" { continue }
                use = !Self.writers.contains(name) ? "the function \(name)" : hasInstants ? Self.zone : nil
            } else if body.isEmpty, Self.queryRunners.contains(where: name.hasPrefix) {
                if seenFunctions.insert(row[0] + caller).inserted { use = try first(inText: caller) }
            } else if !seenFunctions.insert(row[0]).inserted {
                continue
            } else if !row[5].isEmpty {
                let parts: String = "p.oid IN (\(Self.numbers([row[5], row[6]])))"
                use = try first(inFunctions: parts, calledBy: caller, hasInstants: hasInstants)
            } else if body.isEmpty {
                use = isImmutable ? nil : "the function \(name)"
            } else {
                // An IMMUTABLE is not taken on trust: nothing checks it.
                use = row[7] == "t" && !isImmutable && !ignoresTime ? Self.zone : try first(inText: body)
            }
            if let use { return use }
        }
        return nil
    }

    private func first(inText text: String) throws(LeibrixError) -> String? {
        let words: Set<String> = Self.words(text)
        if let keyword = words.intersection(keywords).min() { return keyword == "zone" ? Self.zone : keyword }
        let list: String = (words.map(sqlString) + ["''"]).joined(separator: ", ")
        let named: String = "lower(relname) IN (\(list)) AND (c.oid >= 16384 OR relname ~ '^pg_')"
        let tables: [[String]] = try connection.rows(
            """
            SELECT nspname, relname, relrowsecurity, relkind = 'v', EXISTS (SELECT FROM pg_attribute
              WHERE attrelid = c.oid AND atttypid = 'timestamptz'::regtype AND lower(attname) IN (\(list)))
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE \(named)
            """, width: 5)
        for table in tables {
            if table[2] == "t" { return "the policies of \(table[0]).\(table[1])" }
            if table[4] == "t", !ignoresTime { return Self.zone }
            if table[3] == "t" || table[0] == "pg_catalog", let use = try first(inView: [table[0], table[1]]) {
                return use
            }
        }
        // Without a timestamptz, a call of date_trunc or the like means its immutable overload.
        let called: String = """
            lower(proname) IN (\(list)) AND (p.oid >= 16384 OR proname = 'age'
              OR NOT EXISTS (SELECT FROM pg_proc o WHERE o.proname = p.proname AND o.provolatile = 'i' AND o.oid < 16384))
            """
        return try first(inFunctions: called, calledBy: text, hasInstants: false)
    }

    private static func words(_ text: String) -> Set<String> {
        Set(text.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map { String($0) })
    }

    private static func numbers(_ words: [String]) -> String {
        Set(words.compactMap { UInt32($0) } + [0]).map { String($0) }.joined(separator: ", ")
    }
}
