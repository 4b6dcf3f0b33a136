public import Base
package import Columnar

/// How a table's files are split: not at all, or by the time in one column.
public struct PartitionSpec: Sendable, Hashable {
    package enum Transform: String, CaseIterable, Sendable {
        case hour, day, month, year
        /// Of a date.
        case identity

        package func applies(to type: DataType?) -> Bool {
            type == .date ? self != .hour : (type == .timestamp || type == .timestampTZ) && self != .identity
        }
    }

    package struct Field: Sendable, Hashable {
        package var source: TableSchema.Field
        package var transform: Transform
        package var name: String
        package var id = PartitionSpec.firstFieldID

        /// With the name that Iceberg's writers would give it.
        package init(_ transform: Transform, of source: TableSchema.Field) {
            (self.transform, self.source) = (transform, source)
            name = transform == .identity ? source.name : "\(source.name)_\(transform.rawValue)"
        }

        /// The partition of a value of the source column; nil for NULL.
        package func partition(of value: Value) -> Int? {
            let days: Int
            switch value {
            case .date(let count): days = Int(count)
            case .timestamp(let micros), .timestampTZ(let micros):
                if transform == .hour {
                    return Int(Int32(clamping: micros.flooredDivision(by: 3_600_000_000).quotient))
                }
                days = Int(micros.flooredDivision(by: 86_400_000_000).quotient)
            default: return nil
            }
            guard transform == .month || transform == .year else { return days }
            let date = CivilDate(daysSinceEpoch: days)
            return transform == .year ? date.year - 1_970 : (date.year - 1_970) * 12 + date.month - 1
        }
    }

    package let field: Field?
    let id: Int
    static let firstFieldID = 1_000

    public static let none = PartitionSpec(nil)

    package init(_ field: Field?, id: Int = 0) { (self.field, self.id) = (field, id) }

    /// Iceberg's `month` transform of `column`.
    public static func month(of column: String, in schema: TableSchema) throws(LeibrixError) -> PartitionSpec {
        guard let field = schema.field(column) else {
            throw LeibrixError(.undefinedColumn, "there is no column \(column) to partition by")
        }
        guard field.type == .date else {
            throw LeibrixError(.typeMismatch, "column \(column) is \(field.type), and only DATE is partitioned by month here")
        }
        return PartitionSpec(Field(.month, of: field))
    }

    var fields: JSON {
        guard let field else { return [] }
        return [
            [
                "source-id": .integer(Int64(field.source.id)), "field-id": .integer(Int64(field.id)),
                "name": .string(field.name), "transform": .string(field.transform.rawValue),
            ]
        ]
    }

    package var json: JSON { ["spec-id": .integer(Int64(id)), "fields": fields] }
    package var lastFieldID: Int { field?.id ?? Self.firstFieldID - 1 }

    /// Months since 1970-01 of a folder's `2026-03`.
    static func month(ofFolderValue text: String) -> Int? {
        let parts = text.split(separator: "-").compactMap { Int($0) }
        guard parts.count == 2, (1...12).contains(parts[1]) else { return nil }
        return (parts[0] - 1_970) * 12 + parts[1] - 1
    }
}
