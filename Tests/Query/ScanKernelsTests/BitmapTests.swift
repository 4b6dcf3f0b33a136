import CScanKernels
import Platform
import Testing

@testable import ScanKernels

/// Both versions of the vectorized loops against the definition. Tests/clients/dashboards has whole queries.
@Suite struct BitmapTests {
    private static let instructions: [Instructions] = [.portable, .best]

    @Test(arguments: instructions, [1, 2, 4, 8])
    func rangesKeepTheRowsThatTheyHold(_ instructions: Instructions, width: Int) {
        var dice = SeededGenerator(seed: UInt64(width))
        let mask = UInt64.max >> (64 - 8 * width)
        // Around zero, the sign bit and the end, where a signed comparison would go wrong.
        func draw() -> UInt64 { ([0, mask / 2][Int(dice.next() % 2)] &+ dice.next() % 9 &- 4) & mask }
        for round in 0..<200 {
            let values = (0..<[1, 63, 64, 65, 700][round % 5]).map { _ in draw() }
            let ranges = (0..<round % 4).map { _ in
                lbx_stored_range(low: draw(), span: dice.next() % 3 == 0 ? draw() : 1)
            }
            let (bytes, bits) = (
                Storage<UInt8>(count: values.count * width), Storage<UInt64>(count: wordCount(bits: values.count))
            )
            defer { extendLifetime((bytes, bits)) }
            for index in bytes.buffer.indices {
                bytes.buffer[index] = UInt8(truncatingIfNeeded: values[index / width] >> (8 * (index % width)))
            }
            bits.buffer.setAll(bits: values.count)
            for word in bits.buffer.indices { bits.buffer[word] &= round % 3 == 0 ? dice.next() : .max }
            let isNegated = round % 7 < 3
            let expected = values.indices.filter { row in
                bits.buffer.has(row) && ranges.contains { (values[row] &- $0.low) & mask <= $0.span } != isNegated
            }
            bits.buffer.keep(bytes.buffer, width: width, in: ranges, isNegated: isNegated, instructions)
            let rows = Storage<UInt32>(count: values.count + 8)
            defer { extendLifetime(rows) }
            let count = bits.buffer.list(from: 128, into: rows.buffer, instructions)
            #expect(rows.buffer.prefix(count).map { Int($0) - 128 } == expected, "round \(round)")
            #expect(bits.buffer.bitCount(instructions) == expected.count)
        }
    }

    @Test(arguments: instructions, [Int64(-70), 0, Int64(Int32.max) - 100])
    func membersKeepTheirRows(_ instructions: Instructions, first: Int64) {
        var dice = SeededGenerator(seed: 7)
        for round in 0..<100 {
            let (rows, offset, span) = ([1, 63, 64, 65, 700][round % 5], round % 40, 150)
            let (values, members) = (Storage<UInt32>(count: rows), Storage<UInt64>(count: 3))
            let bits = Storage<UInt64>(count: wordCount(bits: rows))
            defer { extendLifetime((values, members, bits)) }
            let places = (0..<rows).map { _ in Int(dice.next() % 300) - 80 }
            for row in 0..<rows { values.buffer[row] = UInt32(truncatingIfNeeded: first + Int64(places[row])) }
            for word in 0..<3 { members.buffer[word] = dice.next() }
            bits.buffer.setAll(bits: rows)
            for word in bits.buffer.indices { bits.buffer[word] &= round % 3 == 0 ? dice.next() : .max }
            let isNegated = round % 7 < 3
            let expected = (0..<rows).filter { row in
                let isMember = (0...span).contains(places[row]) && members.buffer.has(offset + places[row])
                return bits.buffer.has(row) && isMember != isNegated
            }
            let range = lbx_stored_range(low: UInt64(bitPattern: first), span: UInt64(span))
            bits.buffer.keep(
                values.buffer, in: range, members: members.buffer, offset: offset, isNegated: isNegated, instructions)
            #expect((0..<rows).filter(bits.buffer.has) == expected, "round \(round)")
            #expect(bits.buffer.bitCount() == expected.count)
        }
    }

    @Test(arguments: [1, 8, 61, 128])
    func aBlockClearsOnlyItsFailingRows(count: Int) {
        let (bits, passing) = (Storage<UInt64>(count: 4), Storage<Bool>(count: count))
        defer { extendLifetime((bits, passing)) }
        bits.buffer.fill(0x5555_5555_5555_5555)
        for index in 0..<count { passing.buffer[index] = index % 3 > 0 }
        bits.buffer.keep(passing.buffer, of: Block(start: 64, count: count))
        let failing = Set(stride(from: 64, to: 64 + count, by: 3))
        #expect((0..<256).filter(bits.buffer.has) == (0..<256).filter { $0 % 2 == 0 && !failing.contains($0) })
    }

    @Test func aRangeIsCutToWhatAChunkCanStore() {
        var chunk = Chunk(encoding: .frame, width: 1, base: .max - 200, data: Buffer())
        #expect(chunk.storedRange(low: .min, high: .max - 201) == nil)
        #expect(chunk.storedRange(low: .min, high: .max).map { [$0.low, $0.span] } == [0, 200])
        (chunk.encoding, chunk.width) = (.plain, 8)
        #expect(chunk.storedRange(low: .min, high: .max).map { [$0.low, $0.span] } == [1 << 63, .max])
    }
}
