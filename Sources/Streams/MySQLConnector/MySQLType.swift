internal import Base
internal import Columnar
internal import Mirrors
internal import PostgresInput

/// A column's type, from its character set and information_schema's column_type: "utf8mb4 varchar(20)".
struct MySQLType {
    private static let plain: [String: DataType] = [
        "tinyint": .smallInt, "smallint": .smallInt, "mediumint": .integer, "int": .integer, "bigint": .bigInt,
        "year": .smallInt,
        "float": .real, "double": .double, "bit": .unsignedBigInt, "date": .date, "datetime": .timestamp,
        "timestamp": .timestampTZ,
        "time": .interval, "json": .json, "enum": .varchar, "set": .varchar, "uuid": .uuid, "inet": .varchar,
    ]
    private static let unsigned: [String: DataType] = ["smallint": .integer, "int": .bigInt, "bigint": .unsignedBigInt]

    /// Ends the declaration of the column that says until when a row of a system-versioned table was current.
    static let rowEndSuffix = " row end"

    /// Without digits: both inet4 and inet6 are "inet".
    let name: String
    let characterSet: String
    let isUnsigned: Bool
    /// What stands in parentheses: lengths, or the labels of an ENUM or SET.
    let arguments: [String]
    let dataType: DataType
    private(set) var isSupported = true

    init(_ declared: String) {
        characterSet = String(declared.prefix { $0 != " " })
        name = String(declared.dropFirst(characterSet.count + 1).prefix(while: \.isLetter))
        let parentheses = declared.enclosed(by: "(", andLast: ")")
        isUnsigned = (parentheses?.rest ?? declared).contains("unsigned")
        arguments = Self.list(parentheses?.inside ?? "")
        let numbers = arguments.compactMap { UInt8($0) }
        if let known = (isUnsigned ? Self.unsigned[name] : nil) ?? Self.plain[name] {
            dataType = known
        } else if name == "decimal", numbers.count == 2, numbers[0] >= max(numbers[1], 1) {
            dataType = numbers[0] > 38 ? .numeric : .decimal(width: numbers[0], scale: numbers[1])
        } else if name.hasSuffix("blob") || name.hasSuffix("binary") {
            dataType = .blob
        } else if characterSet.hasPrefix("utf8") || ["ascii", "latin1"].contains(characterSet) {
            dataType = .varchar
        } else {
            dataType = .blob
            isSupported = false
        }
    }

    private static func list(_ text: String) -> [String] {
        var (items, isQuoted, rest) = ([""], false, text.unicodeScalars[...])
        while var scalar = rest.popFirst() {
            if scalar == "\\" || scalar == "'" && isQuoted && rest.first == "'", let escaped = rest.popFirst() {
                scalar = ["n": "\n", "r": "\r", "0": "\0"][escaped] ?? escaped
            } else if scalar == "'" || scalar == "," && !isQuoted {
                if scalar == "'" { isQuoted.toggle() } else { items.append("") }
                continue
            }
            items[items.count - 1].unicodeScalars.append(scalar)
        }
        return items
    }

    /// An expression whose text loses nothing: a FLOAT is shown with six digits only, a BIT as raw bytes.
    func selecting(_ column: String) -> String {
        switch name {
        case "float", "double": column + " + 0e0"
        case "bit": "CAST(\(column) AS UNSIGNED)"
        default: column
        }
    }

    func value(selected bytes: [UInt8]) throws(LeibrixError) -> Value {
        dataType == .blob ? .blob(bytes) : try value(String(decoding: bytes, as: UTF8.self))
    }

    /// A date that no calendar has, such as 0000-00-00, is NULL.
    func value(_ text: String) throws(LeibrixError) -> Value {
        do throws(LeibrixError) { return try ValueInput(zone: .utc).value(text, dataType) } catch {
            if [.date, .timestamp, .timestampTZ].contains(dataType) { return .null }
            throw LeibrixError(.incompatibleSchema, "a value cannot be mirrored: \(error.message)")
        }
    }
}
