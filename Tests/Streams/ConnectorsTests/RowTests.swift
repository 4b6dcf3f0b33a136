internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import Testing

@testable internal import Connectors

/// Texts and values into columns of every type, and back out of the batch.
@Suite struct RowTests {
    static let fits: [(DataType, String, Value)] = [
        (.boolean, "true", true), (.tinyInt, "-128", -128), (.smallInt, "32767", 32767), (.integer, "-5", -5), (.bigInt, "9223372036854775807", .integer(.max)),
        (.bigInt, "-9223372036854775808", .integer(.min)), (.bigInt, "1e3", 1000), (.unsignedTinyInt, "255", .unsigned(255)),
        (.unsignedBigInt, "18446744073709551615", .unsigned(.max)), (.hugeInt, "170141183460469231731687303715884105", .hugeInt(170_141_183_460_469_231_731_687_303_715_884_105)),
        (.real, "1.5", .real(1.5)), (.double, "-2.25e2", .double(-225)), (.decimal(width: 4, scale: 2), "1.005", .decimal(101, width: 4, scale: 2)),
        (.decimal(width: 18, scale: 3), "-12", .decimal(-12000, width: 18, scale: 3)), (.decimal(width: 38, scale: 0), "12.5", .decimal(13, width: 38, scale: 0)),
        (.varchar, "", ""), (.varchar, "twelve bytes", "twelve bytes"), (.varchar, "thirteen byte", "thirteen byte"), (.varchar, "ünïcode…", "ünïcode…"),
        (.date, "1969-12-31", .date(-1)), (.time, "12:30:15.25", .time(45_015_250_000)), (.timestamp, "1970-01-01T00:00:01.5Z", .timestamp(1_500_000)),
        (.timestamp, "1970-01-02", .timestamp(86_400_000_000)), (.timestampTZ, "1970-01-01 02:00:00+02", .timestampTZ(0)),
        (.timestampTZ, "1970-01-01 00:00:00.1234567-01:30", .timestampTZ(5_400_123_456)),
        (.date, "-infinity", .date(-.max)), (.timestamp, "infinity", .timestamp(.max)), (.date, "-0001-12-31", .date(-719_529)),
        (.date, "0002-12-31 BC", .date(-719_529)),
        (.time, "24:00", .time(86_400_000_000)), (.timestamp, "294247-01-10 04:00:54.775806", .timestamp(.max - 1)), (.double, "-Infinity", .double(-.infinity)),
        (.json, " [1.50, {\"a\": \"\\u00e9\"}, -0e+1]", " [1.50, {\"a\": \"\\u00e9\"}, -0e+1]"), (.uuid, "00000000-0000-0000-0000-00000000001f", .uuid(31)),
        (.blob, "\\x000102030405060708090a0b0c", .blob(Array(0...12))), (.interval, "1 mon -2 days", .interval(months: 1, days: -2, micros: 0)),
    ]

    @Test(arguments: fits.indices) func textsAreRead(_ index: Int) throws {
        let (type, text, value) = Self.fits[index]
        let builder = try BatchBuilder([.bigInt, type], capacity: 3)
        for _ in 0..<2 {
            builder.beginRow()
            try builder.set(1, text)
            builder.endRow()
        }
        builder.beginRow()
        builder.endRow()
        #expect(builder.isFull)
        let batch = try #require(builder.take())
        #expect(batch.rowCount == 3 && batch.columns[1].type == type)
        #expect(batch.columns[1].value(at: 0) == value)
        #expect(batch.columns[1].value(at: 1) == value)
        #expect(batch.columns[1].value(at: 2) == .null)
        #expect(batch.columns[0].value(at: 0) == .null)
        #expect(builder.take() == nil)
    }

    static let misfits: [(DataType, String, Misfit)] = [
        (.boolean, "maybe", .type), (.tinyInt, "128", .range), (.unsignedInteger, "-1", .range), (.bigInt, "9223372036854775808", .range),
        (.bigInt, "1.5", .range), (.bigInt, "", .type), (.bigInt, "-", .type), (.bigInt, "12x", .type), (.double, "1,5", .type),
        (.decimal(width: 4, scale: 2), "100", .range), (.decimal(width: 4, scale: 2), "1e", .type), (.date, "2026-02-29", .type),
        (.date, "2026-13-01", .type), (.time, "24:00:01", .type), (.timestamp, "2026-01-01 10", .type), (.timestamp, "1767225600", .type),
        (.timestamp, "2026-01-01 10:00:00 CET", .type), (.timestamp, "999999-01-01", .range), (.timestamp, "294247-01-10 04:00:54-01", .range),
        (.timestamp, "-999999-01-01", .range), (.date, "9999999-01-01", .range), (.date, "0000-01-01 BC", .type), (.double, "1e400", .range), (.real, "1e39", .range),
        (.json, "", .type), (.json, "a", .type), (.json, "007", .type), (.json, "[1.]", .type), (.json, "\"\\u12\"", .type), (.json, "{} {}", .type), (.uuid, "1", .type),
    ]

    @Test(arguments: misfits.indices) func othersAreRefused(_ index: Int) throws {
        let (type, text, misfit) = Self.misfits[index]
        let builder = try BatchBuilder([type])
        builder.beginRow()
        #expect(throws: misfit) { try builder.set(0, text) }
    }

    @Test func aDateIsItsMidnight() throws {
        let builder = try BatchBuilder([.timestamp, .timestamp])
        builder.beginRow()
        #expect(throws: Misfit.range) { try builder.set(0, Value.date(.max - 1)) }
        try builder.set(0, Value.date(1))
        try builder.set(1, Value.date(-.max))
        builder.endRow()
        #expect(builder.take()?.row(0) == [.timestamp(86_400_000_000), .timestamp(-.max)])
    }

    @Test func aRowGivenUpLeavesNothing() throws {
        let builder = try BatchBuilder([.varchar, .integer])
        builder.beginRow()
        try builder.set(0, "a text that is too long to lie in its entry")
        builder.beginRow()
        try builder.set(1, 7 as Int64)
        builder.endRow()
        let batch = try #require(builder.take())
        #expect(batch.rowCount == 1)
        #expect(!batch.columns[0].isValid(0))
        #expect(batch.columns[1].load(0, as: Int32.self) == 7)
    }

    @Test func batchesLiveOnTheirOwn() throws {
        let builder = try BatchBuilder([.varchar], capacity: 4)
        var batches: [Batch] = []
        for round in 0..<50 {
            builder.beginRow()
            try builder.set(0, "round \(round) of many, with a long text")
            builder.endRow()
            batches.append(try #require(builder.take()))
        }
        for (round, batch) in batches.enumerated() { #expect(batch.columns[0].text(at: 0) == "round \(round) of many, with a long text") }
    }

    @Test func typesWithoutAVectorAreRefused() {
        #expect(throws: LeibrixError.self) { try BatchBuilder([.list(.bigInt)]) }
    }
}
