// A publication that the tables' owner keeps, so that the mirrors' user needs only to read and to replicate. Nothing here
// changes it. Each description of a table checks it, and what does not fit is an error with the owner's statement.
internal import Base
internal import Catalog
internal import Mirrors

struct OwnersPublication {
    /// A catalog's first mirror uses the publication of this name, if there is one.
    static let defaultName = "leibrix"

    let name: String
    private let connection: SourceConnection

    init(_ name: String, _ connection: SourceConnection) { (self.name, self.connection) = (name, connection) }

    static func createStatement(_ name: String, for table: String? = nil) -> String {
        "CREATE PUBLICATION \(sqlIdentifierIfNeeded(name)) \(table.map { "FOR TABLE \($0) " } ?? "")"
            + "WITH (publish_via_partition_root = true);"
    }

    func exists() throws(LeibrixError) -> Bool {
        try !connection.rows("SELECT 1 FROM pg_publication WHERE pubname = \(sqlString(name))").isEmpty
    }

    /// Schemas can be published from version 15 on.
    private var schemaEntries: String {
        connection.serverVersion >= 150_000
            ? "pg_publication_namespace" : "(SELECT 0::oid AS oid, 0::oid AS pnpubid, 0::oid AS pnnspid)"
    }

    /// Changes with all of it but its list of tables, which the tables' own versions cover.
    func version() throws(LeibrixError) -> String {
        try connection.rows(
            """
            SELECT concat(p.oid, '.', p.xmin, '.', (SELECT sum(s.oid::bigint) FROM \(schemaEntries) s WHERE pnpubid = p.oid))
            FROM pg_publication p WHERE pubname = \(sqlString(name))
            """
        ).first?[0] ?? ""
    }

    /// As `SourceConnection.describe`. Throws `needsOwner` unless all changes of the table are published as its own.
    func describe(schema: String, name table: String, keepsDefinitions: Bool) throws(LeibrixError) -> SourceTable? {
        var described: SourceTable?
        do throws(LeibrixError) {
            described = try connection.describe(
                schema: schema, name: table, publication: "", keepsDefinitions: keepsDefinitions)
        } catch {
            guard error.lacksReplicaIdentity, let entry = try entry(schema: schema, table: table), entry.isPublished
            else { throw error }
            let removal = entry.isListed && isDedicated ? " Or take it out: \(alter("DROP TABLE \(entry.table)"))" : ""
            throw .needsOwner(
                "\(error.message), so the source refuses its updates while publication \(name) has it",
                hint: (error.hint ?? "") + removal)
        }
        guard let oid = described?.oid, let entry = try entry(schema: schema, table: table) else { return nil }
        if let (problem, statement) = defect(of: entry) {
            let grants = try connection.missingGrants(on: oid)
            guard isDedicated || entry.version.isEmpty else {
                throw .needsOwner(problem, hint: try adviceToLeave(for: entry, grants: grants))
            }
            throw .needsOwner(
                problem, hint: "As its owner, run there: " + (grants + [statement]).joined(separator: " "))
        }
        described?.capture = entry.capture
        // Only a table that is listed cannot be unlogged for a while. The rewrite that ends this leaves the columns'
        // rows alone, but unlike TRUNCATE and VACUUM FULL it makes a new TOAST table.
        if !entry.isListed, let marks = described?.rewriteMarks, marks.count == 2 {
            described?.rewriteMarks = [marks[0], entry.toastTable == "0" ? marks[0] : entry.toastTable]
        }
        return described
    }

    private struct Entry {
        let path: (schema: String, table: String)
        /// As a publication's list names it.
        let table: String
        /// Empty where the publication does not exist.
        let version: String
        /// The OID of the row that publishes the table by its name or its schema, `all`, or nothing. With a schema, it
        /// also changes when the table has been in another one.
        let source: String
        let isListed: Bool
        let isRestricted: Bool
        /// A partitioned table above it that is published, and in whose name its changes are then sent.
        let ancestor: String
        let isWhole: Bool
        let hasGeneratedColumns: Bool
        let toastTable: String

        var isPublished: Bool { !source.isEmpty || !ancestor.isEmpty }
        var capture: String { source + ":" + version }
    }

    /// PostgreSQL does not record who reads a publication, so only its name can say that it is for Leibrix alone.
    private var isDedicated: Bool { name.hasPrefix(Self.defaultName) }

    /// Any change of a publication can stop another subscriber: even a table more, which that one does not have.
    private func adviceToLeave(for entry: Entry, grants: [String]) throws(LeibrixError) -> String {
        let own: Self = Self(Self.defaultName, connection)
        let statement: String? = try own.entry(schema: entry.path.schema, table: entry.path.table).flatMap(own.defect)?
            .statement
        let statements: [String] = grants + (statement.map { [$0] } ?? [])
        return "A change of publication \(name) could stop its other subscribers, so mirror the table with "
            + "publication = \(sqlString(own.name)), in a new catalog if this one has mirrors."
            + (statements.isEmpty ? "" : " As its owner, first run there: " + statements.joined(separator: " "))
    }

    private func alter(_ action: String) -> String { "ALTER PUBLICATION \(sqlIdentifierIfNeeded(name)) \(action);" }

    private func defect(of entry: Entry) -> (problem: String, statement: String)? {
        let (subject, table) = ("publication \(name)", entry.table.replacing("ONLY ", with: "", maxReplacements: 1))
        if entry.version.isEmpty { return ("\(subject) does not exist", Self.createStatement(name, for: entry.table)) }
        if !entry.isWhole {
            let byRoot: String = entry.table.hasPrefix("ONLY ") ? "" : ", publish_via_partition_root = true"
            let options = "publish = 'insert, update, delete, truncate'" + byRoot
            return ("\(subject) omits some changes, or names partitions", alter("SET (\(options))"))
        }
        if entry.hasGeneratedColumns {
            return ("\(subject) sends generated columns", alter("SET (publish_generated_columns = none)"))
        }
        if !entry.ancestor.isEmpty {
            return (
                "\(subject) sends the changes of \(table) as those of \(entry.ancestor), which can be mirrored instead",
                alter("DROP TABLE \(entry.ancestor)")
            )
        }
        let addition = alter("ADD TABLE \(entry.table)")
        if entry.source.isEmpty { return ("\(subject) lacks \(table)", addition) }
        guard entry.isRestricted else { return nil }
        return ("\(subject) omits rows or columns of \(table)", alter("DROP TABLE \(entry.table)") + " " + addition)
    }

    /// From the catalogs: pg_publication_tables would lock every table. nil where there is no such table.
    private func entry(schema: String, table: String) throws(LeibrixError) -> Entry? {
        func source(of relation: String) -> String {
            """
            coalesce((SELECT x.oid::text FROM pg_publication_rel x WHERE prpubid = p.oid AND prrelid = \(relation).oid),
              (SELECT concat(s.oid, '.', (SELECT min(d.xmin::text) FROM pg_depend d WHERE objid = \(relation).oid
                 AND classid = 'pg_class'::regclass AND refclassid = 'pg_namespace'::regclass))
               FROM \(schemaEntries) s WHERE pnpubid = p.oid AND pnnspid = \(relation).relnamespace),
              CASE WHEN puballtables THEN 'all' END)
            """
        }
        return try connection.rows(
            """
            SELECT CASE c.relkind WHEN 'p' THEN '' ELSE 'ONLY ' END || c.oid::regclass, p.oid || '.' || p.xmin,
              \(source(of: "c")), r.oid IS NOT NULL,
              coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL,
              (WITH RECURSIVE above(oid) AS (
                 SELECT c.oid UNION SELECT inhparent FROM pg_inherits JOIN above ON inhrelid = above.oid)
               SELECT min(a.oid::regclass::text) FROM above JOIN pg_class a USING (oid)
               WHERE pubviaroot AND a.oid <> c.oid AND a.relkind = 'p' AND \(source(of: "a")) IS NOT NULL),
              pubinsert AND pubupdate AND pubdelete AND pubtruncate AND (pubviaroot OR c.relkind <> 'p'),
              to_jsonb(p) ->> 'pubgencols' <> 'n',
              c.reltoastrelid
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            LEFT JOIN pg_publication p ON pubname = \(sqlString(name))
            LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = c.oid
            WHERE nspname = \(sqlString(schema)) AND c.relname = \(sqlString(table))
            """, width: 9
        ).first.map {
            Entry(
                path: (schema, table), table: $0[0], version: $0[1], source: $0[2], isListed: $0[3] == "t",
                isRestricted: $0[4] == "t",
                ancestor: $0[5], isWhole: $0[6] == "t", hasGeneratedColumns: $0[7] == "t", toastTable: $0[8])
        }
    }
}
