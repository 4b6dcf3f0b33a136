// Rows of schema leibrix on their way between processes. Both have the same columns: a value's type is its column's.
package import Base
internal import Catalog
package import Columnar

extension SystemTable {
    package func coded() throws(LeibrixError) -> JSON {
        .array(try rows().map { row in .array(row.map(Self.coded)) })
    }

    package func rows(coded json: JSON) -> [[Value]] {
        (json.array ?? []).compactMap { row in
            guard let values = row.array, values.count == columns.count else { return nil }
            return zip(values, columns).map { Self.value($0, $1.type) }
        }
    }

    private static func coded(_ value: Value) -> JSON {
        switch value {
        case .null: .null
        case .boolean(let flag): .bool(flag)
        case .integer(let number), .timestampTZ(let number): .integer(number)
        case .double(let number): .number(number)
        case .string(let text): .string(text)
        default: .string("\(value)")
        }
    }

    private static func value(_ json: JSON, _ type: DataType) -> Value {
        switch (json, type) {
        case (.null, _): .null
        case (.bool(let flag), _): .boolean(flag)
        case (.integer(let micros), .timestampTZ): .timestampTZ(micros)
        case (_, .double): json.double.map { .double($0) } ?? .null
        case (.integer(let number), _): .integer(number)
        case (.string(let text), _): .string(text)
        default: .null
        }
    }
}
