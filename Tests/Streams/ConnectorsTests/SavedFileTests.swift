internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import PostgresInput
internal import Testing

@testable internal import Connectors

/// A table as people and their programs save it: each file gives the rows of the clean one, or says what is wrong with it.
@Suite struct SavedFileTests {
    private let columns: [DataType.Field] = [.init("id", .bigInt), .init("name", .varchar), .init("price", .decimal(width: 12, scale: 2)), .init("day", .date)]
    private static let clean = "id,name,price,day\n1,Zoë,1234.75,2024-01-31\n2,\"a, b\",-0.50,2024-02-01\n3,,7.00,\n"
    private static let rows = ["1|Zoë|1234.75|2024-01-31", "2|a, b|-0.50|2024-02-01", "3|NULL|7.00|NULL"]

    private func read(_ bytes: [UInt8], _ style: RecordFormat.CSVStyle = .init(), encoding: String? = nil) throws -> (rows: [String], bad: [String]) {
        let folder = try folder("saved")
        defer { try? Files.removeTree(folder) }
        try Files.replace(folder + "/t.csv", with: bytes)
        var settings = FileSource.Settings(path: folder + "/t.csv", format: .csv(style), isFollowing: false, batchRows: 2, checkPlace: nil)
        settings.encoding = encoding
        settings.isOneFile = true
        let builder = try BatchBuilder(columns.map(\.type), capacity: 2)
        var rows: [String] = []
        var bad: [String] = []
        var progress = FileProgress()
        // A new life for every batch: what the beginning of the file told is found again.
        while true {
            let reader = try RecordFileReader(folder + "/t.csv", from: progress, settings, columns, builder)
            let (found, isAtEnd) = try reader.read(2)
            progress = reader.progress
            bad += found.bad.map(\.reason)
            if let batch = found.batch {
                for row in 0..<batch.rowCount { rows.append(batch.row(row).map { $0.plainText ?? "NULL" }.joined(separator: "|")) }
            }
            if isAtEnd { return (rows, bad) }
        }
    }

    private static let forms: [(String, [UInt8])] = [
        ("clean", Array(clean.utf8)),
        ("a mark", [0xEF, 0xBB, 0xBF] + Array(clean.utf8)),
        ("UTF-16", [0xFF, 0xFE] + clean.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }),
        ("UTF-16, large end first", [0xFE, 0xFF] + clean.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }),
        ("Windows' lines", Array(clean.replacing("\n", with: "\r\n").utf8)),
        ("old Macs' lines", Array(clean.replacing("\n", with: "\r").utf8)),
        ("tabs", Array("id\tname\tprice\tday\n1\tZoë\t1234.75\t2024-01-31\n2\ta, b\t-0.50\t2024-02-01\n3\t\t7.00\t\n".utf8)),
        ("semicolons", Array("id;name;price;day\n1;Zoë;1234.75;2024-01-31\n2;a, b;-0.50;2024-02-01\n3;;7.00;\n".utf8)),
        ("decimal commas", Array("sep=;\nid;name;price;day\n1;Zoë;1.234,75;2024/01/31\n2;a, b;-0,50;1 Feb 2024\n3;;7,00;\n".utf8)),
        ("blanks behind commas", Array("id, name, price, day\n1, Zoë, 1234.75, 2024-01-31\n2, \"a, b\", -0.50, 2024-02-01\n3, , 7.00,\n".utf8)),
        ("a title", Array(("Prices of today\n\nmade by,Ana,,\n" + clean).utf8)),
        ("empty rows", Array("ID,Name ,PRICE,day\n1,Zoë,1234.75,2024-01-31\n\n,,,\n2,\"a, b\",-0.50,2024-02-01\n   \n3,,7.00,\n,,,\n".utf8)),
        ("an empty column", Array("id,name,price,day,\n1,Zoë,1234.75,2024-01-31,\n2,\"a, b\",-0.50,2024-02-01,\n3,,7.00,,\n".utf8)),
        ("another order", Array("day,price,name,id\n2024-01-31,1234.75,Zoë,1\n2024-02-01,-0.50,\"a, b\",2\n,7.00,,3".utf8)),
    ]

    @Test(arguments: forms.map(\.0)) func everyFormGivesTheSameRows(_ name: String) throws {
        let bytes = try #require(Self.forms.first { $0.0 == name }).1
        let (rows, bad) = try read(bytes)
        #expect(rows == Self.rows)
        #expect(bad == [])
    }

    @Test func aCodePageIsNamed() throws {
        let bytes = Self.clean.unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) }
        #expect(try read(bytes, encoding: "windows-1252").rows == Self.rows)
        #expect(try read(bytes, encoding: "WIN1252").rows == Self.rows)
        let (rows, bad) = try read(bytes)
        #expect(rows == Array(Self.rows.dropFirst()))
        #expect(bad.count == 1 && bad[0].contains("not UTF-8"))
        #expect(throws: LeibrixError.self) { _ = try TextEncoding.named("klingon") }
    }

    @Test(arguments: [
        ("id,name,price,day\n1,a,\"1,234\",\n", "decimal"), ("id,name,price,day\n1,a,1,31/01/2024\n", "dates = 'dmy'"),
        ("id,name,price,day\n1,a,12 kg,\n", "price"), ("id,name,price,day\n1,a,1\n", "3 fields"), ("id,name,price,day\n1,a,1,,x\n", "more fields"),
    ])
    func whatMayMeanTwoThingsIsSaid(_ text: String, _ reason: String) throws {
        let (rows, bad) = try read(Array(text.utf8))
        #expect(rows == [])
        #expect(bad.count == 1 && bad[0].contains(reason), "\(bad)")
    }

    @Test func theirAuthorSaysWhich() throws {
        let text = "id;name;price;day\n1;a;1.234;31/01/2024\n"
        var style = RecordFormat.CSVStyle()
        style.decimal = 44
        style.dates = .dayFirst
        #expect(try read(Array(text.utf8), style).rows == ["1|a|1234.00|2024-01-31"])
    }

    @Test func namesThatArePassedOverAreSaid() throws {
        for (name, text) in [("csv", "id,name,price,day,colour\n1,a,1,,red\n"), ("json", #"{"id":1,"name":"a","price":1,"day":null,"colour":"red"}"#)] {
            let folder = try folder("extra")
            defer { try? Files.removeTree(folder) }
            try Files.replace("\(folder)/t.\(name)", with: Array(text.utf8))
            let format = name == "csv" ? RecordFormat.csv(.init()) : .json
            let settings = FileSource.Settings(path: "\(folder)/t.\(name)", format: format, isFollowing: false, batchRows: 2, checkPlace: nil)
            let builder = try BatchBuilder(columns.map(\.type), capacity: 2)
            let rows = try RecordFileReader(settings.path, from: FileProgress(), settings, columns, builder).read(2).rows
            #expect(rows.batch?.rowCount == 1 && rows.bad.isEmpty)
            #expect(rows.notice?.contains("\"colour\"") == true, "\(rows)")
        }
    }

    @Test func aNameOfNoColumnIsNamed() {
        for text in ["id,nme,price,day\n1,a,1,\n", "id,nme\n1,a\n"] {
            let error = #expect(throws: LeibrixError.self) { _ = try read(Array(text.utf8)) }
            #expect(error?.message.contains("\"nme\"") == true && error?.message.contains("line 1") == true)
        }
    }
}
