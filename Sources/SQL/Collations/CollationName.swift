package import Base

/// Collations as the engine names them: `libc:en_US.UTF-8`, `icu:de-u-kn-true`, or `C` for the order of bytes. The
/// marks that may precede a name are read by the engine's pass `collations`.
package enum CollationName {
    package static let bytes: String = "C"
    /// It may order otherwise than the source's, so no policy may rely on it.
    static let unverified: String = "?"
    /// Texts whose keys are equal are equal.
    static let nondeterministic: String = "="
    /// In the place of a collation, before the name of a type that is held as text.
    static let lostType: String = "!"
    /// In a COLLATE clause: all inside has the default of the database's own tables.
    static let ofTables: String = "tables"
    /// In a COLLATE clause: the database's own.
    static let ofDatabase: String = "default"
    /// In a COLLATE clause, it tells these collations from the engine's own.
    static let clausePrefix: String = "lbx:"
    /// A longer name would be cut in a COLLATE clause.
    static let lengthMax: Int = 63 - clausePrefix.utf8.count

    private static let byteOrders: Set<String> = ["C", "POSIX", "ucs_basic", "C.UTF-8", "C.utf8"]
    private static let icuSuffix: String = "-x-icu"

    /// One that PostgreSQL has for a locale of its machine, such as `en_US.utf8` or `de-x-icu`. `en_US` is not among
    /// them, since in an expression it is the engine's own.
    package static func ofClause(_ name: String) -> String? {
        if byteOrders.contains(name) { return bytes }
        if name.hasSuffix(icuSuffix) { return ofICU(String(name.dropLast(icuSuffix.count))) }
        return name.contains(".") ? ofLibc(name) : nil
    }

    package static func ofColumn(_ name: String) -> String? { ofClause(name) ?? ofLibc(name) }

    package static func ofLibc(_ locale: String) -> String? {
        if ["c", "posix", "c.utf-8", "c.utf8"].contains(locale.lowercased()) { return bytes }
        return locale.wholeMatch(of: #/([a-z]{2,3}_[A-Z]{2})(?i:\.utf-?8)?/#).map { "libc:\($0.1).UTF-8" }
    }

    package static func ofICU(_ locale: String) -> String? {
        let name: String = "icu:" + locale
        return locale.wholeMatch(of: #/[A-Za-z0-9_@=;-]+/#) != nil && name.utf8.count <= lengthMax ? name : nil
    }

    /// Whether SQL has a rewritten COLLATE clause, other than one for the order of bytes or the default.
    package static func isLocaleNamed(in sql: String) -> Bool {
        sql.split(separator: "\"" + clausePrefix, omittingEmptySubsequences: false).dropFirst().contains {
            !$0.hasPrefix(bytes + "\"") && !$0.hasPrefix(ofDatabase + "\"")
        }
    }

    /// SQL with its rewritten COLLATE clauses as PostgreSQL names those collations. One without such a name stays.
    package static func shown(in sql: String) -> String {
        guard sql.contains("\"" + clausePrefix) else { return sql }
        return sql.replacing(#/((?i:collate)\s*)"lbx:((?:libc:|icu:)?)([^"]+)"/#) { match -> String in
            let (clause, word, provider, locale): (Substring, Substring, Substring, Substring) = match.output
            let name: String = locale + (provider == "icu:" ? icuSuffix : "")
            let shown: String = name.replacing(".UTF-8", with: ".utf8")
            guard shown == ofDatabase || ofClause(shown) == String(provider + locale) else { return String(clause) }
            return word + sqlIdentifier(shown)
        }
    }

    /// A query that fails, with the cure, where this machine lacks the collation.
    package static func probe(_ name: String) -> String { "SELECT lbx_collation_key('', \(sqlString(name)))" }

    package static func unknown(_ name: String) -> LeibrixError {
        LeibrixError(
            .undefinedObject, "collation \"\(name)\" does not exist",
            hint: "Name a locale of the C library, such as \"en_US.utf8\", or one of ICU, such as \"de-x-icu\".")
    }
}
