// Row security at a PostgreSQL source. Validation cannot notice rows that a policy hides, since it counts under the
// same policy. So the source's catalog is asked whether policies apply, which also names the cure, and loads run with
// row_security = off, which covers what functions read. That is set for the transaction, because connection poolers
// refuse startup options and share sessions.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// Who may be given a copy of a source's relation.
struct SourceProtection: Sendable {
    var isPrivate: Bool = false
    /// Why its rows depend on who reads it.
    var perReaderReason: String?

    var json: JSON { ["private": .bool(isPrivate), "per_reader": .optional(perReaderReason)] }

    static func checkOption(of spec: DatasetSpec, _ catalog: CatalogSpec) throws(LeibrixError) {
        guard spec.acceptsFilteredRows != nil, catalog.type != .postgres else { return }
        throw LeibrixError(
            .invalidOption, "option \"\(DatasetSpec.filteredRowsOption)\" needs a catalog of type postgres",
            hint: "Leave it out.")
    }

    /// Closes a new dataset, unless its options say who reads it.
    func apply(to spec: inout DatasetSpec, options: [SpecOption]) {
        guard isPrivate, !options.contains(where: { $0.name.lowercased() == "private" }) else { return }
        spec.access.makePrivate()
    }

    /// Throws a warning, which makes an import skip the relation.
    func requireSameRowsForAll() throws(LeibrixError) {
        guard let perReaderReason else { return }
        throw LeibrixError(
            .notSupported, "its rows depend on the reader: \(perReaderReason)",
            hint: "Query its tables instead. CREATE DATASET makes a private copy of what the catalog's user sees.",
            sqlState: "01000")
    }
}

extension SourceProtection {
    init(json: JSON?) {
        self.init(isPrivate: json?["private"]?.bool ?? false, perReaderReason: json?["per_reader"]?.string)
    }
}

extension ServerAdapter {
    static let acceptingOption: String = "\(DatasetSpec.filteredRowsOption) = true"

    static func filteredRows(_ filter: SourceRowSecurity.Restriction?) -> LeibrixError {
        let hidden: String = filter.map { "of \($0.table) from role \($0.role)" } ?? "that the dataset reads"
        let cure: String =
            filter.map { "Run there: ALTER ROLE \($0.role) BYPASSRLS;" } ?? "Connect as a user with BYPASSRLS,"
        return LeibrixError(
            .permissionDenied, "row-level security at the source can hide rows \(hidden)",
            hint: "\(cure) or load only the visible rows by the option \(acceptingOption)")
    }

    func protection(of table: [String], _ connection: Connection) throws(LeibrixError) -> SourceProtection {
        guard dialect == .postgres else { return SourceProtection() }
        let (schema, name) = parts(table)
        let security: SourceRowSecurity = try rowSecurity(schema, name, connection)
        var reason: String? = security.invokerReason
        if reason == nil { reason = try sessionUse(schema, name, connection).map { "it uses \($0)" } }
        return SourceProtection(isPrivate: security.isProtected || reason != nil, perReaderReason: reason)
    }

    /// Throws `permissionDenied` if the source would filter the rows. A dataset of an earlier release gets a warning.
    func checkRowSecurity(_ schema: String, _ name: String, _ use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> [FileNote]
    {
        guard let spec = use.spec, spec.acceptsFilteredRows != true else { return [] }
        let security: SourceRowSecurity = try rowSecurity(schema, name, connection)
        guard spec.acceptsFilteredRows == false else {
            guard let filter = security.filter else { return [] }
            let text: String = Self.filteredRows(filter).message
            Log.warning("dataset.filtered", .text("dataset", spec.name), .text("reason", text))
            return [FileNote(.warning, text, option: Self.acceptingOption)]
        }
        if let filter = security.filter { throw Self.filteredRows(filter) }
        let turnOff: String = "SELECT set_config('row_security', 'off', true) AS value"
        _ = try remote(turnOff, connection)
        // The setting has lasted only inside a load. CREATE DATASET and fallback need a transaction to try it in.
        guard security.callsFunction,
            try remote("SELECT current_setting('row_security') AS value", connection).first?.first?.text == "on"
        else { return [] }
        try connection.execute("BEGIN TRANSACTION READ ONLY")
        defer { try? connection.execute("ROLLBACK") }
        _ = try remote(turnOff, connection)
        _ = try remote("SELECT count(t.*) AS n FROM \(SQLText.names([schema, name])) t", connection)
        return []
    }

    private func rowSecurity(_ schema: String, _ name: String, _ connection: Connection) throws(LeibrixError)
        -> SourceRowSecurity
    {
        // Every load asks, and most databases have none.
        guard try !remote("SELECT 1 AS found FROM pg_class WHERE relrowsecurity LIMIT 1", connection).isEmpty else {
            return SourceRowSecurity(rows: [])
        }
        let rows: [[Value]] = try remote(SourceRowSecurity.query(schema: schema, name: name), connection)
        return SourceRowSecurity(rows: rows.map { $0.compactMap(\.text) })
    }

    /// The user's name, or a custom setting that only clients set, if a view or one of its functions reads either.
    /// PostgreSQL records no calls inside a function's body, so those are followed by name.
    private func sessionUse(_ schema: String, _ name: String, _ connection: Connection) throws(LeibrixError) -> String?
    {
        let sql: String = #"""
            WITH RECURSIVE \#(SourceRowSecurity.reads(schema: schema, name: name)),
            texts(text) AS (
              SELECT pg_get_viewdef(c.oid) FROM reads r JOIN pg_class c ON c.oid = r.oid WHERE is_live AND relkind = 'v'
              UNION SELECT unnest(ARRAY(
                SELECT pg_get_functiondef(p.oid) FROM pg_proc p
                WHERE p.oid >= 16384 AND prosrc <> 'aggregate_dummy' AND proname = ANY (ARRAY(
                  SELECT unnest(ARRAY[m[1], lower(m[1])])::name FROM regexp_matches(text, $$(\w+)"?\s*\($$, 'g') m))))
              FROM texts)
            SELECT coalesce(
              (SELECT lower(coalesce(
                 substring(code FROM $$(?i)\m(current_user|current_role|session_user|pg_has_role)\M$$),
                 substring(code FROM $$\mUSER\M$$)))
               FROM regexp_replace(text, $$'[^']*'|"[^"]*"|--[^\n]*$$, '', 'g') code),
              (SELECT min('the setting ' || m[1])
               FROM regexp_matches(text, $$current_setting\s*\(\s*'(\w+\.[^']+)'$$, 'gi') m
               WHERE coalesce(current_setting(m[1], true), '') = '')) AS used
            FROM texts ORDER BY 1 LIMIT 1
            """#
        return try remote(sql, connection).first?.first?.text
    }
}
