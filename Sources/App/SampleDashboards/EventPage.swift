// One load of a dashboard page over `EventSample`: a time range, up to four filter controls, and 16 tiles.
internal import Base
internal import Platform

package struct EventPage: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// Over all accounts.
        case wide
        /// Over one account.
        case customer
    }

    /// The expressions that ClickHouse spells differently from PostgreSQL and DuckDB.
    package struct Dialect: Sendable {
        package static let postgres = Dialect(
            day: "CAST(occurred_at AT TIME ZONE 'America/New_York' AS date)",
            week: "CAST(date_trunc('week', occurred_at AT TIME ZONE 'America/New_York') AS date)",
            p95: "percentile_cont(0.95) WITHIN GROUP (ORDER BY latency_ms)", utcSuffix: "+00")
        package static let clickHouse = Dialect(
            day: "toDate(occurred_at, 'America/New_York')", week: "toMonday(occurred_at, 'America/New_York')",
            p95: "quantileExactInclusive(0.95)(latency_ms)", utcSuffix: "")

        let day: String
        let week: String
        let p95: String
        let utcSuffix: String
    }

    /// Page loads that a server sees before it is measured.
    package static let learningLoads = 15
    private static let rangeDays = 7...170
    private static let controlsSetMax = 4
    /// The first day on which New York's midnight is at 04:00 UTC, and not at 05:00.
    private static let firstSummerDay = CivilDate(year: 2026, month: 3, day: 9).daysSinceEpoch

    /// Nil on the wide page.
    package let account: Int?
    /// In Unix seconds.
    private var time: Range<Int>
    private let conditions: [String]

    /// The first `count` loads of a fixed sequence. Popular values and busy accounts are chosen as often as they occur.
    package static func loads(_ kind: Kind, of sample: EventSample, count: Int) -> [EventPage] {
        var random = SeededGenerator(seed: kind == .wide ? 1 : 2)
        return (0..<count).map { _ in EventPage(kind, accounts: sample.accounts, &random) }
    }

    private init(_ kind: Kind, accounts: Int, _ random: inout SeededGenerator) {
        func below(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
        func skewed(_ count: Int, _ skew: Int) -> Int {
            let fraction = Double(below(1 << 24)) / Double(1 << 24)
            return Int(repeatElement(fraction, count: skew).reduce(Double(count), *))
        }
        func midnight(_ day: Int) -> Int { day * 86_400 + (day < Self.firstSummerDay ? 5 : 4) * 3_600 }

        let days = Self.rangeDays.lowerBound + below(Self.rangeDays.count)
        let today =
            EventSample.firstDay + Self.rangeDays.upperBound + below(EventSample.days - Self.rangeDays.upperBound)
        let now = today * 86_400 + below(86_400)
        time = below(2) == 0 ? now - days * 86_400..<now : midnight(today - days)..<midnight(today)

        var (unset, chosen) = (EventSample.controls, [String]())
        for _ in 0..<below(Self.controlsSetMax + 1) {
            let control = unset.remove(at: below(unset.count))
            let numbers = Set((0...below(min(3, control.count - 1))).map { _ in skewed(control.count, control.skew) })
            let values = numbers.sorted().map { sqlString("\(control.prefix)\($0)") }
            chosen.append("\(control.name) IN (\(values.joined(separator: ", ")))")
        }
        conditions = chosen
        account = kind == .customer ? skewed(accounts, EventSample.accountSkew) : nil
    }

    /// The same page as a live dashboard has it: up to the newest event, and a day beyond.
    package var untilNow: EventPage {
        var page = self
        page.time = time.lowerBound..<(EventSample.firstDay + EventSample.days + 1) * 86_400
        return page
    }

    /// - Parameter namesAccount: false where a row policy selects the account.
    package func filter(_ dialect: Dialect = .postgres, namesAccount: Bool = true) -> String {
        func literal(_ seconds: Int) -> String {
            let clock = [seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60].map { padded($0, 2) }
            let day = CivilDate(daysSinceEpoch: seconds / 86_400).iso
            return "'\(day) \(clock.joined(separator: ":"))\(dialect.utcSuffix)'"
        }
        var terms = ["occurred_at >= \(literal(time.lowerBound))", "occurred_at < \(literal(time.upperBound))"]
        if let account, namesAccount { terms.append("account = \(account)") }
        return (terms + conditions).joined(separator: " AND ")
    }

    package func tiles(_ dialect: Dialect = .postgres, namesAccount: Bool = true) -> [SampleDashboard.Tile] {
        let condition = filter(dialect, namesAccount: namesAccount)
        func tile(_ name: String, _ items: String, _ rest: String = "", join: String = "") -> SampleDashboard.Tile {
            SampleDashboard.Tile(name: name, sql: "SELECT \(items) FROM events \(join) WHERE \(condition) \(rest)")
        }
        let (series, top) = ("GROUP BY 1 ORDER BY 1", "GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10")
        return [
            tile("totals", "count(*), sum(revenue)"),
            tile("latency", "avg(latency_ms), max(latency_ms)"),
            tile("daily events", "\(dialect.day), count(*)", series),
            tile("weekly revenue", "\(dialect.week), sum(revenue)", series),
            tile("days by channel", "\(dialect.day), channel, count(*)", "GROUP BY 1, 2 ORDER BY 1, 2"),
            tile("top countries", "country, sum(revenue)", top),
            tile("top pages", "page, count(*)", top),
            tile("top users", "user_id, count(*)", top),
            tile("categories", "category, sum(revenue)", top, join: "JOIN items USING (product_id)"),
            tile("users", "count(DISTINCT user_id)"),
            tile("sessions", "count(DISTINCT session_id)"),
            tile("daily users", "\(dialect.day), count(DISTINCT user_id)", series),
            tile("channel sessions", "channel, count(DISTINCT session_id)", series),
            tile("p95", dialect.p95),
            tile("daily p95", "\(dialect.day), \(dialect.p95)", series),
            tile("latest events", "event_id, user_id, country, page, revenue", "ORDER BY occurred_at DESC LIMIT 20"),
        ]
    }
}
