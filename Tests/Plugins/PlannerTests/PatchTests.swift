// Stored rows after each change of their inputs, against the reference mode.
import Columnar
import Platform
import StoredSubqueries
import Testing

@Suite struct PatchTests {
    /// Each relation's columns in terms of `i` and of `s`, which is 0 for a row as it first was.
    private static let relations: [String: (rows: Int, columns: String)] = [
        "lines": (
            1_800,
            """
            i::INT AS id, CASE WHEN (i + s) % 7 <> 0 OR s = 0 AND i > 20 THEN (i // 3 + s) % 610 END AS booking,
            TIMESTAMP '2026-03-01' + to_minutes((i * 41 + s * 977)::INT) AS at, (hash(i, s) % 50)::INT AS qty,
            'code ' || (i + s) % 400 AS code, [i % 3, s] AS tags, {'a': s % 2, 'b': 'x' || i % 5} AS extra, s AS unread
            """
        ),
        "bookings": (
            600,
            """
            CASE WHEN s % 5 = 4 THEN i + 1 ELSE i END::INT AS id, nullif((i + s) % 155, 3)::SMALLINT AS party,
            (hash(i, s) % 4)::INT AS stage, md5(i::text)::UUID AS uid
            """
        ),
        "parties": (150, "(i + s % 2)::INT AS id, 'name ' || hash(i, s) % 90 AS name, 'code ' || i * 2 AS code"),
    ]

    private var instance: Instance
    private var epochs: [String: [String]] = [:]
    private var dice = SeededGenerator(seed: Seeded.seed)

    init() throws {
        instance = try Instance(patchesInBackground: false)
        for (name, relation) in Self.relations {
            let size = relation.rows / 3
            epochs[name] = (0..<3).map { "SELECT i, 0 AS s FROM range(\($0 * size), \($0 * size + size)) r(i)" }
            try publish(name)
        }
    }

    private func publish(_ name: String, as outer: String = "SELECT * FROM given") throws {
        let queries = epochs[name, default: []].map {
            "WITH given AS (SELECT \(Self.relations[name]?.columns ?? "") FROM (\($0))) \(outer)"
        }
        try instance.publish(dataset: name, timeColumn: nil, epochs: queries, groupRows: 400, isPostgres: true)
    }

    /// Updates, deletes, repeats or reorders a few rows of an epoch, or adds one.
    private mutating func change(_ name: String) throws {
        let (epoch, salt) = (Int.random(in: 0..<3, using: &dice), Int.random(in: 1..<1_000, using: &dice))
        let (old, some) = (epochs[name]?[epoch] ?? "", "hash(i, \(salt)) % 40 = 0")
        switch Int.random(in: 0..<6, using: &dice) {
        case 0: epochs[name]?[epoch] = "FROM (\(old)) WHERE NOT \(some)"
        case 1: epochs[name]?[epoch] = "SELECT i, unnest(if(\(some), [s, s], [s])) AS s FROM (\(old))"
        case 2: epochs[name]?[epoch] = "FROM (\(old)) WHERE NOT \(some) ORDER BY hash(i, \(salt))"
        case 3:
            epochs[name]?.append("SELECT i + \(Self.relations[name]?.rows ?? 0) AS i, \(salt) AS s FROM range(9) r(i)")
        default: epochs[name]?[epoch] = "SELECT i, if(\(some), \(salt), s) AS s FROM (\(old))"
        }
        try publish(name)
    }

    /// Compares all rows, and what the statistics of row groups could answer. Returns whether stored rows served.
    private func judge(_ subquery: String) throws -> Bool {
        let statements = [
            "SELECT k, v, count(*) FROM (\(subquery)) r GROUP BY 1, 2",
            "SELECT min(v), max(v), count(k) FROM (\(subquery)) r",
            "SELECT count(*) FROM (\(subquery)) r",
        ]
        return try statements.map { sql in
            let answer = try instance.run(sql, teaches: true)
            #expect(try answer.rows.sorted() == instance.referenceRows(sql).sorted(), "seed \(Seeded.seed): \(sql)")
            return answer.taken.contains("stored subquery")
        }[0]
    }

    private func learn(_ subquery: String) async throws {
        _ = try judge(subquery)
        try await instance.store.catchUp()
        try #require(try judge(subquery))
    }

    private func shown(_ column: String) -> [Value] {
        instance.store.rows.map { row in row[SubqueryStore.columns.firstIndex { $0.name == column } ?? 0] }
    }

    private static let patchable = [
        "SELECT name AS k, qty * stage AS v FROM lines l JOIN bookings b ON b.id = booking JOIN parties p ON p.id = party",
        "SELECT name AS k, qty AS v FROM lines l LEFT JOIN bookings b ON b.id = booking LEFT JOIN parties p ON p.id = party",
        "SELECT name AS k, sum(qty) AS v FROM lines l LEFT JOIN bookings b ON b.id = booking JOIN parties p ON p.id = party GROUP BY b.id, name",
        "SELECT name AS k, qty AS v FROM lines l, bookings b, parties p WHERE b.id = booking AND p.id = party",
        "SELECT booking AS k, sum(qty) AS v FROM lines GROUP BY 1",
        "SELECT uid AS k, count(qty) AS v FROM bookings b LEFT JOIN lines l ON b.id = booking GROUP BY 1",
        "SELECT at::date AS k, count(DISTINCT code) AS v FROM lines GROUP BY 1",
        "SELECT date_trunc('day', at AT TIME ZONE 'UTC') AS k, sum(stage) AS v FROM lines JOIN bookings b ON b.id = booking GROUP BY 1",
        "SELECT l.code AS k, max(name) AS v FROM lines l LEFT JOIN parties p ON p.code = l.code GROUP BY 1",
        "SELECT stage AS k, (SELECT sum(qty) FROM lines WHERE booking = b.id) AS v FROM bookings b",
        "SELECT stage AS k, qty AS v FROM bookings b LEFT JOIN LATERAL (SELECT qty FROM lines WHERE booking = b.id ORDER BY at, qty LIMIT 1) l ON true",
        "SELECT stage AS k, party AS v FROM bookings b WHERE NOT EXISTS (SELECT FROM lines WHERE booking = b.id AND qty > stage * 15)",
        "SELECT stage AS k, n AS v FROM bookings b LEFT JOIN (SELECT booking, count(*) AS n FROM lines GROUP BY 1) l ON booking = b.id",
        "SELECT qty AS k, sum(qty) OVER (PARTITION BY booking ORDER BY at) AS v FROM lines",
        "SELECT DISTINCT ON (booking) booking AS k, qty AS v FROM lines ORDER BY booking, at, qty",
        "SELECT a.qty AS k, b.qty AS v FROM lines a LEFT JOIN lines b ON b.id = a.booking",
        "SELECT k, sum(n) AS v FROM (SELECT booking AS k, qty AS n FROM lines UNION ALL SELECT id, stage FROM bookings) u GROUP BY 1",
        "SELECT tags AS k, (extra).a + stage AS v FROM lines JOIN bookings b ON b.id = booking",
    ]

    private mutating func changeInputs(of subquery: String, step: Int) throws {
        let names = Self.relations.keys.filter { subquery.contains($0) }.sorted()
        for name in names where name == names[step % names.count] || Bool.random(using: &dice) { try change(name) }
    }

    @Test(arguments: patchable)
    mutating func changesArePatched(subquery: String) async throws {
        instance.settings.timeZone = "America/Denver"
        try await learn(subquery)
        var wasPatched = false
        for step in 0..<min(Seeded.count(8), 60) {
            try changeInputs(of: subquery, step: step)
            #expect(try judge(subquery), "step \(step): \(shown("rebuild_reason"))")
            wasPatched = wasPatched || shown("patches").contains { $0 != 0 }
            // Many patches start a rebuild, which must not race with the next change.
            try await instance.store.catchUp()
        }
        #expect(wasPatched)
    }

    /// A statement does without the stored rows if a rebuild replaces them during its patch, or if another patch keeps
    /// it waiting for too long.
    @Test(arguments: patchable)
    mutating func backgroundPatchesAndRebuildsNeverChangeAnAnswer(subquery: String) async throws {
        instance = try Instance(patchesInBackground: true)
        for name in Self.relations.keys { try publish(name) }
        instance.settings.timeZone = "America/Denver"
        try await learn(subquery)
        for step in 0..<min(Seeded.count(8), 60) {
            try changeInputs(of: subquery, step: step)
            if step % 4 == 3 { try await instance.store.catchUp() }
            _ = try judge(subquery)
            if step % 2 == 1 {
                // Once the background work has ended, nothing keeps a statement from the stored rows.
                try await instance.store.catchUp()
                #expect(try judge(subquery), "step \(step): \(shown("rebuild_reason"))")
            }
            let reasons = shown("rebuild_reason")
            #expect(reasons.allSatisfy { $0 == .null || $0 == "patches have replaced an eighth of its rows" })
        }
        #expect(shown("patches").contains { $0 != 0 })
    }

    @Test(arguments: [
        "SELECT id AS k, rank() OVER (ORDER BY qty) AS v FROM lines",
        "SELECT b.id AS k, sum(qty) AS v FROM lines LEFT JOIN bookings b ON b.id = booking GROUP BY 1",
        "SELECT b.id AS k, qty AS v FROM lines FULL JOIN bookings b ON b.id = booking",
        "SELECT id AS k, (id NOT IN (SELECT booking FROM lines))::int AS v FROM bookings",
        "SELECT booking AS k, sum(qty) AS v FROM lines GROUP BY ROLLUP (booking)",
        "SELECT booking AS k, count(*) AS v FROM (SELECT booking FROM lines ORDER BY qty, id, booking LIMIT 700) l GROUP BY 1",
        "SELECT qty AS k, (SELECT count(*) FROM bookings WHERE party < qty) AS v FROM lines",
    ])
    mutating func aChangeThatReachesAllRowsNeedsAWholeBuild(subquery: String) async throws {
        try await learn(subquery)
        for name in ["lines", "bookings"] { try change(name) }
        _ = try judge(subquery)
        #expect(
            shown("rebuild_reason").contains {
                if case .string(let text) = $0 { text.contains("has changed") } else { false }
            })
    }

    /// The dictionary codes, or the offsets from the least value, stay as they were.
    @Test(arguments: [("code", "'kind ' || VERSION || ' of line ' || id % 3"), ("qty", "qty + 1000 * VERSION")])
    func valuesThatKeepTheirEncodingAreAChange(column: String, value: String) async throws {
        func publishLines(version: Int) throws {
            let replaced = value.replacing("VERSION", with: "\(version)")
            try publish("lines", as: "SELECT * REPLACE (\(replaced) AS \(column)) FROM given")
        }
        let subquery = "SELECT DISTINCT ON (booking) booking AS k, \(column) AS v FROM lines ORDER BY booking, id"
        try publishLines(version: 1)
        try await learn(subquery)
        try publishLines(version: 2)
        #expect(try judge(subquery))
    }

    @Test func neitherAnUnreadColumnNorTheOrderOfRowsIsAChange() async throws {
        let subquery = "SELECT id AS k, rank() OVER (ORDER BY qty, tags) AS v FROM (SELECT * FROM lines) l"
        try await learn(subquery)
        try publish("lines", as: "SELECT * REPLACE (7 AS unread) FROM given ORDER BY qty")
        #expect(try judge(subquery))
        #expect(shown("patches") == [0] && shown("rebuild_reason") == [.null])
    }
}
