import Base
import Columnar
import DuckDBKit
import Platform
import Reactor
import Session
import Testing
import Waiting

@testable import PostgresDoor
@testable import ValueFormats

/// COPY FROM's data, cut anywhere, as the rows that a statement gets.
@Suite struct CopyTests {
    private static let columns = [
        ResultColumn("i", .integer), ResultColumn("b", .bigInt), ResultColumn("t", .varchar), ResultColumn("d", .decimal(width: 8, scale: 2)),
        ResultColumn("f", .boolean), ResultColumn("s", .smallInt),
    ]
    private static let texts = ["", "a", "twelve bytes", "thirteen bytes", "tab\there", "back\\slash", "größer, \"quoted\"", "line\nend", "\\N", "a longer text that lies in the heap"]

    private static func row(_ random: inout SeededGenerator) -> [Value] {
        let row: [Value] = [
            .integer(Int64(Int32(truncatingIfNeeded: random.next()))), .integer(Int64(truncatingIfNeeded: random.next()) >> 3), .string(texts[Int(random.next() % 10)]),
            .decimal(Int128(random.next() % 99_999_999), width: 8, scale: 2), .boolean(random.next() % 2 == 0), .integer(Int64(random.next() % 100) - 50),
        ]
        return row.map { random.next() % 9 == 0 ? .null : $0 }
    }

    private static func field(_ value: Value, isCSV: Bool) -> String {
        switch value {
        case .null: return isCSV ? "" : "\\N"
        case .string(let text):
            if isCSV { return "\"" + text.split(separator: "\"", omittingEmptySubsequences: false).joined(separator: "\"\"") + "\"" }
            return text.map { $0 == "\\" ? "\\\\" : $0 == "\t" ? "\\t" : $0 == "\n" ? "\\n" : String($0) }.joined()
        case .decimal(let digits, _, _): return "\(digits / 100).\(digits % 100 / 10)\(digits % 10)"
        case .boolean(let flag): return flag ? "t" : "f"
        case .integer(let number): return "\(number)"
        default: return ""
        }
    }

    private static func rows(_ pieces: [CopyRows]) -> [[Value]] {
        pieces.flatMap { piece -> [[Value]] in
            switch piece {
            case .batch(let batch): (0..<batch.rowCount).map { batch.row($0) }
            case .values(let rows): rows
            }
        }
    }

    @Test(arguments: UInt64(1)...sized(4, soak: 100))
    func rowsAreThoseThatWereSentHoweverTheyAreCut(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let isCSV = seed % 2 == 0
        let format = isCSV ? CopyFormat(kind: .csv, delimiter: 0x2C, null: "") : CopyFormat(kind: .text, delimiter: 9, null: "\\N")
        let sent = (0..<5_000).map { _ in Self.row(&random) }
        let bytes = sent.flatMap { row in Array((row.map { Self.field($0, isCSV: isCSV) }.joined(separator: isCSV ? "," : "\t") + "\n").utf8) }
        var reader = CopyReader(format, columns: Self.columns, context: FormatContext())
        let input = ByteBuffer()
        var pieces: [CopyRows] = []
        var start = 0
        while start < bytes.count {
            let end = min(start + Int(random.next() % 3_000), bytes.count)
            input.append(UInt8(ascii: "d"))
            input.append(integer: UInt32(end - start + 4))
            input.append(bytes: Array(bytes[start..<end]))
            start = end
            guard random.next() % 4 == 0 else { continue }
            reader.gather(input)
            #expect(input.isEmpty)
            try reader.read()
            pieces += reader.take(all: false)
        }
        reader.gather(input)
        try reader.finish()
        pieces += reader.take(all: true)
        #expect(Self.rows(pieces) == sent, "seed \(seed)")
        // As columns, and in pieces of useful size.
        #expect(pieces.count <= 4)
        #expect(pieces.allSatisfy { if case .batch = $0 { true } else { false } })
    }

    @Test func whatAColumnHasToRoundGoesAsValues() throws {
        var reader = CopyReader(CopyFormat(kind: .text, delimiter: 9, null: "\\N"), columns: [ResultColumn("d", .decimal(width: 4, scale: 1))], context: FormatContext())
        reader.gather(Array("1.5\n2\n2.25\n3.5\n\\.\nbehind the end\n".utf8))
        try reader.finish()
        let pieces = reader.take(all: true)
        #expect(pieces.count == 2)
        #expect(Self.rows(pieces).map { row in row.map { Self.hundredths($0) } } == [[150], [200], [225], [350]])
    }

    /// Hundredths of a decimal of any scale.
    private static func hundredths(_ value: Value) -> Int128? {
        guard case .decimal(let digits, _, let scale) = value else { return nil }
        return digits * (scale == 0 ? 100 : scale == 1 ? 10 : 1)
    }
}
