// Records that arrive already framed, one to a message.
internal import Base
internal import Columnar

extension RecordDecoder {
    /// Sets the columns that `bytes[range]` has in the builder's open row. The caller begins and ends the row.
    package func decode(message bytes: [UInt8], _ range: Range<Int>, into builder: BatchBuilder) throws(RecordFault) {
        guard range.count <= ConnectorLimits.recordBytesMax else {
            throw RecordFault("the record is longer than \(ConnectorLimits.recordBytesMax) bytes")
        }
        guard isText(bytes[range]) else { throw RecordFault("the text is not UTF-8") }
        guard case .csv = format else { return try readJSON(bytes, range, builder) }
        var line = range
        while let last = line.last, bytes[last] == 10 || bytes[last] == 13 { line.removeLast() }
        try readCSV(bytes, line, builder)
    }

    /// Where the values of a JSON object's members are, without the null ones. A string's range is its inside.
    package static func members(_ bytes: [UInt8], _ range: Range<Int>) throws(RecordFault) -> [String: Range<Int>] {
        var reader = JSONLineReader(bytes, range)
        var members: [String: Range<Int>] = [:]
        try reader.expect(UInt8(ascii: "{"), "an object")
        if reader.takes(UInt8(ascii: "}")) { return members }
        repeat {
            let name = String(decoding: bytes[try reader.string().0], as: UTF8.self)
            try reader.expect(UInt8(ascii: ":"), "':'")
            let (kind, value, _) = try reader.value(depth: 0)
            if kind != .null { members[name] = value }
        } while reader.takes(UInt8(ascii: ","))
        try reader.expect(UInt8(ascii: "}"), "'}'")
        try reader.finish()
        return members
    }
}
