package import Base
package import Columnar

package enum JSONInference {
    /// Columns that hold all of the sample objects, in the order of first appearance.
    package static func columns(of samples: [JSON]) -> [DataType.Field] {
        var names: [String] = []
        var types: [String: DataType] = [:]
        for member in samples.flatMap({ $0.members ?? [] }) {
            let key = member.name.lowercased()
            if types[key] == nil { names.append(member.name) }
            types[key] = common(types[key] ?? .null, type(of: member.value))
        }
        return names.map { name in
            DataType.Field(name, types[name.lowercased()].flatMap { $0 == .null ? nil : $0 } ?? .varchar)
        }
    }

    private static func type(of value: JSON) -> DataType {
        switch value {
        case .null: return .null
        case .bool: return .boolean
        case .integer: return .bigInt
        case .number: return .double
        case .array, .object: return .json
        case .string(let text):
            var reader = TimeReader(Array(text.utf8), 0..<text.utf8.count)
            return text.contains(":") && (try? reader.timestamp()) != nil ? .timestamp : .varchar
        }
    }

    private static func common(_ first: DataType, _ second: DataType) -> DataType {
        if first == .null { return second }
        if second == .null || first == second { return first }
        return Set([first, second]) == [.bigInt, .double] ? .double : .varchar
    }
}
