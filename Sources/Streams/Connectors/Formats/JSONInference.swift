package import Base
package import Columnar

package enum JSONInference {
    /// Columns that hold all of the sample objects, in the order of first appearance.
    package static func columns(of samples: [JSON], eventTime: String? = nil) -> [DataType.Field] {
        var large: Set<String> = []
        var names: [String] = []
        var types: [String: DataType] = [:]
        for member in samples.flatMap({ $0.members ?? [] }) {
            let key = member.name.lowercased()
            if types[key] == nil { names.append(member.name) }
            if case .integer(let number) = member.value, number.magnitude >= 1_000_000_000 { large.insert(key) }
            types[key] = common(types[key] ?? .null, type(of: member.value))
        }
        return names.map { name in
            let key = name.lowercased()
            let type = types[key].flatMap { $0 == .null ? nil : $0 } ?? .varchar
            // JSON writes the amount 10.00 as 10, so whole samples do not show that a field is whole.
            let isWhole = key == eventTime?.lowercased() || large.contains(key) || isIdentifier(name)
            return DataType.Field(name, type == .bigInt && !isWhole ? .numeric : type)
        }
    }

    private static func isIdentifier(_ name: String) -> Bool {
        name.lowercased() == "id" || name.lowercased().hasSuffix("_id") || name.hasSuffix("Id") || name.hasSuffix("ID")
    }

    private static func type(of value: JSON) -> DataType {
        switch value {
        case .null: return .null
        case .bool: return .boolean
        case .integer: return .bigInt
        case .number, .decimal: return .double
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
