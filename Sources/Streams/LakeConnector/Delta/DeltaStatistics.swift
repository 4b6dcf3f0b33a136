internal import Base
internal import Columnar
internal import IcebergWriter

/// The `stats` of an `add` action, by which readers skip files.
enum DeltaStatistics {
    /// As many as Delta's own writers index.
    private static let columnsMax = 32

    static func text(of file: DataFile, _ fields: [TableSchema.Field]) -> String {
        var (lower, upper, nulls) = ([String](), [String](), [String]())
        for field in fields.prefix(columnsMax) {
            guard let metrics = file.columns.first(where: { $0.fieldID == field.id }) else { continue }
            let name = JSON.string(field.name).text()
            if let count = metrics.nulls { nulls.append("\(name):\(count)") }
            guard let low = metrics.lower.flatMap({ bound($0, field.type, isUpper: false) }),
                let high = metrics.upper.flatMap({ bound($0, field.type, isUpper: true) })
            else {
                if field.type == .blob || metrics.nulls == file.records { continue }
                // delta-rs skips a file that has bounds, but none for the column in a filter.
                return #"{"numRecords":\#(file.records)}"#
            }
            lower.append("\(name):\(low)")
            upper.append("\(name):\(high)")
        }
        let objects = [lower, upper, nulls].map { "{" + $0.joined(separator: ",") + "}" }
        return
            #"{"numRecords":\#(file.records),"minValues":\#(objects[0]),"maxValues":\#(objects[1]),"nullCount":\#(objects[2])}"#
    }

    /// JSON text, from Iceberg's bytes of a bound; nil where readers could take it for another value.
    private static func bound(_ bytes: [UInt8], _ type: DataType, isUpper: Bool) -> String? {
        func signed(bigEndian bytes: [UInt8]) -> Int128 {
            bytes.reduce(bytes.first ?? 0 < 0x80 ? 0 : -1) { $0 << 8 | Int128($1) }
        }
        var number: Int64 { Int64(truncatingIfNeeded: signed(bigEndian: bytes.reversed())) }
        switch type {
        case .tinyInt, .smallInt, .integer, .bigInt: return String(number)
        case .boolean: return number == 0 ? "false" : "true"
        case .real:
            let value = Double(Float(bitPattern: UInt32(truncatingIfNeeded: number)))
            return value.isFinite ? "\(value)" : nil
        case .double:
            let value = Double(bitPattern: UInt64(bitPattern: number))
            return value.isFinite ? "\(value)" : nil
        // Readers parse JSON numbers as doubles, so the bound is rounded outwards to 15 digits.
        case .decimal(let width, let scale):
            let digits = signed(bigEndian: bytes)
            let unit = String(digits.magnitude).dropFirst(15).reduce(Int128(1)) { unit, _ in unit * 10 }
            let rounded = (digits + (isUpper ? unit - 1 : 0)).flooredDivision(by: unit).quotient * unit
            return String(rounded.magnitude).count <= Int(width) ? Value.decimalText(rounded, scale: scale) : nil
        case .varchar: return JSON.string(String(decoding: bytes, as: UTF8.self)).text()
        case .date:
            return (-719_162...2_932_896).contains(number) ? "\"\(CivilDate(daysSinceEpoch: Int(number)).iso)\"" : nil
        case .timestamp, .timestampTZ:
            // Readers parse the years 1 to 9999 only, so the last millisecond is not rounded up.
            let readable: ClosedRange<Int64> = -62_135_596_800_000_000...253_402_300_799_999_999
            guard readable.contains(number) else { return nil }
            let millis = (number + (isUpper ? 999 : 0)).flooredDivision(by: 1_000).quotient
            let micros = min(millis * 1_000, readable.upperBound)
            let text = MomentText.timestamp(micros, .signed).split(separator: " ").joined(separator: "T")
            return "\"\(text)\(type == .timestampTZ ? "Z" : "")\""
        default: return nil
        }
    }
}
