// A column's values in row events. Except for texts and bytes they are spelled as a SELECT would, and then share the
// snapshot's conversion, so the two cannot disagree.
internal import Base
internal import CMariaDB
internal import Columnar
internal import Mirrors

struct BinlogColumn {
    private enum Code: UInt8 {
        case tiny = 1
        case short = 2
        case long = 3
        case float = 4
        case double = 5
        case longLong = 8
        case medium = 9
        case date = 10
        case year = 13
        case varchar = 15
        case bit = 16
        case timestamp = 17
        case dateTime = 18
        case time = 19
        case compressedBlob = 140
        case compressedVarchar = 141
        case json = 245
        case decimal = 246
        case blob = 252
        case string = 254
        case geometry = 255
    }

    /// The types of MariaDB's hidden columns.
    static let hashCode = Code.longLong.rawValue
    static let periodCode = Code.timestamp.rawValue
    /// The server's own limit, max_allowed_packet.
    private static let valueBytesMax: UInt64 = 1 << 30

    /// MySQL's latin1 is Windows-1252: these are the bytes 0x80 to 0x9F.
    private static let latin1 = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)

    private let code: Code?
    private let type: MySQLType
    /// The table map's bytes for this column.
    private var (first, second) = (0, 0)

    init(_ number: UInt8, _ type: MySQLType, _ metadata: inout LogReader) throws(LeibrixError) {
        (code, self.type) = (Code(rawValue: number), type)
        switch code {
        case .float, .double, .timestamp, .dateTime, .time, .json, .blob, .compressedBlob, .geometry:
            first = Int(try metadata.byte())
        case .varchar, .compressedVarchar, .bit, .decimal, .string:
            (first, second) = (Int(try metadata.byte()), Int(try metadata.byte()))
        default: break
        }
    }

    /// Of the length before a text or bytes; nil for other types.
    private var lengthBytes: Int? {
        switch code {
        case .varchar, .compressedVarchar: second > 0 ? 2 : 1
        case .blob, .compressedBlob, .geometry: first
        // Two bits of the first byte are the inverted high bits of the length.
        case .string where type.name != "enum" && type.name != "set": first & 0x30 == 0x30 ? 1 : 2
        default: nil
        }
    }

    /// `trueLabel` is asked for a label of an ENUM or SET that may be misspelt, by its place.
    func value(_ reader: inout LogReader, trueLabel: (Int) throws(LeibrixError) -> String) throws(LeibrixError) -> Value
    {
        if let lengthBytes { return try string(lengthBytes: lengthBytes, &reader) }
        guard code == .string else { return try type.value(try text(&reader)) }
        let number = try reader.littleEndian(second)
        let chosen = type.arguments.indices.filter { type.name == "enum" ? $0 + 1 == number : number >> $0 & 1 == 1 }
        let labels = try chosen.map { (place) throws(LeibrixError) -> String in
            let label = type.arguments[place]
            return type.characterSet == "utf8mb4" && label.utf8.contains(UInt8(ascii: "?"))
                ? try trueLabel(place) : label
        }
        return .string(labels.joined(separator: ","))
    }

    func skip(_ reader: inout LogReader) throws(LeibrixError) {
        if let lengthBytes = code == .json ? first : lengthBytes {
            try reader.take(try reader.littleEndian(lengthBytes))
        } else if code == .string {
            try reader.take(second)
        } else {
            _ = try text(&reader)
        }
    }

    private func string(lengthBytes: Int, _ reader: inout LogReader) throws(LeibrixError) -> Value {
        var bytes = try reader.take(try reader.littleEndian(lengthBytes))
        if code == .compressedBlob || code == .compressedVarchar { bytes = try Self.inflated(bytes) }
        if type.name == "uuid" || type.name == "inet" {
            let whole = Array(bytes) + repeatElement(0, count: max(0, second - bytes.count))
            return try type.value(type.name == "uuid" ? Value.hexadecimal(whole) : Self.addressText(whole))
        }
        guard type.characterSet == "latin1" else {
            let padding = type.name == "binary" ? max(0, second - bytes.count) : 0
            return try type.value(selected: Array(bytes) + repeatElement(0, count: padding))
        }
        return try type.value(
            String(
                String.UnicodeScalarView(
                    bytes.map { $0 & 0xE0 == 0x80 ? Self.latin1[Int($0 & 31)] : UnicodeScalar($0) })))
    }

    /// A header byte, which is zero before plain bytes. Otherwise: 8 for zlib (4 bits) · no zlib header (1) · the size
    /// of the length (3), then that length, big-endian, and the deflated bytes.
    private static func inflated(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard let header = bytes.first, header != 0 else { return bytes.dropFirst() }
        var reader = LogReader(bytes.dropFirst())
        let size = try reader.bigEndian(Int(header & 7))
        guard header >> 4 == 8, size <= valueBytesMax else { throw LogReader.malformed }
        var plain = [UInt8](repeating: 0, count: Int(size))
        let (input, hasHeader) = (Array(reader.rest), Int32(header & 8 == 0 ? 1 : 0))
        guard unsafe lbx_mysql_inflate(input, UInt32(input.count), hasHeader, &plain, UInt32(size)) == 0 else {
            throw LogReader.malformed
        }
        return plain[...]
    }

    /// As MariaDB writes it: it shortens the first longest run of zeros, also one of a single group.
    private static func addressText(_ bytes: [UInt8]) -> String {
        let dotted = bytes.suffix(4).map { String($0) }.joined(separator: ".")
        guard bytes.count == 16 else { return dotted }
        let groups = (0..<8).map { Int(bytes[2 * $0]) << 8 | Int(bytes[2 * $0 + 1]) }
        var gap = 0..<0
        for start in groups.indices {
            let length = groups[start...].prefix { $0 == 0 }.count
            if length > gap.count { gap = start..<start + length }
        }
        if gap == 0..<6 { return "::" + dotted }
        if gap == 0..<5, groups[5] == 0xFFFF { return "::ffff:" + dotted }
        let parts = gap.isEmpty ? [groups[...]] : [groups[..<gap.lowerBound], groups[gap.upperBound...]]
        return parts.map { $0.map { String($0, radix: 16) }.joined(separator: ":") }.joined(separator: "::")
    }

    private func text(_ reader: inout LogReader) throws(LeibrixError) -> String {
        switch code {
        case .tiny: return try reader.integerText(1, isUnsigned: type.isUnsigned)
        case .short: return try reader.integerText(2, isUnsigned: type.isUnsigned)
        case .medium: return try reader.integerText(3, isUnsigned: type.isUnsigned)
        case .long: return try reader.integerText(4, isUnsigned: type.isUnsigned)
        case .longLong: return try reader.integerText(8, isUnsigned: type.isUnsigned)
        case .float: return "\(Float(bitPattern: UInt32(try reader.littleEndian(4))))"
        case .double: return "\(Double(bitPattern: try reader.littleEndian(8)))"
        case .bit: return String(try reader.bigEndian(second + min(first, 1)))
        case .decimal: return try reader.decimalText(precision: first, scale: second)
        case .json: return try BinaryJSON.text(try reader.take(try reader.littleEndian(first)))
        case .year:
            let year = Int(try reader.byte())
            return String(year == 0 ? 0 : 1_900 + year)
        case .date:
            let bits = Int(try reader.littleEndian(3))
            return CivilDate(year: bits >> 9, month: bits >> 5 & 15, day: bits & 31).iso
        case .timestamp:
            let micros = Int64(try reader.bigEndian(4)) * 1_000_000 + Int64(try fraction(&reader))
            return micros == 0 ? "0000-00-00" : MomentText.timestamp(micros, .signed)
        case .dateTime:
            return PackedTime.dateTime(Int(try reader.bigEndian(5) & 0x7F_FFFF_FFFF), micros: try fraction(&reader))
        case .time:
            // Whole part and fraction are one number, biased by half its range.
            let shift = 8 * fractionBytes
            let bits = Int(try reader.bigEndian(3 + fractionBytes)) - 0x80_0000 << shift
            return (bits < 0 ? "-" : "")
                + PackedTime.time(abs(bits) >> shift, micros: (abs(bits) & (1 << shift - 1)) * fractionUnit)
        default: throw LeibrixError(.notSupported, "a column of type \(type.name) has an unknown binlog format")
        }
    }

    private var fractionBytes: Int { (min(first, 6) + 1) / 2 }
    private var fractionUnit: Int { [0, 10_000, 100, 1][fractionBytes] }
    private func fraction(_ reader: inout LogReader) throws(LeibrixError) -> Int {
        Int(try reader.bigEndian(fractionBytes)) * fractionUnit
    }
}

/// year × 13 + month (17 bits) · day (5) · hour (5, or 10 in a TIME) · minute (6) · second (6)
enum PackedTime {
    static func dateTime(_ bits: Int, micros: Int) -> String {
        CivilDate(year: (bits >> 22) / 13, month: (bits >> 22) % 13, day: bits >> 17 & 31).iso + " "
            + time(bits & 0x1_FFFF, micros: micros)
    }

    static func time(_ bits: Int, micros: Int) -> String {
        [bits >> 12, bits >> 6 & 63, bits & 63].map { padded($0, 2) }.joined(separator: ":") + "." + padded(micros, 6)
    }
}

extension LogReader {
    mutating func integerText(_ size: Int, isUnsigned: Bool) throws(LeibrixError) -> String {
        let (bits, unused) = (try littleEndian(size), 64 - 8 * size)
        return isUnsigned ? String(bits) : String(Int64(bitPattern: bits << unused) >> unused)
    }

    /// Big-endian groups of nine digits, with shorter ones at both ends. The first bit is set for a positive number,
    /// and all bits of a negative one are inverted.
    mutating func decimalText(precision: Int, scale: Int) throws(LeibrixError) -> String {
        guard precision >= max(scale, 1) else { throw Self.malformed }
        let (sizes, whole) = ([0, 1, 1, 2, 2, 3, 3, 4, 4, 4], precision - scale)
        let groups = [whole % 9] + Array(repeating: 9, count: whole / 9 + scale / 9) + [scale % 9]
        var bytes = Array(try take(groups.reduce(0) { $0 + sizes[$1] }))
        let isNegative = bytes[0] < 0x80
        bytes[0] ^= 0x80
        var reader = LogReader(bytes.map { isNegative ? ~$0 : $0 }[...])
        var digits = ""
        for count in groups where count > 0 { digits += padded(Int(try reader.bigEndian(sizes[count])), count) }
        let integer = digits.dropLast(scale).drop { $0 == "0" }
        return
            "\(isNegative ? "-" : "")\(integer.isEmpty ? "0" : integer)\(scale > 0 ? "." : "")\(digits.suffix(scale))"
    }
}
