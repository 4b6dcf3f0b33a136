import Columnar
import Testing

@testable import DatasetEngine

/// What a source says of a column, beside what was loaded of it.
@Suite struct SourceRangeTests {
    private func range(_ low: String, _ high: String, _ type: DataType, nulls: Int64? = 1, isExact: Bool = true) -> SourceRange {
        SourceRange([.init(rows: 10, nulls: nulls, min: ColumnBound(low, type), max: ColumnBound(high, type), isExact: isExact)])
    }

    private func loaded(_ low: ColumnBound?, _ high: ColumnBound?, nulls: UInt64 = 1) -> ColumnStatistics {
        ColumnStatistics(nullCount: nulls, min: low, max: high)
    }

    @Test func allRowsMustBeEqual() {
        let source = range("-5", "7", .bigInt)
        #expect(source.disagreement(loaded(.integer(-5), .integer(7)), rows: 10, isAll: true) == nil)
        #expect(source.disagreement(loaded(.integer(-4), .integer(7)), rows: 10, isAll: true)?.contains("smallest") == true)
        #expect(source.disagreement(loaded(.integer(-5), .integer(6)), rows: 10, isAll: true)?.contains("largest") == true)
        #expect(source.disagreement(loaded(.integer(-5), .integer(7), nulls: 2), rows: 10, isAll: true)?.contains("NULLs") == true)
        #expect(source.disagreement(loaded(nil, nil, nulls: 10), rows: 10, isAll: true) != nil)
    }

    @Test func someRowsMustBeWithin() {
        let source = range("-5", "7", .bigInt)
        #expect(source.disagreement(loaded(.integer(0), .integer(0), nulls: 0), rows: 2, isAll: false) == nil)
        #expect(source.disagreement(loaded(.integer(-6), .integer(0)), rows: 2, isAll: false) != nil)
        #expect(source.disagreement(loaded(.integer(0), .integer(8)), rows: 2, isAll: false) != nil)
        #expect(source.disagreement(loaded(.integer(0), .integer(0), nulls: 2), rows: 4, isAll: false) != nil)
    }

    @Test func statedBoundsEncloseWithinTheirRounding() {
        func accepts(_ value: Int128, upTo high: Int128, _ type: DataType) -> Bool {
            let part = SourceRange.Part(
                rows: 2, nulls: 1, min: .integer(0), max: .integer(high), rounding: .init(of: type))
            return SourceRange([part]).disagreement(loaded(.integer(value), .integer(value)), rows: 2, isAll: true)
                == nil
        }
        #expect(accepts(5, upTo: 1_000, .bigInt) && !accepts(1_001, upTo: 1_000, .bigInt))
        #expect(accepts(1_999, upTo: 1_000, .timestamp) && !accepts(2_000, upTo: 1_000, .timestamp))
        let wide: DataType = .decimal(width: 38, scale: 0)
        #expect(accepts(1 << 60 + 100, upTo: 1 << 60, wide) && !accepts(1 << 60 + 10_000, upTo: 1 << 60, wide))
        #expect(!accepts(1_001, upTo: 1_000, wide))
    }

    /// Segments keep 16 bytes of a text, rounded up for the largest; sources cut theirs too.
    @Test func textsAreComparedByTheirBeginnings() {
        let source = range("aaaaaaaaaaaaaaaabbb", "zzzzzzzzzzzzzzzz and more", .varchar)
        let right = loaded(.string(Array("aaaaaaaaaaaaaaaa".utf8)), .string(Array("zzzzzzzzzzzzzzz{".utf8)))
        #expect(source.disagreement(right, rows: 10, isAll: true) == nil)
        #expect(source.disagreement(loaded(.string(Array("a".utf8)), .string(Array("z".utf8))), rows: 10, isAll: true) != nil)
        let cut = range("aaaaaaaaaaaaaaaa", "zzzzzzzzzzzzzzz{", .varchar, isExact: false)
        #expect(cut.disagreement(right, rows: 10, isAll: true) == nil)
        #expect(cut.disagreement(loaded(.string(Array("A".utf8)), .string(Array("z".utf8))), rows: 10, isAll: false) != nil)
    }

    @Test func valuesAreReadAsMetadataSpellsThem() {
        #expect(ColumnBound("12.5", .decimal(width: 9, scale: 2)) == .integer(1250))
        #expect(ColumnBound("-0.05", .decimal(width: 9, scale: 2)) == .integer(-5))
        #expect(ColumnBound("1.505", .decimal(width: 9, scale: 2)) == nil)
        #expect(ColumnBound("1970-01-02", .date) == .integer(1))
        #expect(ColumnBound("1970-01-01 00:00:00.000001+00", .timestampTZ) == .integer(1))
        #expect(ColumnBound("1970-01-01T00:00:00-08:00", .timestampTZ) == .integer(28_800_000_000))
        #expect(ColumnBound("nan", .double) == nil)
        #expect(ColumnBound("true", .boolean) == .integer(1))
    }
}
