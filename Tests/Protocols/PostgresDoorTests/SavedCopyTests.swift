import Base
import Columnar
import DuckDBKit
@testable import PostgresDoor
import Session
import Testing
@testable import ValueFormats

/// COPY of files as people save them: the rows of the clean file, or an error that names the line.
@Suite struct SavedCopyTests {
    private static let columns = [ResultColumn("id", .integer), ResultColumn("first", .varchar), ResultColumn("last", .varchar)]
    private static let clean = "id,first,last\n1,Zoë,Łuk\n2,\"a, b\",c\n"
    private static let rows: [[Value]] = [[.integer(1), .string("Zoë"), .string("Łuk")], [.integer(2), .string("a, b"), .string("c")]]

    private func read(_ bytes: [UInt8], encoding: String? = nil, header: Bool = true, pieces: Int = 3, columns: [ResultColumn] = Self.columns) throws -> [[Value]] {
        var format = CopyFormat(kind: .csv, delimiter: 0x2C, null: "", header: header)
        format.encoding = encoding
        format.relation = "t"
        var reader = CopyReader(format, columns: columns, context: FormatContext())
        for start in stride(from: 0, to: bytes.count, by: pieces) {
            reader.gather(Array(bytes[start..<min(start + pieces, bytes.count)]))
            try reader.read()
        }
        try reader.finish()
        return reader.take(all: true).flatMap { piece -> [[Value]] in
            switch piece {
            case .batch(let batch): (0..<batch.rowCount).map { batch.row($0) }
            case .values(let rows): rows
            }
        }
    }

    private static let forms: [(String, [UInt8])] = [
        ("clean", Array(clean.utf8)), ("a mark", [0xEF, 0xBB, 0xBF] + Array(clean.utf8)),
        ("UTF-16", [0xFF, 0xFE] + clean.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }),
        ("Windows' lines", Array(clean.replacing("\n", with: "\r\n").utf8)), ("old Macs' lines", Array(clean.replacing("\n", with: "\r").utf8)),
        ("semicolons", Array("id;first;last\n1;Zoë;Łuk\n2;a, b;c\n".utf8)), ("tabs", Array("id\tfirst\tlast\n1\tZoë\tŁuk\n2\ta, b\tc".utf8)),
        ("blanks behind commas", Array("id, first, last\n1, Zoë, Łuk\n2, \"a, b\", c\n".utf8)),
        ("another order", Array("last,id,first\nŁuk,1,Zoë\nc,2,\"a, b\"\n".utf8)),
        ("an empty column", Array("id,first,last,\n1,Zoë,Łuk,\n2,\"a, b\",c,\n".utf8)),
        ("a title", Array(("People,,\n,,\n\n" + clean).utf8)), ("empty lines", Array("ID,First,Last\n\n1,Zoë,Łuk\n\n2,\"a, b\",c\n\n".utf8)),
        ("a long title and semicolons", Array("People;;\nExported today\n;;\nid;first;last\n1;Zoë;Łuk\n;;\n2;a, b;c\n".utf8)),
        // PostgreSQL passes over names that are other words.
        ("other names", Array("Number,Given name,Family name\n1,Zoë,Łuk\n2,\"a, b\",c\n".utf8)),
    ]

    @Test(arguments: forms.map(\.0)) func everyFormGivesTheSameRows(_ name: String) throws {
        let bytes = try #require(Self.forms.first { $0.0 == name }).1
        for pieces in [1, 3, 1_000] { #expect(try read(bytes, pieces: pieces) == Self.rows, "in pieces of \(pieces)") }
    }

    @Test func aCodePageIsNamed() throws {
        let bytes = Array("1,Zo".utf8) + [0xEB] + Array(",b\n".utf8)
        #expect(try read(bytes, encoding: "WIN1252", header: false) == [[.integer(1), .string("Zoë"), .string("b")]])
        let error = #expect(throws: LeibrixError.self) { _ = try read(bytes, header: false) }
        #expect(error?.sqlState == "22021" && error?.hint?.contains("ENCODING") == true)
    }

    @Test(arguments: [
        ("first,id,lst\na,1,b\n", true, "\"lst\""), ("1;a;b\n", false, "missing data"), ("id,first\n1,a\n", true, "\"last\""),
    ])
    func whatDoesNotFitIsNamed(_ text: String, _ header: Bool, _ word: String) {
        let error = #expect(throws: LeibrixError.self) { _ = try read(Array(text.utf8), header: header) }
        #expect(error?.message.contains(word) == true, "\(String(describing: error))")
    }

    @Test func sparseRowsAreNoTitle() throws {
        #expect(try read(Array("a,b,c\n1,,\n,,\n".utf8)) == [[.integer(1), .null, .null], [.null, .null, .null]])
    }

    @Test func decimalCommasComeWithSemicolons() throws {
        let columns = [ResultColumn("x", .double), ResultColumn("n", .integer)]
        #expect(try read(Array("x;n\n1.234,5;1.200\n".utf8), columns: columns) == [[.double(1_234.5), .integer(1_200)]])
        let error = #expect(throws: LeibrixError.self) { _ = try read(Array("x;n\n1,234;1\n".utf8), columns: columns) }
        #expect(error?.message.contains("decimal comma") == true)
    }
}
