// The texts inside a value of the binary format, which are in the client's encoding. All other bytes stay as they are.
internal import Base
internal import Columnar

struct BinaryTexts {
    let convert: ([UInt8]) throws(LeibrixError) -> [UInt8]

    private static let textAliases: Set<String> = ["json", "jsonb", "citext", "name"]

    func converted(_ bytes: [UInt8], _ type: DataType) throws(LeibrixError) -> [UInt8] {
        guard bytes.contains(where: { $0 > 127 }) else { return bytes }
        if case .alias(let name, .varchar) = type {
            if name == "hstore" { return try cells(bytes, from: 4) { _ in .varchar } }
            return Self.textAliases.contains(name.lowercased()) ? try convert(bytes) : bytes
        }
        switch type.base {
        case .varchar, .enumeration, .map, .union: return try convert(bytes)
        case .list(var element), .array(var element, _):
            while case .list(let inner) = element { element = inner }
            // Dimensions, a flag and the elements' type, then a length and a bound for each dimension.
            let dimensions: Int = max(Self.integer(bytes, at: 0) ?? 0, 0)
            return try cells(bytes, from: 12 + 8 * dimensions) { _ in element }
        case .structure(let fields):
            return try cells(bytes, from: 4, prefixBytes: 4) { $0 < fields.count ? fields[$0].type : .blob }
        default: return bytes
        }
    }

    /// Values from a byte on, each as `prefixBytes` · int32 length (-1 is NULL) · bytes. What is malformed is copied.
    func cells(_ bytes: [UInt8], from start: Int, prefixBytes: Int = 0, type: (Int) -> DataType) throws(LeibrixError)
        -> [UInt8]
    {
        var result: [UInt8] = Array(bytes.prefix(start))
        var (next, place): (Int, Int) = (start, 0)
        while let length = Self.integer(bytes, at: next + prefixBytes),
            case let first = next + prefixBytes + 4, first + length <= bytes.count
        {
            let end: Int = first + max(length, 0)
            let cell: [UInt8] = try converted(Array(bytes[first..<end]), type(place))
            let size: Int = length < 0 ? length : cell.count
            result += bytes[next..<first - 4]
            for shift in [24, 16, 8, 0] { result.append(UInt8(truncatingIfNeeded: size >> shift)) }
            result += cell
            (next, place) = (end, place + 1)
        }
        return result + bytes.dropFirst(next)
    }

    private static func integer(_ bytes: [UInt8], at start: Int) -> Int? {
        guard start + 4 <= bytes.count else { return nil }
        return Int(Int32(bitPattern: bytes[start..<start + 4].reduce(0) { $0 << 8 | UInt32($1) }))
    }
}
