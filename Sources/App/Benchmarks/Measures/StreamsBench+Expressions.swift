// Compiled expressions against the interpreter, from the push to the listener. The same few batches are pushed
// repeatedly, so that they are in the cache as rows that have just been decoded are.
internal import Base
internal import Columnar
internal import Leibrix
internal import Platform
internal import StreamHost

extension StreamsBench {
    private static let formulas: [(name: String, sql: String)] = [
        (
            "integer",
            "(a * 3 + b * 5 - 7) * (a - b + 11) + (a * a - b * b) * 13 + (a + 17) * (b - 19) - abs(a - b) * 23"
        ),
        ("integer division and CASE", "CASE WHEN a > b THEN (a * 100 + b) / 7 ELSE (b * 100 - a) % 13 END + a * b / 3"),
        (
            "double",
            "(x * 1.5 + y * 2.5 - 7) * (x - y + 11) + (x * x - y * y) * 0.5 + (x + 17) * (y - 19) - abs(x - y) * 3"
        ),
    ]

    static func expressions(_ context: BenchContext) throws -> [BenchFigure] {
        context.progress("expressions")
        let fields: [DataType.Field] = [
            .init("a", .bigInt), .init("b", .bigInt), .init("x", .double), .init("y", .double),
        ]
        var random: SeededGenerator = SeededGenerator(seed: 1)
        func number() -> Int64 { Int64(random.next() % 10_000) }
        func real() -> Value { .double(Double(number()) / 7) }
        let batches: [Batch] = (0..<8).map { _ in
            Batch.rows((0..<1_024).map { _ in [.integer(number()), .integer(number()), real(), real()] }, fields)
        }
        let pushes: Int = max(16, Int(20_000 * context.scale))
        return try formulas.map { formula in
            var (ours, theirs): (Double, Double) = (0, 0)
            for _ in 0..<max(context.rounds, 1) {
                let compiled = try evaluate(formula.sql, batches, pushes: pushes, usesJIT: true)
                let interpreted = try evaluate(formula.sql, batches, pushes: pushes, usesJIT: false)
                guard compiled.checksum == interpreted.checksum else {
                    throw LeibrixError(.internal, "compiled and interpreted results differ for \(formula.sql)")
                }
                (ours, theirs) = (max(ours, compiled.rate), max(theirs, interpreted.rate))
            }
            return BenchFigure(
                "compiled projection, \(formula.name)", unit: "rows/s", ours: ours, peer: theirs,
                peerName: "interpreted", atLeast: 2)
        }
    }

    private static func evaluate(
        _ formula: String, _ batches: [Batch], pushes: Int, usesJIT: Bool
    ) throws -> (rate: Double, checksum: Int64) {
        let db: Leibrix = try Waiting.run {
            let builder: LeibrixBuilder = Leibrix.builder().streamJIT(usesJIT).checkpoints(every: .seconds(86_400))
            let db: Leibrix = try await builder.logLevel(.error).build()
            try await db.execute("CREATE SOURCE numbers (a BIGINT, b BIGINT, x DOUBLE PRECISION, y DOUBLE PRECISION)")
            try await db.execute("CREATE STREAM out AS SELECT \(formula) AS result FROM numbers")
            return db
        }
        defer { try? Waiting.run { await db.shutdown() } }
        let port: SourcePort = try db.port("numbers")
        let (counted, summed): (SeenRows, SeenRows) = (SeenRows(sumOf: nil), SeenRows(sumOf: 0))
        // Reading a value costs more than computing it, so results are compared in one more pass, which is not timed.
        let rows: Int = pushes * 1_024
        let listener = try db.listen("out") { (counted.rows < rows ? counted : summed).add($0) }
        defer { listener.cancel() }
        let seconds: Double = try Timing.seconds {
            for number in 0..<pushes { try port.push(batches[number % batches.count]) }
        }.seconds
        for batch in batches { try port.push(batch) }
        guard summed.rows == batches.count * 1_024 else { throw LeibrixError(.internal, "\(formula) lost rows") }
        return (Double(rows) / seconds, summed.sum)
    }
}
