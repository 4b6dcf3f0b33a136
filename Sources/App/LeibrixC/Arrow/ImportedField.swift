internal import Base
internal import CLeibrix
internal import Columnar

/// An ArrowSchema, parsed: the SQL type of its values and how its arrays hold them.
struct ImportedField {
    indirect enum Layout {
        case null, bits, intervals
        /// The same as ours.
        case fixed
        case decimal(digits: Int)
        /// Counts of another unit, to be multiplied and divided into microseconds.
        case ticks(width: Int, times: Int64, over: Int64)
        case strings(offsetWidth: Int)
        case views
        case uuids
        case list(offsetWidth: Int, ImportedField)
        case dictionary(indexes: DataType, ImportedField)
    }

    private static let depthMax = 16

    let name: String
    let type: DataType
    let layout: Layout

    /// The columns of a record batch.
    static func columns(of schema: ArrowSchema) throws(LeibrixError) -> [ImportedField] {
        guard unsafe schema.release != nil, try unsafe string(schema.format) == "+s" else {
            throw .malformedArrow("the schema is released, or not that of a struct array")
        }
        return try unsafe children(of: schema, depth: 0)
    }

    private static func children(of schema: ArrowSchema, depth: Int) throws(LeibrixError) -> [ImportedField] {
        try unsafe (0..<max(0, Int(schema.n_children))).map { index throws(LeibrixError) in
            try unsafe ImportedField(required(schema.children?[index], "a child schema").pointee, depth: depth + 1)
        }
    }

    private init(_ schema: ArrowSchema, depth: Int) throws(LeibrixError) {
        guard depth <= Self.depthMax else { throw .malformedArrow("types are nested more than \(Self.depthMax) deep") }
        let format = try unsafe string(schema.format)
        name = try unsafe optionalString(schema.name) ?? ""
        if let dictionary = unsafe schema.dictionary, let indexes = Self.integers[format] {
            let values = try unsafe ImportedField(dictionary.pointee, depth: depth + 1)
            (type, layout) = (values.type, .dictionary(indexes: indexes, values))
        } else if format == "+l" || format == "+L", let item = try unsafe Self.children(of: schema, depth: depth).first
        {
            (type, layout) = (.list(item.type), .list(offsetWidth: format == "+l" ? 4 : 8, item))
        } else if let known = Self.plain(format) ?? Self.temporal(format) ?? Self.decimal(format) {
            (type, layout) = known
        } else {
            throw LeibrixError(
                .notSupported, "column \"\(name)\" has the Arrow format \"\(format)\", which cannot be imported",
                hint: "Cast it to a number, string or time; give nested values as JSON text.")
        }
    }

    private static let integers: [String: DataType] = [
        "c": .tinyInt, "s": .smallInt, "i": .integer, "l": .bigInt,
        "C": .unsignedTinyInt, "S": .unsignedSmallInt, "I": .unsignedInteger, "L": .unsignedBigInt,
    ]

    private static func plain(_ format: String) -> (DataType, Layout)? {
        if let integer = integers[format] { return (integer, .fixed) }
        return switch format {
        case "g": (.double, .fixed)
        case "f": (.real, .fixed)
        case "b": (.boolean, .bits)
        case "n": (.varchar, .null)
        case "u", "U": (.varchar, .strings(offsetWidth: format == "u" ? 4 : 8))
        case "z", "Z": (.blob, .strings(offsetWidth: format == "z" ? 4 : 8))
        case "vu": (.varchar, .views)
        case "vz": (.blob, .views)
        case "w:16": (.uuid, .uuids)
        case "tdD": (.date, .fixed)
        case "tdm": (.date, .ticks(width: 8, times: 1, over: 86_400_000))
        case "tin": (.interval, .intervals)
        default: nil
        }
    }

    private static let units: [Character: (times: Int64, over: Int64)] = [
        "s": (1_000_000, 1), "m": (1_000, 1), "u": (1, 1), "n": (1, 1_000),
    ]

    private static func temporal(_ format: String) -> (DataType, Layout)? {
        guard let unit = format.dropFirst(2).first, let (times, over) = units[unit] else { return nil }
        let ticks = Layout.ticks(width: 8, times: times, over: over)
        return switch format.prefix(2) {
        // A time zone follows "tsu:".
        case "ts": (format.count > 4 ? .timestampTZ : .timestamp, unit == "u" ? .fixed : ticks)
        case "tt": (.time, .ticks(width: times > 1 ? 4 : 8, times: times, over: over))
        case "tD": (.interval, ticks)
        default: nil
        }
    }

    /// "d:precision,scale", of 128 bits.
    private static func decimal(_ format: String) -> (DataType, Layout)? {
        let parts = format.dropFirst(2).split(separator: ",").map { UInt8($0) }
        guard format.hasPrefix("d:"), parts.count == 2 || parts.dropFirst(2) == [128], let width = parts[0],
            let scale = parts[1], (1...38).contains(width), scale <= width
        else { return nil }
        return (.decimal(width: width, scale: scale), .decimal(digits: Int(width)))
    }
}

extension LeibrixError {
    static func malformedArrow(_ problem: String) -> LeibrixError {
        LeibrixError(
            .invalidValue, "Arrow data is not valid: \(problem)", hint: "Give a record batch that passes validation.")
    }
}
