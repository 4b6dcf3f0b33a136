internal import Base
internal import Mirrors

extension SourceConnection {
    /// Of a view, with the views that it reads. See `SourceView.collationsIfPresent` for the second.
    func collationUse(ofView oid: UInt32) throws(LeibrixError) -> (CollationUse, (oids: Set<String>, use: CollationUse))
    {
        // The longest way to a view puts it before all that read it. Views can form a cycle, which nobody can read.
        let trees = try rows(
            """
            WITH RECURSIVE used(oid, depth) AS (
              SELECT \(oid)::oid, 0 UNION SELECT refobjid, depth + 1 FROM used JOIN pg_rewrite r ON ev_class = used.oid
              JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND refclassid = 'pg_class'::regclass
              WHERE rulename = '_RETURN' AND refobjid <> used.oid AND depth < 100)
            SELECT ev_action FROM (SELECT oid, max(depth) FROM used GROUP BY oid) v(oid, depth)
            JOIN pg_rewrite ON ev_class = v.oid AND rulename = '_RETURN' ORDER BY depth DESC
            """
        ).map { NodeTree($0[0]) }
        var analysis = try collationAnalysis(for: trees)
        var collated: CollationAnalysis = analysis
        collated.ordersTexts = true
        for tree in trees {
            analysis.add(tree)
            collated.add(tree)
        }
        return (analysis.use, (collated.needed, collated.use))
    }

    /// Of a table's generated columns, by number.
    func collationUses(ofTable oid: UInt32) throws(LeibrixError) -> [Int: CollationUse] {
        let found = try rows(
            """
            SELECT adnum, adbin FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
            WHERE adrelid = \(oid) AND attgenerated <> ''
            """, width: 2)
        let uses: [CollationUse] = try collationUses(ofExpressions: found.map { $0[1] })
        return Dictionary(zip(found.map { Int($0[0]) ?? 0 }, uses)) { $1 }
    }

    /// Of expressions as PostgreSQL stores them, where the collations with the OIDs `present` apply.
    func collationUses(ofExpressions stored: [String], present: Set<String> = []) throws(LeibrixError) -> [CollationUse]
    {
        if stored.isEmpty { return [] }
        let trees: [NodeTree] = stored.map { NodeTree($0) }
        let empty: CollationAnalysis = try collationAnalysis(for: trees)
        return trees.map { tree -> CollationUse in
            var (analysis, collated): (CollationAnalysis, CollationAnalysis) = (empty, empty)
            collated.ordersTexts = true
            analysis.add(tree)
            collated.add(tree)
            return !present.isEmpty && collated.needed.isSubset(of: present) ? collated.use : analysis.use
        }
    }

    private func collationAnalysis(for trees: [NodeTree]) throws(LeibrixError) -> CollationAnalysis {
        func list(_ words: [String]) -> String {
            "'{" + Set(words.compactMap { UInt32($0) }).map { String($0) }.joined(separator: ",") + "}'::oid[]"
        }
        // The columns for providers and locales differ between versions.
        let found = try rows(
            """
            SELECT id, provider, CASE provider WHEN 'c' THEN sorting ELSE coalesce(locale, sorting) END,
              CASE provider WHEN 'c' THEN characters ELSE coalesce(locale, characters) END,
              is_deterministic, current_setting('server_encoding')
            FROM (
              SELECT oid, collprovider::text, collcollate::text, collctype::text, collisdeterministic,
                coalesce(to_jsonb(c) ->> 'colllocale', to_jsonb(c) ->> 'colliculocale')
              FROM pg_collation c
              WHERE collprovider <> 'd' AND oid = ANY (\(list(trees.flatMap(CollationAnalysis.collations))))
              UNION ALL SELECT 100, coalesce(to_jsonb(d) ->> 'datlocprovider', 'c'), datcollate::text, datctype::text,
                true, coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale')
              FROM pg_database d WHERE datname = current_database()
            ) c(id, provider, sorting, characters, is_deterministic, locale)
            """, width: 6)
        var collations: [String: SourceCollation] = [:]
        for row in found {
            collations[row[0]] = SourceCollation(
                provider: row[1], order: row[2], characters: row[3], isDeterministic: row[4] == "t", encoding: row[5])
            collations[row[0]]?.oid = row[0]
        }
        let called = list(trees.flatMap(CollationAnalysis.functions))
        let names = try rows("SELECT oid, proname FROM pg_proc WHERE oid = ANY (\(called))", width: 2)
        return CollationAnalysis(collations: collations, functions: Dictionary(names.map { ($0[0], $0[1]) }) { $1 })
    }
}
