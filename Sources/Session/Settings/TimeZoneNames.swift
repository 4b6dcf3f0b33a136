internal import SQLSyntax

/// The zones the engine knows, by name in lower case.
struct TimeZoneNames: Sendable {
    private let names: [String: String]

    init(_ names: [String]) {
        self.names = Dictionary(names.map { ($0.lowercased(), $0) }) { first, _ in first }
    }

    /// The engine's name for a zone or for an offset in whole hours: a plain number counts to the east, as in SET TIME ZONE -5, and POSIX's form, -02:00
    /// or GMT-02:00, to the west.
    func canonical(_ text: String) -> String? {
        let wanted = text.lowercased()
        if wanted == "localtime" || wanted == "default" { return "UTC" }
        if let name = names[wanted] { return name }
        guard let west = Int8(wanted).map({ -Int($0) }) ?? Self.hoursWest(wanted), abs(west) <= 14 else { return nil }
        return west == 0 ? "UTC" : names["etc/gmt\(west > 0 ? "+" : "-")\(abs(west))"]
    }

    /// `gmt-02:00`, `utc+3`, `<+03>-3`
    private static func hoursWest(_ text: String) -> Int? {
        let offset = text.hasPrefix("<") ? text.drop { $0 != ">" }.dropFirst() : text.drop { $0.isLetter }
        let sign = offset.first
        let parts = offset.dropFirst(sign == "+" || sign == "-" ? 1 : 0).split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, parts.dropFirst().allSatisfy({ $0 == "00" }), parts[0].count <= 2, parts[0].allSatisfy(\.isNumber), let hours = Int(parts[0])
        else { return nil }
        return sign == "-" ? -hours : hours
    }

    func suggestion(_ text: String) -> String? {
        nearestName(to: text, among: names.values).map { "Did you mean \"\($0)\"?" }
    }
}
