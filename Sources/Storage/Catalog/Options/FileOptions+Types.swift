// The option `types`: columns as in CREATE TABLE, such as `zip text, "Unit Price" numeric(12,2)`.
internal import Base
internal import Columnar

extension FileOptions {
    static let typesSyntax =
        "columns with their types, each once, such as 'zip text, \"Unit Price\" numeric(12,2)'. Types are text, "
        + "boolean, smallint, integer, bigint, hugeint, numeric(p,s), double, date, time, timestamp, timestamp_ns, "
        + "timestamptz and json"

    /// By name in lower case, without spaces.
    private static let simpleTypes: [String: DataType] = [
        "text": .varchar, "varchar": .varchar, "boolean": .boolean, "bool": .boolean, "smallint": .smallInt,
        "integer": .integer, "int": .integer, "bigint": .bigInt, "hugeint": .hugeInt, "double": .double,
        "doubleprecision": .double, "float8": .double, "date": .date, "time": .time, "timestamp": .timestamp,
        "timestamp_ns": .timestampNanos, "timestamptz": .timestampTZ, "timestampwithtimezone": .timestampTZ,
        "timestampwithouttimezone": .timestamp, "json": .json,
    ]

    /// nil for a list that is malformed or names a column twice.
    static func columns(_ list: String) -> [ColumnDefinition]? {
        var rest = list.unicodeScalars[...]
        var columns: [ColumnDefinition] = []
        repeat {
            guard let name = takeName(&rest) else { return nil }
            var (spelled, isInParentheses) = ("", false)
            while let scalar = rest.popFirst(), scalar != "," || isInParentheses {
                if scalar == "(" || scalar == ")" { isInParentheses = scalar == "(" }
                if !scalar.properties.isWhitespace { spelled.unicodeScalars.append(scalar) }
            }
            guard let type = type(named: spelled.lowercased()) else { return nil }
            columns.append(ColumnDefinition(name, type))
        } while !rest.isEmpty
        return Set(columns.map(\.foldedName)).count == columns.count ? columns : nil
    }

    private static func takeName(_ rest: inout Substring.UnicodeScalarView) -> String? {
        rest = rest.drop(while: \.properties.isWhitespace)
        guard rest.first == "\"" else {
            let name = rest.prefix { !$0.properties.isWhitespace }
            rest = rest[name.endIndex...]
            return name.isEmpty ? nil : String(name)
        }
        rest = rest.dropFirst()
        var name = ""
        while let scalar = rest.popFirst() {
            if scalar == "\"" {
                guard rest.first == "\"" else { return name }
                rest = rest.dropFirst()
            }
            name.unicodeScalars.append(scalar)
        }
        return nil
    }

    private static func type(named name: String) -> DataType? {
        if let simple = simpleTypes[name] { return simple }
        guard name.hasPrefix("numeric(") || name.hasPrefix("decimal("), name.hasSuffix(")") else { return nil }
        let numbers = name.dropFirst(8).dropLast().split(separator: ",", omittingEmptySubsequences: false)
        guard numbers.count <= 2, let width = UInt8(numbers[0]), let scale = numbers.count == 2 ? UInt8(numbers[1]) : 0,
            (1...38).contains(width), scale <= width
        else { return nil }
        return .decimal(width: width, scale: scale)
    }
}
