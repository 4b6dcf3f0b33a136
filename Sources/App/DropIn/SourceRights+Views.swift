// A grant on a view does not settle who reads it. PostgreSQL also asks for the owner's privileges on what it reads, and
// for the reader's below security_invoker and inside functions. Here an administrator owns it, and a copy asks nothing.
internal import Base
internal import Catalog

extension SourceRights {
    /// A view or a materialized view.
    struct View: Sendable {
        var reads: [DatasetName] = []
        /// One of those that its owner may not read.
        var deniedToOwner: DatasetName?
        /// One of those whose policies apply to its owner.
        var filteredForOwner: DatasetName?
        /// The names of the functions that it calls, also as operators.
        var calls: [String] = []
        var isMaterialized: Bool = false
    }

    /// Why the source may refuse a user who has a grant on this view, while this server would answer.
    func skippedCheck(behind first: DatasetName, _ imported: ImportedObjects) -> String? {
        var open: [(name: DatasetName, copy: DatasetName?)] = [(first, nil)]
        var seen: Set<[DatasetName?]> = []
        while let (name, above) = open.popLast() {
            guard seen.insert([name, above]).inserted, let view = views[name] else { continue }
            let copy: DatasetName? = above ?? (imported.relations[name] == .dataset ? name : nil)
            // Its stored rows are the same for all.
            if view.isMaterialized, copy != nil { continue }
            let isInvoker: Bool = relations.contains { $0.isInvoker && $0.name == name }
            if let denied = view.deniedToOwner, !isInvoker { return "the owner of \(name) may not read \(denied)" }
            if let copy, let asker = isInvoker ? name : functionWithChecks(among: view.calls) {
                return "\(asker) needs its reader's privileges, which the dataset \(copy) cannot check"
            }
            open += view.reads.map { ($0, copy) }
        }
        return nil
    }

    /// A table whose policies filter this view at the source, while a view here reads all its rows.
    func tableFilteredForOwner(behind first: DatasetName, _ imported: ImportedObjects) -> DatasetName? {
        var (open, seen): ([DatasetName], Set<DatasetName>) = ([first], [])
        while let name = open.popLast() {
            guard seen.insert(name).inserted, imported.relations[name] == .view, let view = views[name] else {
                continue
            }
            if let table = view.filteredForOwner, !relations.contains(where: { $0.isInvoker && $0.name == name }) {
                return table
            }
            open += view.reads
        }
        return nil
    }

    /// One that not everybody may call, or that may read a relation as its caller. PostgreSQL records nothing about a
    /// body, so any mention of a name counts.
    private func functionWithChecks(among calls: [String]) -> DatasetName? {
        var (open, seen): ([String], Set<String>) = (calls, [])
        while let name = open.popLast() {
            guard seen.insert(name).inserted else { continue }
            for function in functions where function.name.name == name {
                if !function.callers.contains(PrivilegeGrant.everybody) { return function.name }
                if function.isDefiner { continue }
                let words: Set<Substring> = Self.words(function.definition)
                if relations.contains(where: { words.isSuperset(of: Self.words($0.name.name)) }) {
                    return function.name
                }
                open += functions.map(\.name.name).filter { words.isSuperset(of: Self.words($0)) }
            }
        }
        return nil
    }

    private static func words(_ text: String) -> Set<Substring> {
        Set(text.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" })
    }

    /// A reference to a whole row is not among a view's dependencies. In its tree it has the column number 0.
    static func readViews(_ query: SourceQuery) throws(LeibrixError) -> [DatasetName: View] {
        let rows: [[String]] = try query(
            """
            SELECT DISTINCT vn.nspname, v.relname, v.relkind = 'm', proname, tn.nspname, t.relname,
              CASE WHEN t.oid IS NULL OR has_table_privilege(v.relowner, t.oid, 'SELECT') THEN true
                WHEN ev_action::text LIKE '%:varattno 0 %' THEN false
                WHEN refobjsubid = 0 THEN has_any_column_privilege(v.relowner, t.oid, 'SELECT')
                ELSE has_column_privilege(v.relowner, t.oid, refobjsubid::int2, 'SELECT') END,
              t.relrowsecurity AND (t.relforcerowsecurity OR NOT pg_has_role(v.relowner, t.relowner, 'USAGE'))
                AND NOT EXISTS (SELECT FROM pg_roles r WHERE r.oid = v.relowner AND (rolsuper OR rolbypassrls))
            FROM pg_rewrite w JOIN pg_class v ON v.oid = ev_class JOIN pg_namespace vn ON vn.oid = v.relnamespace
            JOIN pg_depend d ON classid = 'pg_rewrite'::regclass AND objid = w.oid
            LEFT JOIN pg_class t ON refclassid = 'pg_class'::regclass AND t.oid = refobjid AND t.oid <> v.oid
            LEFT JOIN pg_namespace tn ON tn.oid = t.relnamespace
            LEFT JOIN pg_operator o ON refclassid = 'pg_operator'::regclass AND o.oid = refobjid
            LEFT JOIN pg_proc p ON p.oid = CASE refclassid WHEN 'pg_proc'::regclass THEN refobjid ELSE oprcode::oid END
            WHERE ev_type = '1' AND v.oid >= 16384 ORDER BY 1, 2, 4, 5, 6
            """, 8)
        return Dictionary(grouping: rows) { DatasetName(schema: $0[0], name: $0[1]) }.mapValues { uses -> View in
            func relation(_ row: [String]) -> DatasetName { DatasetName(schema: row[4], name: row[5]) }
            return View(
                reads: uses.filter { !$0[5].isEmpty }.map(relation),
                deniedToOwner: uses.first { $0[6] != "t" }.map(relation),
                filteredForOwner: uses.first { $0[7] == "t" }.map(relation),
                calls: uses.map { $0[3] }.filter { !$0.isEmpty }, isMaterialized: uses[0][2] == "t")
        }
    }
}
