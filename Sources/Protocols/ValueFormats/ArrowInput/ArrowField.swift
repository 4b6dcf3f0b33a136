internal import Base
package import Columnar

/// A field of a client's Arrow schema. The numbers are those of Arrow's Schema.fbs.
package struct ArrowField: Sendable {
    indirect enum Layout {
        case null, boolean
        case fixed(Scalar, bytes: Int)
        case fixedBytes(Int)
        case bytes(offsetBytes: Int)
        case view
        case list(ArrowField, offsetBytes: Int)
        case fixedList(ArrowField, size: Int)
        case dictionary(id: Int, values: ArrowField, indexBytes: Int)
    }

    enum Scalar {
        case signed, unsigned, float, date, interval
        case decimal(scale: Int)
        /// Units are 0 for seconds to 3 for nanoseconds.
        case time(unit: Int)
        case timestamp(unit: Int)
        case duration(unit: Int)
    }

    package let name: String
    /// The SQL type that holds its values.
    package private(set) var type = DataType.varchar
    private(set) var layout = Layout.null

    init(_ field: FlatTable, depth: Int = 0) throws(LeibrixError) {
        let nameBytes = try field.vector(0, itemBytes: 1)
        guard nameBytes.count <= FormatLimits.arrowNameBytesMax else { throw .malformedArrow("a name is too long") }
        guard depth <= FormatLimits.dimensionsMax else { throw .malformedArrow("lists are nested too deeply") }
        name = String(decoding: nameBytes, as: UTF8.self)
        guard let details = try field.table(3) else { throw .malformedArrow("a field has no type") }
        switch try field.number(2, Int8.self) {
        case let kind where [12, 16, 21].contains(kind):
            guard let child = try field.tables(5).first else { throw .malformedArrow("a list has no item type") }
            let item = try ArrowField(child, depth: depth + 1)
            type = .list(item.type)
            layout =
                kind == 16
                ? .fixedList(item, size: try details.number(0, Int32.self))
                : .list(item, offsetBytes: kind == 12 ? 4 : 8)
        case let kind: (type, layout) = try flat(kind, details)
        }
        guard let dictionary = try field.table(4) else { return }
        let indexBytes = try Self.width(bits: dictionary.table(1)?.number(0, Int32.self) ?? 32, most: 64)
        layout = .dictionary(id: try dictionary.number(0, Int64.self), values: self, indexBytes: indexBytes)
    }

    private static func width(bits: Int, most: Int) throws(LeibrixError) -> Int {
        guard (8...most).contains(bits), bits.nonzeroBitCount == 1 else {
            throw .malformedArrow("numbers of \(bits) bits are not supported")
        }
        return bits / 8
    }

    private func flat(_ kind: Int, _ details: FlatTable) throws(LeibrixError) -> (DataType, Layout) {
        func unit(or absent: Int, most: Int = 3) throws(LeibrixError) -> Int {
            let unit = try details.number(0, Int16.self, or: absent)
            guard (0...most).contains(unit) else { throw .malformedArrow("a unit is unknown") }
            return unit
        }
        switch kind {
        case 1: return (.varchar, .null)
        case 2:
            let bytes = try Self.width(bits: details.number(0, Int32.self), most: 64)
            let isSigned = try details.number(1, Int8.self) != 0
            let types: [DataType] = [.smallInt, .smallInt, .integer, .bigInt, .decimal(width: 20, scale: 0)]
            return (
                types[bytes.trailingZeroBitCount + (isSigned ? 0 : 1)],
                .fixed(isSigned ? .signed : .unsigned, bytes: bytes)
            )
        case 3:
            let bytes = 2 << (try unit(or: 0, most: 2))
            return (bytes == 8 ? .double : .real, .fixed(.float, bytes: bytes))
        case 4, 19: return (.blob, .bytes(offsetBytes: kind == 4 ? 4 : 8))
        case 5, 20: return (.varchar, .bytes(offsetBytes: kind == 5 ? 4 : 8))
        case 6: return (.boolean, .boolean)
        case 7:
            let (width, scale) = try (details.number(0, Int32.self), details.number(1, Int32.self))
            guard (1...38).contains(width), (0...width).contains(scale) else { break }
            let bytes = try Self.width(bits: details.number(2, Int32.self, or: 128), most: 128)
            return (.decimal(width: UInt8(width), scale: UInt8(scale)), .fixed(.decimal(scale: scale), bytes: bytes))
        case 8: return (.date, .fixed(.date, bytes: 4 << (try unit(or: 1, most: 1))))
        case 9: return try (.time, .fixed(.time(unit: unit(or: 1)), bytes: unit(or: 1) < 2 ? 4 : 8))
        case 10:
            let hasZone = try !details.vector(1, itemBytes: 1).isEmpty
            return (hasZone ? .timestampTZ : .timestamp, .fixed(.timestamp(unit: try unit(or: 0)), bytes: 8))
        case 11: return (.interval, .fixed(.interval, bytes: 4 << (try unit(or: 0, most: 2))))
        case 15: return (.blob, .fixedBytes(try details.number(0, Int32.self)))
        case 18: return (.interval, .fixed(.duration(unit: try unit(or: 1)), bytes: 8))
        case 23, 24: return (kind == 23 ? .blob : .varchar, .view)
        default: break
        }
        throw LeibrixError(
            .notSupported, "the Arrow type of \"\(name)\" is not supported as input",
            hint: "Send structs, maps, unions and decimals of over 38 digits as text.")
    }

    /// The field of the values of a dictionary that this field uses.
    func dictionary(_ wanted: Int) -> ArrowField? {
        switch layout {
        case .dictionary(let id, let values, _): id == wanted ? values : values.dictionary(wanted)
        case .list(let item, _), .fixedList(let item, _): item.dictionary(wanted)
        default: nil
        }
    }
}
