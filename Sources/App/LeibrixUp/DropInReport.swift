internal import Base

/// What `leibrix up --drop-in` says last.
struct DropInReport {
    let scriptPath: String
    /// nil until the login is set up.
    var connection: (user: String, database: String)?
    /// Reasons by name.
    var leftOut: [String: String] = [:]
    var caveats: [String: String] = [:]
    var withheld: [String: String] = [:]
    var ungranted: [String: String] = [:]
    var warnings: [String] = []

    init(scriptPath: String) { self.scriptPath = scriptPath }

    /// The result of IMPORT DATASETS or IMPORT MIRRORS: a source, a name, a status, and at last a reason.
    mutating func add(imported rows: [[String]]) {
        for row in rows {
            guard let reason = row.last.map({ TableOptions.asFlags($0, of: row[1]) }), !reason.isEmpty else { continue }
            if ["SKIPPED", "FAILED"].contains(row[2]) { leftOut[row[1]] = reason } else { caveats[row[1]] = reason }
        }
    }

    func text(address: String, views: Int, functions: Int) -> String {
        var lines: [String] = ["Views that follow their source: \(views). Functions: \(functions)."]
        lines += Self.section("Imported with a difference", caveats)
        lines += leftOut.isEmpty ? ["", "Nothing was left out."] : Self.section("Left out", leftOut)
        guard let (user, database) = connection else { return lines.joined(separator: "\n") }
        lines += Self.section("Not granted to \(user)", withheld) + Self.section("Not granted by access.sql", ungranted)
        lines += warnings.isEmpty ? [] : [""] + warnings
        lines += [
            "", "Other users need a grant. Review the source's roles, grants and policies, and run them as admin:",
            "  \(scriptPath)",
            "Try your own queries with leibrix compare. Then change only your clients' host and port:",
            "  postgresql://\(PercentEncoding.encoded(user))@\(address)/\(PercentEncoding.encoded(database))",
        ]
        return lines.joined(separator: "\n")
    }

    /// Names that have the same reason share it.
    private static func section(_ title: String, _ reasons: [String: String]) -> [String] {
        let groups: [String] = Dictionary(grouping: reasons.keys.sorted()) { reasons[$0] ?? "" }.map { reason, names in
            "  \(names.joined(separator: ", "))\n      \(reason)"
        }
        return groups.isEmpty ? [] : ["", title + ":"] + groups.sorted()
    }
}
