internal import Base
internal import Catalog
internal import Mirrors

extension SourceConnection {
    func functions() throws(LeibrixError) -> [SourceFunction] {
        let others: [[String]] = try rows(
            """
            SELECT DISTINCT proname FROM pg_proc p WHERE provolatile = 'v' AND prorettype <> 'tsm_handler'::regtype
              AND (oid < 16384 OR EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e'))
            """, width: 1)
        let volatile: Set<String> = Set(others.map { $0[0] })
        return try rows(
            """
            SELECT nspname, proname, pronargs, refusal, CASE WHEN refusal IS NULL THEN pg_get_functiondef(p.oid) END,
              prosrc, prokind = 'f' AND NOT is_trigger, has_function_privilege('public', p.oid, 'EXECUTE'),
              (SELECT reset_val FROM pg_settings WHERE name = 'search_path'), provolatile = 'v', lanname = 'plpgsql'
            FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace JOIN pg_language l ON l.oid = prolang,
            LATERAL (SELECT prorettype IN ('trigger'::regtype, 'event_trigger'::regtype)) t(is_trigger),
            LATERAL (SELECT CASE WHEN prokind = 'p' THEN 'it is a procedure' WHEN prokind <> 'f' THEN 'it is an aggregate'
              WHEN is_trigger THEN 'it is for triggers'
              WHEN lanname NOT IN ('sql', 'plpgsql') THEN 'it is written in ' || lanname
              WHEN prosecdef THEN 'it is SECURITY DEFINER' END) r(refusal)
            WHERE p.oid >= 16384 AND nspname !~ '^pg_' AND NOT EXISTS (
              SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype IN ('e', 'i'))
            ORDER BY 1, 2, p.oid
            """, width: 11
        ).map { row -> SourceFunction in
            var function: SourceFunction = SourceFunction(path: [row[0], row[1]], definition: row[4], body: row[5])
            (function.argumentCount, function.refusal) = (Int(row[2]) ?? 0, row[3].isEmpty ? nil : row[3])
            (function.isPlain, function.isPublic, function.searchPath) = (row[6] == "t", row[7] == "t", row[8])
            if function.refusal == nil, row[9] == "t" {
                function.refusal = function.effect(isProcedural: row[10] == "t", volatile: volatile)
                    .map { "it is VOLATILE, and \($0)" }
            }
            return function
        }
    }

    func types() throws(LeibrixError) -> SourceTypeNames {
        let found: [[String]] = try rows(
            """
            WITH RECURSIVE bases(oid, base, modifier) AS (
              SELECT oid, oid, -1 FROM pg_type WHERE oid >= 16384 AND typtype IN ('d', 'e')
              UNION ALL SELECT b.oid, typbasetype, typtypmod FROM bases b JOIN pg_type t ON t.oid = base AND typtype = 'd')
            SELECT nspname, t.typname, format_type(base, modifier),
              (SELECT json_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid)
            FROM bases b JOIN pg_type t USING (oid) JOIN pg_namespace n ON n.oid = typnamespace
            WHERE base < 16384 OR typtype = 'e'
            """, width: 4)
        var types: SourceTypeNames = SourceTypeNames()
        for row in found {
            if let labels = (try? JSON.parse(row[3]))?.names {
                types.enums[[row[0], row[1]]] = labels
            } else {
                types.domains[[row[0], row[1]]] = row[2]
            }
        }
        return types
    }
}
