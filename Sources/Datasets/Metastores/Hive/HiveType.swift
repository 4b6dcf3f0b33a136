internal import Columnar

/// A parser of Hive's names for types.
struct HiveType {
    private static let depthMax: Int = 32
    private static let plain: [String: DataType] = [
        "boolean": .boolean, "tinyint": .tinyInt, "smallint": .smallInt, "int": .integer, "integer": .integer,
        "bigint": .bigInt, "long": .bigInt, "float": .real, "double": .double, "string": .varchar, "binary": .blob,
        "date": .date, "timestamp": .timestamp, "timestamp_ntz": .timestamp,
    ]

    private var rest: Substring

    /// Returns nil for a name that is malformed, or of a type that is not read.
    static func parse(_ name: String) -> DataType? {
        var parser: HiveType = HiveType(rest: name[...])
        let type: DataType? = parser.type(depth: 0)
        return parser.rest.allSatisfy(\.isWhitespace) ? type : nil
    }

    private mutating func type(depth: Int) -> DataType? {
        guard depth < Self.depthMax else { return nil }
        switch word().lowercased() {
        case "array":
            guard take("<"), let element = type(depth: depth + 1), take(">") else { return nil }
            return .list(element)
        case "map":
            guard take("<"), let key = type(depth: depth + 1), take(","), let value = type(depth: depth + 1), take(">")
            else { return nil }
            return .map(key: key, value: value)
        case "struct":
            var fields: [DataType.Field] = []
            while take(fields.isEmpty ? "<" : ",") {
                guard let name = fieldName(), take(":"), let type = type(depth: depth + 1) else { return nil }
                fields.append(DataType.Field(name, type))
            }
            return !fields.isEmpty && take(">") ? .structure(fields) : nil
        case "decimal", "numeric":
            guard take("(") else { return .decimal(width: 10, scale: 0) }
            guard let width = UInt8(word()), let scale = take(",") ? UInt8(word()) : 0, take(")"),
                (1...38).contains(width), scale <= width
            else { return nil }
            return .decimal(width: width, scale: scale)
        case "varchar", "char": return !take("(") || Int(word()) != nil && take(")") ? .varchar : nil
        case let name: return Self.plain[name]
        }
    }

    private mutating func fieldName() -> String? {
        let isQuoted: Bool = take("`")
        var name: Substring = rest.prefix { $0 != (isQuoted ? "`" : ":") }
        rest = rest[name.endIndex...].dropFirst(isQuoted ? 1 : 0)
        while !isQuoted, name.last == " " { name.removeLast() }
        return name.isEmpty ? nil : String(name)
    }

    private mutating func word() -> Substring {
        let word: Substring = rest.drop(while: \.isWhitespace).prefix { $0.isLetter || $0.isNumber || $0 == "_" }
        rest = rest[word.endIndex...]
        return word
    }

    private mutating func take(_ sign: Character) -> Bool {
        rest = rest.drop(while: \.isWhitespace)
        guard rest.first == sign else { return false }
        rest.removeFirst()
        return true
    }
}
