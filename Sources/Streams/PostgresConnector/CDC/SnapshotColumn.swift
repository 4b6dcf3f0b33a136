// One column of a snapshot, from the binary format of COPY into a batch's layout. Common types are read in their binary
// form. All others are selected as their text, and converted as the log's values are (PostgresTables).
internal import Base
internal import Catalog
internal import Columnar
internal import Mirrors

@safe
final class SnapshotColumn {
    private enum Form {
        /// Big-endian, and otherwise as it is stored: booleans, integers and floats.
        case plain
        case date, timestamp, uuid
        case decimal(digits: Int, scale: Int)
        case text, bytes
        /// An enum's label, which is stored as its position.
        case label
        case converted
    }

    /// From 1970 to 2000, where PostgreSQL's times start.
    private static let epochDays: Int32 = 10_957
    private static let epochMicros = Int64(epochDays) * 86_400_000_000
    private static let powersOfTen: [Int128] = Array(sequence(first: 1) { $0 < Int128.max / 10 ? $0 * 10 : nil })

    private let source: SourceTable.Column
    private let form: Form
    private let labelPositions: [[UInt8]: Int]
    private let isPadded: Bool
    private let width: Int
    private let capacity: Int
    private let values: UnsafeMutableRawPointer
    private let validity: UnsafeMutablePointer<UInt64>
    private var hasNulls = false
    /// What the query selects.
    let expression: String

    /// nil for an array.
    init?(_ source: SourceTable.Column, capacity: Int) {
        if case .list = source.type.base { return nil }
        (self.source, self.capacity, isPadded) = (source, capacity, source.paddedLength != nil)
        (form, expression) = Self.plan(source)
        labelPositions = Dictionary((source.labels ?? []).enumerated().map { (Array($1.utf8), $0) }) { $1 }
        width = source.storedType.physicalWidth
        unsafe values = .allocate(byteCount: capacity * 16, alignment: 16)
        unsafe validity = .allocate(capacity: (capacity + 63) / 64)
        unsafe validity.initialize(repeating: .max, count: (capacity + 63) / 64)
    }

    deinit {
        unsafe values.deallocate()
        unsafe validity.deallocate()
    }

    /// The casts change nothing, but fix the form in which a column arrives even if it was altered meanwhile.
    private static func plan(_ column: SourceTable.Column) -> (Form, String) {
        let name = sqlIdentifier(column.name)
        func cast(_ type: String) -> String { "\(name)::pg_catalog.\(type)" }
        switch (UInt32(column.declared.prefix { $0 != " " }) ?? 0, column.type.base) {
        case (16, .boolean): return (.plain, cast("bool"))
        case (21, .smallInt): return (.plain, cast("int2"))
        case (23, .integer): return (.plain, cast("int4"))
        case (20, .bigInt): return (.plain, cast("int8"))
        case (700, .real): return (.plain, cast("float4"))
        case (701, .double): return (.plain, cast("float8"))
        case (1082, .date): return (.date, cast("date"))
        case (1114, .timestamp): return (.timestamp, cast("timestamp"))
        case (1184, .timestampTZ): return (.timestamp, cast("timestamptz"))
        case (2950, .uuid): return (.uuid, cast("uuid"))
        case (1700, .decimal(let digits, let scale)):
            return (.decimal(digits: Int(digits), scale: Int(scale)), cast("numeric"))
        case (25, .varchar), (1043, .varchar), (1700, .varchar): return (.text, cast("text"))
        case (1042, .varchar): return (.text, cast("bpchar"))
        case (_, .blob): return (.bytes, cast("bytea"))
        default:
            // concat() calls the type's output function, which a cast to text does not always do.
            let text = "CASE WHEN pg_catalog.num_nulls(\(name)) = 0 THEN pg_catalog.concat(\(name)) END"
            if column.labels != nil { return (.label, text) }
            return (column.type.base == .varchar ? .text : .converted, text)
        }
    }

    /// Valid until the next row is stored.
    func column(rows: Int) -> Column {
        unsafe Column(
            type: source.storedType, count: rows, validity: hasNulls ? UnsafePointer(validity) : nil,
            data: UnsafeRawPointer(values))
    }

    func reset() {
        if hasNulls { unsafe validity.update(repeating: .max, count: (capacity + 63) / 64) }
        hasNulls = false
    }

    func storeNull(at row: Int) {
        hasNulls = true
        unsafe validity[row >> 6] &= ~(1 << UInt64(row & 63))
        unsafe (values + row * width).initializeMemory(as: UInt8.self, repeating: 0, count: width)
    }

    /// Long text goes to `heap`, which has room for three times the field. Throws `incompatibleSchema`.
    func store(_ field: UnsafeRawBufferPointer, at row: Int, heap: inout UnsafeMutableRawPointer) throws(LeibrixError) {
        switch form {
        case .plain: storeBits(try unsafe bigEndian(field), at: row)
        case .uuid: storeBits(try unsafe bigEndian(field) ^ (1 << 127), at: row)
        case .date:
            let days = Int32(truncatingIfNeeded: try unsafe bigEndian(field))
            if days == .max || days == .min { return try convert(days > 0 ? "infinity" : "-infinity", at: row) }
            storeBits(UInt128(truncatingIfNeeded: days &+ Self.epochDays), at: row)
        case .timestamp:
            let micros = Int64(truncatingIfNeeded: try unsafe bigEndian(field))
            if micros == .max || micros == .min { return try convert(micros > 0 ? "infinity" : "-infinity", at: row) }
            guard micros < .max - Self.epochMicros else { throw unfit(UnfitValue.lateTimestamp.reason) }
            storeBits(UInt128(truncatingIfNeeded: micros + Self.epochMicros), at: row)
        case .decimal(let digits, let scale): try unsafe storeDecimal(field, digits: digits, scale: scale, at: row)
        case .bytes: unsafe storeBytes(field, at: row, heap: &heap)
        case .text: unsafe storeText(field, at: row, heap: &heap)
        case .label:
            // The label was added or renamed after the table was described.
            guard let position = labelPositions[unsafe Array(field)] else { throw .scanYielded }
            storeBits(UInt128(position), at: row)
        case .converted: try convert(unsafe String(decoding: field, as: UTF8.self), at: row)
        }
    }

    @inline(__always)
    private func bigEndian(_ field: UnsafeRawBufferPointer) throws(LeibrixError) -> UInt128 {
        guard field.count == width else { throw LogReader.malformed }
        return switch width {
        case 1: UInt128(unsafe field[0])
        case 2: UInt128(UInt16(bigEndian: unsafe field.loadUnaligned(as: UInt16.self)))
        case 4: UInt128(UInt32(bigEndian: unsafe field.loadUnaligned(as: UInt32.self)))
        case 8: UInt128(UInt64(bigEndian: unsafe field.loadUnaligned(as: UInt64.self)))
        default: UInt128(bigEndian: unsafe field.loadUnaligned(as: UInt128.self))
        }
    }

    /// Writes 16 bytes whatever the width: the rows behind this one are not stored yet, and there is room.
    @inline(__always)
    private func storeBits(_ bits: UInt128, at row: Int) {
        unsafe values.storeBytes(of: bits, toByteOffset: row * width, as: UInt128.self)
    }

    private func convert(_ text: String, at row: Int) throws(LeibrixError) {
        guard let bits = try source.value(postgres: text).physicalBits(source.type.base) else {
            throw unfit("it does not fit the type \(source.type)")
        }
        storeBits(bits, at: row)
    }

    /// i16 digits · i16 weight of the first · u16 sign · u16 display scale · the digits, of base 10,000.
    private func storeDecimal(_ field: UnsafeRawBufferPointer, digits: Int, scale: Int, at row: Int)
        throws(LeibrixError)
    {
        func word(_ place: Int) -> UInt16 {
            UInt16(bigEndian: unsafe field.loadUnaligned(fromByteOffset: place * 2, as: UInt16.self))
        }
        guard field.count >= 8, field.count == 8 + 2 * Int(word(0)) else { throw LogReader.malformed }
        guard word(2) == 0 || word(2) == 0x4000 else { return try convert("NaN", at: row) }
        let powers = Self.powersOfTen
        var (sum, exponent) = (Int128(0), 4 * Int(Int16(bitPattern: word(1))) + scale)
        for place in 4..<field.count / 2 {
            let digit = Int(word(place))
            defer { exponent -= 4 }
            if digit == 0 { continue }
            guard digit < 10_000, exponent > -4, exponent < digits, Int128(digit) < powers[min(digits - exponent, 4)],
                exponent >= 0 || digit % Int(powers[-exponent]) == 0
            else { throw unfit("a number has more digits than \(source.type)") }
            sum &+= exponent >= 0 ? Int128(digit) &* powers[exponent] : Int128(digit / Int(powers[-exponent]))
        }
        storeBits(UInt128(truncatingIfNeeded: word(2) == 0 ? sum : -sum), at: row)
    }

    private func storeText(_ field: UnsafeRawBufferPointer, at row: Int, heap: inout UnsafeMutableRawPointer) {
        var count = field.count
        while isPadded, count > 0, unsafe field[count - 1] == 32 { count -= 1 }
        let text = unsafe UnsafeRawBufferPointer(rebasing: field[..<count])
        if unsafe text.reduce(0, |) < 0x80 { return unsafe storeBytes(text, at: row, heap: &heap) }
        // PostgreSQL does not check what it has stored. Invalid UTF-8 is repaired, as it is in the log.
        var repaired = unsafe String(decoding: text, as: UTF8.self)
        repaired.withUTF8 { unsafe storeBytes(UnsafeRawBufferPointer($0), at: row, heap: &heap) }
    }

    /// The length, then up to twelve bytes, or four bytes and the address of all.
    private func storeBytes(_ bytes: UnsafeRawBufferPointer, at row: Int, heap: inout UnsafeMutableRawPointer) {
        storeBits(UInt128(UInt32(bytes.count)), at: row)
        guard let start = bytes.baseAddress else { return }
        let entry = unsafe values + row * 16
        unsafe (entry + 4).copyMemory(from: start, byteCount: bytes.count <= 12 ? bytes.count : 4)
        guard bytes.count > 12 else { return }
        unsafe heap.copyMemory(from: start, byteCount: bytes.count)
        unsafe entry.storeBytes(of: UInt(bitPattern: heap), toByteOffset: 8, as: UInt.self)
        unsafe heap += bytes.count
    }

    private func unfit(_ reason: String) -> LeibrixError {
        LeibrixError(.incompatibleSchema, "column \"\(source.name)\" has a value that cannot be mirrored: \(reason)")
    }
}
