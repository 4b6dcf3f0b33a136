package import Base

/// Collations as the engine names them: `libc:en_US.UTF-8`, `icu:de-u-kn-true`, or `C` for the order of bytes. The
/// marks that may precede a name are read by the engine's pass `collations`.
package enum CollationName {
    package static let bytes: String = "C"
    /// The same order. Where a column or a clause names `bytes`, only the letters of ASCII have a case, and here all.
    static let unicodeBytes: String = "libc:C.UTF-8"
    /// It may order otherwise than the source's, so no policy may rely on it.
    static let unverified: String = "?"
    /// Texts whose keys are equal are equal.
    static let nondeterministic: String = "="
    /// In the place of a collation, before the name of a type that is held as text. Twice before that of a composite
    /// type with a field that has a collation of its own.
    static let lostType: String = "!"
    /// In a COLLATE clause: all inside has the default of the database's own tables.
    static let ofTables: String = "tables"
    /// In a COLLATE clause: the database's own.
    static let ofDatabase: String = "default"
    /// In a COLLATE clause, it tells these collations from the engine's own.
    static let clausePrefix: String = "lbx:"
    /// A longer name would be cut in a COLLATE clause.
    static let lengthMax: Int = 63 - clausePrefix.utf8.count

    static let byteOrders: Set<String> = ["C", "POSIX", "ucs_basic"]
    private static let icuSuffix: String = "-x-icu"

    /// One that PostgreSQL has for a locale of its machine, such as `en_US`, `en_US.utf8` or `de-x-icu`.
    package static func ofClause(_ name: String) -> String? {
        if byteOrders.contains(name) { return bytes }
        if name == "C.UTF-8" || name == "C.utf8" { return unicodeBytes }
        return name.hasSuffix(icuSuffix) ? ofICU(String(name.dropLast(icuSuffix.count))) : ofLibc(name)
    }

    /// The name by which a column's definition gets it; nil for one that only a source's columns can have.
    package static func written(_ name: String) -> String? {
        let locale = String(name.drop { $0 != ":" }.dropFirst())
        let own: String = name == bytes ? name : name.contains("icu:") ? locale + icuSuffix : locale
        return name.contains(nondeterministic + "icu:") || ofClause(own) == nil ? nil : own
    }

    /// That of a variable, whose clause may have been rewritten with its function's body. nil for the default.
    package static func ofBody(_ name: String) throws(LeibrixError) -> String? {
        let own: String = name.hasPrefix(clausePrefix) ? String(name.dropFirst(clausePrefix.count)) : name
        if own == ofDatabase { return nil }
        guard let found = own == name ? ofClause(name) : own else { throw unknown(name) }
        return found
    }

    package static func ordersAlike(_ one: String, _ other: String) -> Bool {
        one == other || Set([one, other]) == [bytes, unicodeBytes]
    }

    /// Whether the case of letters follows other rules under it than Unicode's mapping of one character to one.
    package static func hasOwnCase(_ name: String) -> Bool {
        ["icu:", "libc:tr_", "libc:az_"].contains { name.contains($0) }
    }

    /// SQL for a value that is a column of this collation. An empty name is the default of the database's own tables.
    package static func column(_ sql: String, of name: String) -> String {
        "lbx_collate(\(sql), \(sqlString("column:" + name)))"
    }

    /// The rows of a relation, whose columns of these names get these collations.
    package static func selection(_ columns: [(name: String, collation: String?)], from relation: String) -> String {
        let items: [String] = columns.map { name, collation in
            let own: String = sqlIdentifier(name)
            return collation.map { "\(column(own, of: $0)) AS \(own)" } ?? own
        }
        return "SELECT \(items.joined(separator: ", ")) FROM \(relation)"
    }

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
