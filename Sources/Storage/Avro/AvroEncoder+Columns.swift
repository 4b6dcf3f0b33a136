// Rows as Avro records in which every field may be null.
package import Base
package import Columnar

extension AvroEncoder {
    /// The schema of what `column` writes. Throws `invalidName` for a name that Avro does not allow.
    package static func schema(named name: String, _ columns: [DataType.Field]) throws(LeibrixError) -> JSON {
        let fields = try columns.map { (column) throws(LeibrixError) -> JSON in
            guard column.name.allSatisfy(\.isASCII), sqlIdentifierIfNeeded(column.name.lowercased()).first != "\""
            else {
                throw LeibrixError(
                    .invalidName, "\"\(column.name)\" is not a valid Avro name",
                    hint: "Rename it with AS: letters, digits and underscores.")
            }
            return ["name": .string(column.name), "type": ["null", schema(of: column.type)], "default": .null]
        }
        return ["type": "record", "name": .string(name), "namespace": "leibrix", "fields": .array(fields)]
    }

    private static func schema(of type: DataType) -> JSON {
        switch type.base {
        case .boolean: "boolean"
        case .tinyInt, .smallInt, .integer, .unsignedTinyInt, .unsignedSmallInt: "int"
        case .bigInt, .unsignedInteger: "long"
        case .hugeInt, .unsignedBigInt: schema(of: .decimal(width: 38, scale: 0))
        case .real: "float"
        case .double: "double"
        case .blob: "bytes"
        case .decimal(let width, let scale):
            [
                "type": "bytes", "logicalType": "decimal", "precision": .integer(Int64(width)),
                "scale": .integer(Int64(scale)),
            ]
        case .uuid: ["type": "string", "logicalType": "uuid"]
        case .date: ["type": "int", "logicalType": "date"]
        case .time: ["type": "long", "logicalType": "time-micros"]
        case .timestamp: ["type": "long", "logicalType": "local-timestamp-micros"]
        case .timestampTZ: ["type": "long", "logicalType": "timestamp-micros"]
        default: "string"
        }
    }

    package mutating func column(_ value: Value, of type: DataType) {
        int(value.isNull ? 0 : 1)
        switch value {
        case .null: break
        case .boolean(let flag): boolean(flag)
        case .integer(let number), .time(let number), .timestamp(let number), .timestampTZ(let number): long(number)
        case .unsigned(let number):
            if type.base == .unsignedBigInt { decimal(Int128(number)) } else { long(Int64(number)) }
        case .date(let days): long(Int64(days))
        case .hugeInt(let digits), .decimal(let digits, _, _): decimal(digits)
        case .real(let number): raw(Self.littleEndian(number.bitPattern))
        case .double(let number): raw(Self.littleEndian(number.bitPattern))
        case .blob(let bytes): blob(bytes)
        default: string(value.shownText)
        }
    }

    private mutating func decimal(_ digits: Int128) {
        let count = (128 - digits.magnitude.leadingZeroBitCount) / 8 + 1
        blob(Self.littleEndian(digits).prefix(count).reversed())
    }

    private static func littleEndian(_ bits: some FixedWidthInteger) -> [UInt8] {
        stride(from: 0, to: bits.bitWidth, by: 8).map { UInt8(truncatingIfNeeded: bits >> $0) }
    }
}
