internal import Base
internal import Columnar

extension JSON {
    /// The type that a number, a boolean or an array of either would have as a constant.
    var suggestedType: DataType? {
        if case .array(let items) = self {
            Self.commonType(of: items).map(DataType.list)
        } else {
            Self.commonType(of: [self])
        }
    }

    private static func commonType(of values: [JSON]) -> DataType? {
        let types: Set<DataType> = Set(
            values.compactMap { value in
                switch value {
                case .null: nil
                case .bool: .boolean
                case .integer(let number): Int32(exactly: number) == nil ? .bigInt : .integer
                case .decimal, .number: .numeric
                case .string, .array, .object: .varchar
                }
            })
        let numbers: [DataType] = [.numeric, .bigInt, .integer]
        return types == [.boolean] ? .boolean : types.isSubset(of: numbers) ? numbers.first(where: types.contains) : nil
    }
}
