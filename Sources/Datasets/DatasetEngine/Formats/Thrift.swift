// Thrift's compact protocol, in which Parquet has its footers and the headers of its pages. Values are read without a schema, so fields that
// are not known here are written back as they came.
//
//   structure   fields, then 0. A field: (its number less the one before) << 4 | kind, then its value; a difference of 0: the number follows
//   list        count << 4 | kind, then the items; a count of 15: the count follows
//   kinds       1 true, 2 false, 3 a byte, 4 to 6 integers (zigzag), 7 a double, 8 bytes behind their count, 9 a list, 12 a structure
internal import Base
internal import LakeFormats

enum Thrift: Equatable {
    /// Truths, single bytes and doubles.
    case fixed(kind: Int, [UInt8])
    case integer(kind: Int, Int)
    case bytes([UInt8])
    case list(kind: Int, [Thrift])
    case structure([Int: Thrift])

    private static let depthMax = 32
    static let no = Thrift.fixed(kind: 2, [])

    static func int32(_ value: Int) -> Thrift { .integer(kind: 5, value) }
    static func int64(_ value: Int) -> Thrift { .integer(kind: 6, value) }
    static func structures(_ items: [Thrift]) -> Thrift { .list(kind: 12, items) }

    var integer: Int? { if case .integer(_, let value) = self { value } else { nil } }
    var items: [Thrift] { if case .list(_, let items) = self { items } else { [] } }

    subscript(field: Int) -> Thrift? {
        get { if case .structure(let fields) = self { fields[field] } else { nil } }
        set {
            guard case .structure(var fields) = self else { return }
            fields[field] = newValue
            self = .structure(fields)
        }
    }

    static func read(_ cursor: inout ByteCursor, kind: Int = 12, depth: Int = 0) throws(LeibrixError) -> Thrift {
        guard depth < depthMax else { throw cursor.damaged }
        switch kind {
        case 1, 2, 3, 7: return .fixed(kind: kind, Array(try cursor.bytes(kind == 7 ? 8 : 1)))
        case 4, 5, 6: return .integer(kind: kind, try cursor.zigzag())
        case 8: return .bytes(Array(try cursor.bytes(cursor.varint())))
        case 9:
            let head = try cursor.littleEndian(1)
            let count = head >> 4 == 15 ? try cursor.varint() : head >> 4
            var items: [Thrift] = []
            while items.count < count { items.append(try read(&cursor, kind: head & 15, depth: depth + 1)) }
            return .list(kind: head & 15, items)
        case 12:
            var (fields, number): ([Int: Thrift], Int) = ([:], 0)
            while case let head = try cursor.littleEndian(1), head != 0 {
                number = head >> 4 == 0 ? try cursor.zigzag() : number &+ head >> 4
                // A field's truth is its kind; only those of lists take a byte.
                fields[number] = head & 15 <= 2 ? .fixed(kind: head & 15, []) : try read(&cursor, kind: head & 15, depth: depth + 1)
            }
            return .structure(fields)
        default: throw cursor.damaged
        }
    }

    var encoded: [UInt8] {
        switch self {
        case .fixed(_, let bytes): return bytes
        case .integer(_, let value): return Self.varint(value << 1 ^ value >> 63)
        case .bytes(let bytes): return Self.varint(bytes.count) + bytes
        case .list(let kind, let items): return [UInt8(0xF0 | kind)] + Self.varint(items.count) + items.flatMap(\.encoded)
        case .structure(let fields):
            var bytes: [UInt8] = []
            for (number, value) in fields.sorted(by: { $0.key < $1.key }) {
                bytes.append(UInt8(value.kind))
                bytes += Self.int32(number).encoded + value.encoded
            }
            return bytes + [0]
        }
    }

    private var kind: Int {
        switch self {
        case .fixed(let kind, _), .integer(let kind, _): kind
        case .bytes: 8
        case .list: 9
        case .structure: 12
        }
    }

    private static func varint(_ value: Int) -> [UInt8] {
        var (rest, bytes): (UInt, [UInt8]) = (UInt(bitPattern: value), [])
        while rest >= 0x80 {
            bytes.append(UInt8(rest & 0x7F) | 0x80)
            rest >>= 7
        }
        return bytes + [UInt8(rest)]
    }
}
