/// Days and times of day in ISO's form, for messages, files and casts. What clients get is written by their door, which has their styles to mind.
package enum MomentText {
    /// How a year before 1 is written.
    package enum Era: Sendable {
        /// -0043-03-15, as files have it.
        case signed
        /// 0044-03-15 12:00:00 BC
        case postgres
        /// 0044-03-15 (BC) 12:00:00
        case duckDB
    }

    package static func date(_ days: Int64, _ era: Era) -> String {
        days.magnitude >= Int32.max ? infinity(days) : written(days, "", era)
    }

    /// `zone` stands behind the time.
    package static func timestamp(_ micros: Int64, zone: String = "", _ era: Era) -> String {
        guard micros.magnitude < Int64.max else { return infinity(micros) }
        let (days, rest) = micros.flooredDivision(by: 86_400_000_000)
        return written(days, " " + time(rest) + zone, era)
    }

    /// A fraction has no zeroes at its end. Hours are not bounded, so that it serves for intervals.
    package static func time(_ micros: Int64) -> String {
        let seconds = Int(micros.magnitude / 1_000_000)
        var text = "\(micros < 0 ? "-" : "")\(padded(seconds / 3_600, 2)):\(padded(seconds / 60 % 60, 2)):\(padded(seconds % 60, 2))"
        guard micros % 1_000_000 != 0 else { return text }
        text += "." + padded(Int(micros.magnitude % 1_000_000), 6)
        while text.last == "0" { text.removeLast() }
        return text
    }

    /// Seconds east of Greenwich: +02, -03:30.
    package static func offset(_ seconds: Int32) -> String {
        let east = Int(seconds.magnitude)
        let parts = [east / 3_600, east / 60 % 60, east % 60].prefix(east % 60 != 0 ? 3 : east % 3_600 != 0 ? 2 : 1)
        return (seconds < 0 ? "-" : "+") + parts.map { padded($0, 2) }.joined(separator: ":")
    }

    private static func infinity(_ number: Int64) -> String { number < 0 ? "-infinity" : "infinity" }

    private static func written(_ days: Int64, _ time: String, _ era: Era) -> String {
        var day = CivilDate(daysSinceEpoch: Int(days))
        guard day.year < 1, era != .signed else { return day.iso + time }
        day.year = 1 - day.year
        return era == .postgres ? "\(day.iso)\(time) BC" : "\(day.iso) (BC)\(time)"
    }
}
