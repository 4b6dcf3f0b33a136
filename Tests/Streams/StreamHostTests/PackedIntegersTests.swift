import Base
import Columnar
import DuckDBKit
import Testing

@testable import StreamHost

@Suite struct PackedIntegersTests {
    private static let widths: [(span: UInt64, bytes: Int)] = [
        (0, 1), (0xFF, 1), (0x100, 2), (0xFFFF, 2), (0x1_0000, 4), (0xFFFF_FFFF, 4), (0x1_0000_0000, 8),
    ]

    private func roundTrip(_ values: [Value], _ type: DataType = .bigInt) throws -> [UInt8] {
        var (bytes, offset) = ([UInt8](), 0)
        BatchCoding.append(Batch.rows(values.map { [$0] }, [.init("v", type)]), to: &bytes, packing: true)
        let read = try BatchCoding.read(bytes, at: &offset, types: [type])
        #expect(offset == bytes.count && values.indices.map { read.value(row: $0, column: 0) } == values)
        return bytes
    }

    @Test(arguments: [Int64.min, -7, Int64.max - 0x1_0000_0000] as [Int64])
    func valuesTakeTheNarrowestWidth(low: Int64) throws {
        for (span, width) in Self.widths {
            #expect(try roundTrip((0...300).map { .integer(low + Int64(span * $0 / 300)) }).count / 301 == width)
        }
    }

    @Test func nullsExtremesAndDoublesComeBack() throws {
        #expect(try roundTrip((0..<300).map { .integer($0 % 2 == 0 ? .min : .max) }).count / 300 == 8)
        #expect(try roundTrip((0..<300).map { $0 % 3 == 0 ? .null : .integer($0) }).count / 300 == 2)
        #expect(try roundTrip(Array(repeating: .double(-1.5), count: 300), .double).count / 300 == 1)
    }

    @Test func aShortenedRecordIsRefused() throws {
        let bytes = Array(try roundTrip((0..<300).map { .integer($0) }).dropLast())
        var offset = 0
        #expect(throws: LeibrixError.self) { try BatchCoding.read(bytes, at: &offset, types: [.bigInt]) }
    }
}
