package import Base
package import Columnar

/// The columns of a Hive-style table. Its files may lack some of them, and have others.
package struct HiveSchema: Sendable, Equatable {
    package struct Column: Sendable, Equatable {
        package let name: String
        /// The type as Hive spells it, such as `array<struct<id:int>>`.
        package let typeName: String

        /// This is nil for a type that is not read.
        package var type: DataType? { HiveType.parse(typeName) }

        /// Whether a cast would silently change a partition's value: it rounds numbers, and drops a time's offset.
        func wouldAlter(_ value: String) -> Bool {
            switch type {
            case .tinyInt?, .smallInt?, .integer?, .bigInt?: return !Self.isNumber(value, scale: 0)
            case .decimal(_, let scale)?: return !Self.isNumber(value, scale: Int(scale))
            case .timestamp?:
                let zone: Substring = value.drop { $0 != ":" }.drop { $0 != "+" && $0 != "-" }
                return zone.contains { $0.isNumber && $0 != "0" }
            default: return false
            }
        }

        /// Java writes small decimals with an exponent, as in 1E-8.
        private static func isNumber(_ text: String, scale: Int) -> Bool {
            let digits: Substring = text.prefix { "+-.0123456789".contains($0) }
            let rest: String = text[digits.endIndex...].lowercased()
            let exponent: Int8? = rest.isEmpty ? 0 : rest.hasPrefix("e") ? Int8(rest.dropFirst()) : nil
            guard let exponent, scale + Int(exponent) >= 0 else { return false }
            return digits.drop { $0 != "." }.dropFirst(1 + scale + Int(exponent)).allSatisfy { $0 == "0" }
        }
    }

    package let columns: [Column]
    package let partitionKeys: [Column]
}

/// The files below a folder, whose name need not tell the partition's values.
package struct HivePartition: Sendable, Equatable {
    /// There is one for each partition key.
    package let values: [String?]
    package let location: String
    /// Why its files cannot be read, which matters only to a dataset that wants it.
    package var refusal: LeibrixError?
}
