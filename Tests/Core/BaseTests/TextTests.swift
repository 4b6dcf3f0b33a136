import Base
import Columnar
import Testing

@Suite struct TextTests {
    /// What joins the mark behind it or in front of it into one Character.
    @Test(arguments: [("", ""), ("", "\u{301}"), ("\u{600}", ""), ("", "\u{200D}"), ("", "\u{FE0F}")])
    func marksAreEscapedWhateverStandsBesideThem(before: String, behind: String) {
        func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
        #expect(bytes(sqlString("a\(before)'\(behind)b")) == bytes("'a\(before)''\(behind)b'"))
        #expect(bytes(sqlIdentifier("a\(before)\"\(behind)b")) == bytes("\"a\(before)\"\"\(behind)b\""))
        #expect(bytes("\(before)\\\(behind)'\(behind)".enclosedWithBackslashes(in: "'")) == bytes("'\(before)\\\\\(behind)\\'\(behind)'"))
        #expect("no '\(behind)a' to b\(before)' to c".enclosed(by: "'", andLast: "' to ")?.inside == "\(behind)a' to b\(before)")
        #expect("a\(before)/\(behind)b//c".parts(between: "/") == ["a" + before, behind + "b", "c"])
    }

    @Test func namesGetQuotesWhereTheyNeedThem() {
        #expect(["a_1", "", "1a", "A", "a b", "é"].map(sqlIdentifierIfNeeded) == ["a_1", "\"\"", "\"1a\"", "\"A\"", "\"a b\"", "\"é\""])
    }

    @Test func yearsBeforeTheFirstAreWrittenThreeWays() {
        let days = Int64(CivilDate(year: -43, month: 3, day: 15).daysSinceEpoch)
        let micros = days * 86_400_000_000 + 45_000_250_000
        #expect(MomentText.timestamp(micros, zone: "+00", .postgres) == "0044-03-15 12:30:00.25+00 BC")
        #expect(MomentText.timestamp(micros, .duckDB) == "0044-03-15 (BC) 12:30:00.25")
        #expect(MomentText.date(days, .signed) == "-0043-03-15")
    }

    static let shown: [(Value, String)] = [
        (.date(.max), "infinity"), (.date(-.max), "-infinity"), (.timestampTZ(.max), "infinity"), (.timestamp(.min), "-infinity"),
        (.timestamp(-1), "1969-12-31 23:59:59.999999"), (.time(86_400_000_000), "24:00:00"), (.timeTZ(3_600_000_000, offset: -12_600), "01:00:00-03:30"),
        (.interval(months: 14, days: 1, micros: -1_500_000), "1 year 2 mons 1 day -00:00:01.5"), (.interval(months: 0, days: 0, micros: 0), "00:00:00"),
        (.uuid(0x0123_4567_89ab_cdef_0000_0000_0000_00ff), "01234567-89ab-cdef-0000-0000000000ff"), (.blob([0, 255]), "\\x00ff"), (.double(2), "2"),
        (.decimal(-5, width: 4, scale: 2), "-0.05"), (.list([.null, true]), "{null,t}"),
    ]

    @Test(arguments: shown.indices) func valuesAreShownAsByPostgreSQL(_ index: Int) { #expect(Self.shown[index].0.shownText == Self.shown[index].1) }
}
