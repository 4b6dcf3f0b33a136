import Base
import Columnar
import DuckDBKit
import Platform
import Testing

@testable import ColumnStore

/// Packed columns give back the very bits that went in: through a file and the scan, and row by row.
@Suite struct PackingTests {
    /// `$` stands for 64 random bits. Those without a packing are just outside of what one can hold.
    static let shapes: [(packing: Packing?, expression: String)] = [
        (.values, "md5(($ % 40)::VARCHAR)::UUID"), (.values, "md5(($ % 400)::VARCHAR)::UUID"),
        (.values, "[-9223372036854775808, 9223372036854775807, 0, -1][1 + ($ % 4)::INT]::BIGINT"),
        (.values, "['nan', '-0.0', '0.0', 'inf', '-inf', '5e-324', '0.1'][1 + ($ % 7)::INT]::DOUBLE"),
        (.values, "['nan', '-0.0', '0.0', 'inf', '0.1'][1 + ($ % 5)::INT]::REAL"),
        (.values, "to_days(($ % 9)::INT) + to_seconds(($ % 7)::INT)"),
        (.blocks, "(-2147483648 + i * 70 + ($ % 3)::INT * 70)::INT"), (.blocks, "(4294967295 - i * 101)::UINTEGER"),
        (.blocks, "(9223372036854775807 - i * 1000003 - ($ % 999)::INT * 1000003)::BIGINT"),
        (.blocks, "(-9223372036854775807 + i * 4000000 + ($ % 99999)::INT)::BIGINT"),
        (.blocks, "18446744073709551615::UBIGINT - i::UBIGINT"),
        (.blocks, "TIMESTAMP '1969-12-31 23:00' + to_seconds(i * 7 + ($ % 60)::INT)"),
        (.decimals, "(($ % 2000000)::BIGINT - 1000000) / 100"), (.decimals, "(i * 3 - 77) / 1000000"),
        (nil, "CASE WHEN i % 500 < 9 THEN '-0.0'::DOUBLE ELSE ($ % 2000000) / 100 END"), (nil, "$ / 7e9"),
        (.hex, "md5($::VARCHAR)"), (.hex, "md5($::VARCHAR)::UUID::VARCHAR"), (.hex, "sha1($::VARCHAR)"),
        (.symbols, "'{\"status\": \"delayed\", \"weight\": ' || $ % 30000 || ', \"city\": \"Zürich 漢字\"}'"),
        (.symbols, "CASE WHEN $ % 9 = 0 THEN '' ELSE repeat('so it goes, ', ($ % 40)::INT) || i END"),
        (.symbols, "'the same beginning of each ' || i || chr(1 + ($ % 50000)::INT) || chr(0)"),
        (.symbols, "(repeat('\\xFF\\x00\\xFE', 12) || $ % 99999)::BLOB"),
    ]

    static func query(rows: Int, seed: Int, nulls: Bool) -> String {
        let list = shapes.enumerated().map { index, shape in
            let value = shape.expression.split(separator: "$", omittingEmptySubsequences: false)
                .joined(separator: "hash(i * 64 + \(index), \(seed))")
            return
                "CASE WHEN \(nulls) AND hash(i * 64 + \(index) + \(seed)) % 7 = 0 THEN NULL ELSE \(value) END AS c\(index)"
        }
        return "SELECT \(list.joined(separator: ", ")), i FROM range(\(rows)) AS r(i)"
    }

    /// As text, in which -0 is not 0.
    private static let texts = "SELECT COLUMNS(*)::VARCHAR FROM"

    @Test(arguments: [1, 64, 2_049, 9_000], [false, true])
    func roundTrip(rows: Int, nulls: Bool) throws {
        let bench = try Bench(threads: 1)
        let query = Self.query(rows: rows, seed: freshSeed(), nulls: nulls)
        try bench.connection.execute("CREATE TABLE memory.main.src AS \(query)")
        let segment = try bench.publish("FROM memory.main.src", options: .init(packs: true))[0]
        for filter in ["", "WHERE i % 3 = 1", "WHERE i > 2040"] {
            let (wanted, stored) = ("\(Self.texts) memory.main.src \(filter)", "\(Self.texts) lbx.public.t \(filter)")
            #expect(try bench.difference(wanted, stored) == 0)
        }
        guard rows == 9_000 else { return }
        #expect(segment.placed[0].node.columns.dropLast().map(\.root.packing) == Self.shapes.map(\.packing))
        let plain = try SegmentFile.map(try bench.write("FROM memory.main.src", name: "plain")[0].path)
        #expect(plain.bytesSavedByPacking == 0)
        #expect(abs(segment.bytes + segment.bytesSavedByPacking - plain.bytes) <= 8_192)
    }

    @Test func everyTypeRoundTrips() throws {
        let bench = try Bench()
        let query = EveryType.query(rows: 5_000, seed: freshSeed())
        let segment = try bench.publish(query, options: .init(packs: true))[0]
        #expect(segment.bytesSavedByPacking > 0)
        #expect(try bench.difference(query, "SELECT * FROM lbx.public.t") == 0)
    }

    @Test func filtersSelectWhatDuckDBSelects() throws {
        let bench = try Bench(threads: 1)
        let query = Self.query(rows: 5_000, seed: freshSeed(), nulls: true)
        try bench.connection.execute("CREATE TABLE memory.main.src AS \(query)")
        try bench.publish("FROM memory.main.src", options: .init(packs: true))
        for column in Self.shapes.indices.map({ "c\($0)" }) {
            try bench.connection.execute(
                "SET VARIABLE v = (SELECT first(\(column)) FROM memory.main.src WHERE i > 2500 AND \(column) NOT NULL)")
            let tests = ["=", "<>", "<", ">="].map { "WHERE \(column) \($0) getvariable('v')" }
            for rest in tests + ["WHERE \(column) IS NULL", "ORDER BY \(column) DESC, i LIMIT 5"] {
                let (wanted, stored) = (
                    "(SELECT i FROM memory.main.src \(rest))", "(SELECT i FROM lbx.public.t \(rest))"
                )
                #expect(try bench.difference(wanted, stored) == 0, "\(rest)")
            }
        }
    }

    @Test func widenedColumnsAreUnpacked() throws {
        let bench = try Bench(threads: 1)
        let query = "SELECT (i * 70 - 99999)::INT AS n, (i % 7 / 3)::REAL AS r FROM range(5000) AS r(i)"
        let segment = try SegmentFile.map(try bench.write(query, options: .init(packs: true))[0].path)
        #expect(segment.placed[0].node.columns.map(\.root.packing) == [.blocks, .values])
        let wanted = [RelationColumn("n", .bigInt), RelationColumn("r", .double)]
        try bench.publish(try segment.rowGroups(as: wanted), wanted)
        #expect(try bench.difference("SELECT n::BIGINT, r::DOUBLE FROM (\(query))", "SELECT * FROM lbx.public.t") == 0)
    }

    /// The builder packs only where it pays, so the smallest columns are given to the encoders themselves.
    @Test(arguments: [1, 2, 3, 33, 1_000])
    func integersByPosition(rows: Int) throws {
        var generator = SeededGenerator(seed: UInt64(freshSeed()))
        for _ in 0..<50 {
            let factor = try #require(
                [1, 2, 1_000, 86_400_000_000, 1 << 31].randomElement(using: &generator) as Int64?)
            let span = try #require([0, 255, 256, 65_535, 65_536].randomElement(using: &generator) as Int64?)
            let least = try #require([.min, -1, .max - span * factor].randomElement(using: &generator) as Int64?)
            let values = (0..<rows).map { _ in least + Int64.random(in: 0...span, using: &generator) * factor }
            let all = unsafe values.withUnsafeBufferPointer { memory in
                let dictionary = ValueDictionaryPlan(rows: rows, valueWidth: 8, distinct: rows)
                return unsafe [
                    BlockPlan(memory.baseAddress!, rows: rows)?.pack(valueWidth: 8),
                    dictionary?.pack(memory.baseAddress!),
                ]
            }
            for found in all {
                let packed = try #require(found)
                let column = unsafe PackedColumn(packed.memory.base)
                #expect((0..<rows).map { Int64(truncatingIfNeeded: column.bits($0, width: 8)) } == values)
                extendLifetime(packed)
            }
        }
    }

    @Test(arguments: [1, 2, 3, 300])
    func textsByPosition(rows: Int) throws {
        var generator = SeededGenerator(seed: UInt64(freshSeed()))
        for longest in [1, 9, 300, rows < 4 ? 262_144 : 2_000] {
            let texts: [[UInt8]] = (0..<rows).map { row in
                let length = row == 0 ? longest : max(0, Int.random(in: -longest...longest, using: &generator))
                return (0..<length).map { UInt8(truncatingIfNeeded: $0 % 11 == 3 ? generator.next() : UInt64($0 % 5)) }
            }
            let heap = texts.flatMap { $0 } + [UInt8](repeating: 0, count: 16)
            let offsets = texts.reduce(into: [UInt32(0)]) { $0.append($0[$0.count - 1] + UInt32($1.count)) }
            let found = unsafe offsets.withUnsafeBufferPointer { ends in
                unsafe heap.withUnsafeBufferPointer { bytes in
                    unsafe StagedTexts(
                        offsets: ends.baseAddress!, heap: bytes.baseAddress!, rows: rows, nulls: 0, longest: longest
                    ).packSymbols(bytesMax: 2 * bytes.count)
                }
            }
            let packed = try #require(found)
            let column = unsafe PackedColumn(packed.memory.base)
            let read = (0..<rows).map { row in unsafe column.withText(row) { unsafe [UInt8]($0) } }
            #expect(read == texts)
            extendLifetime(packed)
        }
    }

    /// Half of the changes go to headers, on which all offsets depend.
    @Test func forgedContentIsRefusedOrSafe() throws {
        let specimen = try DamageTests.Specimen(query: Self.query(rows: 700, seed: 7, nulls: true), packs: true)
        let (group, columns) = (specimen.segment.placed[0], specimen.segment.columns)
        #expect(Set(group.node.columns.compactMap(\.root.packing)) == Set(Packing.allCases))
        var generator = SeededGenerator(seed: UInt64(freshSeed()))
        var accepted = 0
        for round in 0..<300 {
            let index = round % Self.shapes.count
            let data = try #require(group.node.columns[index].root.data)
            var bytes = specimen.bytes
            let end = Bool.random(using: &generator) ? 24 : data.length
            let position = group.offset + data.offset + Int.random(in: 0..<end, using: &generator)
            bytes[position] = [0, 1, 4, 16, 255, UInt8.random(in: 0...255, using: &generator)][round % 6]
            guard let groups = try specimen.accepted(ForgeryTests.signed(bytes, content: true)) else { continue }
            accepted += 1
            try specimen.bench.publish(groups, columns)
            _ = try specimen.bench.connection.rows("SELECT min(hash(c\(index))) FROM lbx.public.t")
        }
        #expect(accepted > 0 && accepted < 300)
    }
}
