// Dates and timestamps in the styles besides ISO:
//
//   SQL        12/17/1997 07:37:16 PST        17/12/1997 with the day first
//   Postgres   Wed Dec 17 07:37:16 1997 PST   Wed 17 Dec with the day first; a date alone is 12-17-1997
//   German     17.12.1997 07:37:16 PST
internal import Base

struct DateStyle: Sendable {
    private enum Form: String { case sql, postgres, german }

    private let form: Form
    private let isDayFirst: Bool

    /// From the setting's value, as `SQL, DMY`; nil for ISO.
    init?(setting: String) {
        guard let form = Form(rawValue: setting.prefix { $0 != "," }.lowercased()) else { return nil }
        self.form = form
        isDayFirst = form == .german || setting.hasSuffix("DMY")
    }

    /// nil for the infinities, which have no style.
    func date(_ days: Int32) -> String? {
        guard days.magnitude < Int32.max else { return nil }
        let day = CivilDate(daysSinceEpoch: Int(days))
        return numbers(day) + era(day)
    }

    /// `micros` are local, and `zone` is what their zone is called.
    func timestamp(_ micros: Int64, zone: String? = nil) -> String? {
        guard micros.magnitude < Int64.max else { return nil }
        let (days, time) = TemporalText.split(micros)
        let day = CivilDate(daysSinceEpoch: days)
        let clock = unsafe String(unsafeUninitializedCapacity: TemporalText.slot) { unsafe TemporalText.time(time, to: $0.baseAddress!) }
        let end = (zone.map { " " + $0 } ?? "") + era(day)
        guard form == .postgres else { return "\(numbers(day)) \(clock)\(end)" }
        let weekday = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"][(days % 7 + 7) % 7]
        let month = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"][day.month - 1]
        return "\(weekday) \(ordered(padded(day.day, 2), month).joined(separator: " ")) \(clock) \(year(day))\(end)"
    }

    private func numbers(_ day: CivilDate) -> String {
        (ordered(padded(day.day, 2), padded(day.month, 2)) + [year(day)]).joined(separator: form == .sql ? "/" : form == .german ? "." : "-")
    }

    private func ordered(_ day: String, _ month: String) -> [String] { isDayFirst ? [day, month] : [month, day] }
    private func year(_ day: CivilDate) -> String { padded(day.year > 0 ? day.year : 1 - day.year, 4) }
    private func era(_ day: CivilDate) -> String { day.year > 0 ? "" : " BC" }
    private func padded(_ number: Int, _ width: Int) -> String { String(repeating: "0", count: max(0, width - String(number).count)) + String(number) }
}
