internal import Columnar
internal import PostgresInput
internal import SQLSyntax

/// The zones the engine knows, by name in lower case.
package struct TimeZoneNames: Sendable {
    private let names: [String: String]

    /// Java's names, which the engine has and the system's zone files do not: both must mean one zone.
    private static let aliases = """
        act Australia/Darwin aet Australia/Sydney agt America/Argentina/Buenos_Aires art Africa/Cairo ast America/Anchorage bet America/Sao_Paulo \
        bst Asia/Dhaka cat Africa/Maputo cnt America/St_Johns cst America/Chicago ctt Asia/Shanghai eat Africa/Nairobi ect Europe/Paris \
        iet America/Indiana/Indianapolis ist Asia/Kolkata jst Asia/Tokyo mit Pacific/Apia net Asia/Yerevan nst Pacific/Auckland plt Asia/Karachi \
        pnt America/Phoenix prt America/Puerto_Rico pst America/Los_Angeles sst Pacific/Guadalcanal vst Asia/Ho_Chi_Minh
        """.split(separator: " ").map(String.init)

    package init(_ known: [String]) {
        var names = Dictionary(known.map { ($0.lowercased(), $0) }) { first, _ in first }
        for place in stride(from: 0, to: Self.aliases.count, by: 2) { names[Self.aliases[place]] = Self.aliases[place + 1] }
        self.names = names
    }

    /// The engine's name for a zone or an offset. A number of hours and an interval count to the east, as in SET TIME ZONE -5, and POSIX's form, -02:00
    /// or GMT-02:00, to the west.
    func canonical(_ text: String) -> String? {
        let wanted = text.lowercased()
        if wanted == "localtime" || wanted == "default" { return "UTC" }
        if let name = names[wanted] { return name }
        guard let east = Self.minutes(ofHours: wanted) ?? Self.minutes(ofInterval: wanted) ?? Self.minutesWest(wanted).map({ -$0 }), abs(east) < 16 * 60 else {
            return nil
        }
        if east == 0 { return "UTC" }
        if east % 60 == 0, let name = names["etc/gmt\(east < 0 ? "+" : "-")\(abs(east) / 60)"] { return name }
        func digits(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let clock = "\(digits(abs(east) / 60)):\(digits(abs(east) % 60))"
        return east < 0 ? "<-\(clock)>+\(clock)" : "<+\(clock)>-\(clock)"
    }

    private static func minutes(ofHours text: String) -> Int? { Double(text).flatMap { Int16(exactly: $0 * 60) }.map(Int.init) }

    /// `interval '+05:30'`
    private static func minutes(ofInterval text: String) -> Int? {
        guard let written = text.wholeMatch(of: /interval\s*'(.*)'/)?.1,
            case .interval(0, 0, let micros)? = try? ValueInput(zone: .utc).value(String(written), .interval), micros % 60_000_000 == 0
        else { return nil }
        return Int(micros / 60_000_000)
    }

    /// `gmt-02:00`, `utc+3`, `<+03>-3`
    private static func minutesWest(_ text: String) -> Int? {
        guard let offset = text.wholeMatch(of: /(?:<[^>]*>|[a-z]*)([-+]?)([0-9]{1,2})(?::([0-5][0-9]))?/), let hours = Int(offset.2) else { return nil }
        return (hours * 60 + (offset.3.flatMap { Int($0) } ?? 0)) * (offset.1 == "-" ? -1 : 1)
    }

    func suggestion(_ text: String) -> String? {
        nearestName(to: text, among: names.values).map { "Did you mean \"\($0)\"?" }
    }
}
