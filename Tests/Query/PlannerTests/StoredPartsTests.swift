// A refresh of a stored subquery's largest input, which adds epochs and removes others.
import Platform
import StoredSubqueries
import Testing

@Suite struct StoredPartsTests {
    private let instance: Instance

    init() throws {
        instance = try Instance()
        try instance.publish(dataset: "kinds", "SELECT i::INT AS kind, (i * 3)::INT AS rate FROM range(6) r(i)")
        try publish(days: 0..<4)
    }

    private func publish(days: Range<Int>) throws {
        let rows = """
            SELECT i AS id, TIMESTAMP '2026-01-01' + to_days((i // 1000)::INT) AS at, (hash(i) % 7)::INT AS kind
            FROM range(\(days.lowerBound * 1_000), \(days.upperBound * 1_000)) r(i)
            """
        instance.numberEpochs(from: UInt64(100 + days.lowerBound))
        try instance.publish(dataset: "facts", timeColumn: "at", rows)
    }

    /// Returns the thousands of rows that a build has read, if there was one.
    private func ask(_ subquery: String) async throws -> Int? {
        let before = instance.settings.builds.scannedRows.withLock(\.count)
        for day in 1...4 {
            let sql = "SELECT count(*), sum(v), min(at) FROM (\(subquery)) r WHERE at >= '2026-01-0\(day)'"
            let answer = try instance.run(sql, teaches: true)
            #expect(try answer.rows == instance.referenceRows(sql), "\(sql)")
            if day == 4 { #expect(answer.taken.contains("stored subquery"), "\(sql)") }
            try await instance.store.catchUp()
        }
        // Rebuilding is paid for by the time of statements.
        for _ in 0..<3 { _ = try instance.run("SELECT 1", teaches: true) }
        return instance.settings.builds.scannedRows.withLock { $0.dropFirst(before).last.map { $0 / 1_000 } }
    }

    @Test(arguments: [
        "SELECT at, id * rate AS v FROM facts JOIN kinds USING (kind)",
        "SELECT at, ascii(md5(id::text)) * rate AS v FROM kinds JOIN facts USING (kind) WHERE id % 1000 < rate",
        "SELECT at, coalesce(rate, id) AS v FROM facts LEFT JOIN kinds USING (kind)",
        "SELECT at, (SELECT max(rate) FROM kinds k WHERE k.kind < f.kind) AS v FROM facts f",
    ])
    func onlyChangedEpochsAreRead(subquery: String) async throws {
        #expect(try await ask(subquery) == 4)
        try publish(days: 0..<5)
        #expect(try await ask(subquery) == 1)
        // The first three epochs are one part.
        try publish(days: 1..<5)
        #expect(try await ask(subquery) == 2)
        try publish(days: 1..<4)
        #expect(try await ask(subquery) == 0)
        try instance.publish(dataset: "kinds", "SELECT i::INT AS kind, (i * 5)::INT AS rate FROM range(6) r(i)")
        #expect(try await ask(subquery) == 3)
    }

    @Test(arguments: [
        "SELECT at, ascii(md5(rate::text)) AS v FROM facts RIGHT JOIN kinds ON kinds.kind * 900 = facts.id",
        "SELECT at, rank() OVER (ORDER BY id DESC) AS v FROM facts",
        "SELECT max(at) AS at, sum(id) AS v FROM facts GROUP BY kind, id % 100",
        "SELECT a.at, b.kind AS v FROM facts a LEFT JOIN facts b ON b.id = a.id + 1000",
    ])
    func rowsThatDependOnSeveralEpochsAreAllRebuilt(subquery: String) async throws {
        _ = try await ask(subquery)
        try publish(days: 0..<5)
        #expect(try await ask(subquery) ?? 0 >= 5)
    }
}
