internal import Base
internal import PostgresClient

/// The cures for what a move from PostgreSQL leaves behind. Defaults that differ are reported and not evened out,
/// since a client would meet them too.
struct Advice {
    private static let settings: [String] = ["timezone", "search_path", "datestyle", "intervalstyle"]

    private(set) var notes: [String] = []
    private var pathCure: String?

    init(postgres: ReadOnlyServer, leibrix: ReadOnlyServer) throws {
        let list: String = Self.settings.map { "current_setting('\($0)')" }.joined(separator: ", ")
        func defaults(_ server: ReadOnlyServer) throws -> [String] {
            let row: [String?] = try server.run(Sample(sql: "SELECT \(list), current_user")).get().texts.first ?? []
            return row.map { ["Etc/UTC", "GMT"].contains($0) ? "UTC" : $0 ?? "" }
        }
        let (theirs, ours): ([String], [String]) = (try defaults(postgres), try defaults(leibrix))
        for (name, (wanted, found)) in zip(Self.settings, zip(theirs, ours)) where wanted != found {
            let value: String = name == "search_path" ? wanted : sqlString(wanted)
            let cure: String =
                "Run at Leibrix: ALTER USER \(sqlIdentifierIfNeeded(ours.last ?? "")) SET \(name) = \(value);"
            notes.append("The default \(name) is \(wanted) at PostgreSQL, and \(found) at Leibrix. \(cure)")
            if name == "search_path" { pathCure = cure }
        }
    }

    func cure(for error: ClientError, _ sample: Sample) -> String {
        guard let refusal = error.server else { return "See the server's log." }
        let own: String? =
            switch refusal.sqlState {
            case "42P01", "3F000":
                (sample.settings["search_path"] == nil ? pathCure : nil)
                    ?? "Import or create it. The output of up, leibrix.imports and leibrix.unmirrored say what was left out."
            case "42883": "If the source defines it, repeat its CREATE FUNCTION at Leibrix."
            case "42704": "Roles, types and custom settings of the source have to be defined at Leibrix too."
            case "42501": "GRANT it at Leibrix: up --drop-in writes the source's grants to access.sql."
            case "57014": "Raise --timeout."
            default: refusal.hint == nil ? "Rewrite the query: docs/reference/differences.md lists what differs." : nil
            }
        return [own, refusal.hint].compactMap { $0 }.joined(separator: " ")
    }
}
