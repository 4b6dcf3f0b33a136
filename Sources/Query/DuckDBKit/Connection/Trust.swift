/// Which expressions of a restricted statement its user cannot have written. Only those are computed over all rows, for
/// rollups and stored subqueries (ADR 0047). By default there are none.
package struct Trust: Sendable, Hashable {
    /// The views that only administrators can change.
    package struct Views: Sendable, Hashable {
        /// Their names, quoted for the engine, one on each line.
        let lines: String
        /// It stands for the names in keys, which it keeps short.
        let digest: String

        package init(names: [String], digest: (String) -> String) {
            lines = names.joined(separator: "\n")
            self.digest = digest(lines)
        }

        package var bytes: Int { lines.utf8.count }

        package static func == (a: Self, b: Self) -> Bool { a.digest == b.digest }
        package func hash(into hasher: inout Hasher) { hasher.combine(digest) }
    }

    /// An application writes the statements: the role has TRUSTED_SQL.
    package var hasTrustedSQL: Bool = false
    package var views: Views?
    /// The keys, or the measures, of the statement's aggregate are those of a published page.
    package var hasPublishedKeys: Bool = false
    package var hasPublishedMeasures: Bool = false

    package init() {}

    /// Its part of the key of whatever was planned with it. Empty for no trust.
    package var key: String {
        let flags: String =
            (hasTrustedSQL ? " sql" : "") + (hasPublishedKeys ? " keys" : "")
            + (hasPublishedMeasures ? " measures" : "")
        return flags.isEmpty && views == nil ? "" : "\u{4}trust\(flags) \(views?.digest ?? "")\u{4}"
    }
}
