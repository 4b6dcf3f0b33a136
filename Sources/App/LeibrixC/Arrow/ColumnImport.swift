// One ArrowArray as a Column. Numbers, dates, microsecond timestamps and the bytes of long strings stay where they are.
// The interface does not tell the sizes of buffers, so those are trusted; offsets, indexes and values are checked.
internal import Base
internal import CLeibrix
internal import Columnar
internal import DuckDBKit

@safe
struct ColumnImport {
    private static let rowsMax = Int64(Int32.max)
    private static let microsPerDay: Int64 = 86_400_000_000

    let array: ArrowArray
    let owner: ImportedArray
    /// The index of the first row in the buffers.
    let start: Int
    let count: Int
    private let bitmap: UnsafeRawPointer?

    init(_ array: ArrowArray, rows: Range<Int>? = nil, owner: ImportedArray) throws(LeibrixError) {
        let (length, offset) = unsafe (array.length, array.offset)
        guard (0...Self.rowsMax).contains(length), (0...Self.rowsMax).contains(offset), rows?.upperBound ?? 0 <= length
        else { throw .malformedArrow("an array's length or offset is out of range") }
        unsafe self.array = array
        self.owner = owner
        start = Int(offset) + (rows?.lowerBound ?? 0)
        count = rows?.count ?? Int(length)
        unsafe bitmap = array.null_count == 0 || array.n_buffers < 1 ? nil : array.buffers?[0]
    }

    var hasNulls: Bool { unsafe bitmap != nil }

    func isValid(_ row: Int) -> Bool {
        guard let bitmap = unsafe bitmap else { return true }
        return unsafe bit(bitmap, row) == 1
    }

    func child(_ index: Int, rows: Range<Int>? = nil) throws(LeibrixError) -> ColumnImport {
        guard unsafe index < array.n_children, let child = unsafe array.children?[index] else {
            throw .malformedArrow("a child array is missing")
        }
        return try unsafe ColumnImport(child.pointee, rows: rows, owner: owner)
    }

    func buffer(_ index: Int, mayBeEmpty: Bool = false) throws(LeibrixError) -> UnsafeRawPointer {
        if unsafe index < array.n_buffers, let buffer = unsafe array.buffers?[index] { return unsafe buffer }
        guard count == 0 || mayBeEmpty else { throw .malformedArrow("a buffer is missing") }
        return unsafe UnsafeRawPointer(owner.allocate(bytes: 16))
    }

    func load<T: BitwiseCopyable>(_ buffer: UnsafeRawPointer, _ row: Int, as _: T.Type) -> T {
        unsafe buffer.loadUnaligned(fromByteOffset: (start + row) * MemoryLayout<T>.size, as: T.self)
    }

    /// An integer of 4 or 8 bytes.
    func integer(_ buffer: UnsafeRawPointer, _ row: Int, width: Int) -> Int {
        unsafe width == 4 ? Int(load(buffer, row, as: Int32.self)) : load(buffer, row, as: Int.self)
    }

    func range(_ offsets: UnsafeRawPointer, _ row: Int, width: Int, end: Int) throws(LeibrixError) -> Range<Int> {
        let (from, to) = unsafe (integer(offsets, row, width: width), integer(offsets, row + 1, width: width))
        guard 0 <= from, from <= to, to <= end else { throw .malformedArrow("an offset is out of range") }
        return from..<to
    }

    /// A column in new memory. `value` gives the bits of each row that is not null, cut to the type's width.
    @inline(__always)
    func converted(
        _ type: DataType, children: [Column] = [], _ value: (Int) throws(LeibrixError) -> Int128
    ) throws(LeibrixError) -> Column {
        let width = type.physicalWidth
        // Each store writes 16 bytes, and the next one overwrites the excess.
        let data = unsafe owner.allocate(bytes: count * width + 16)
        for row in 0..<count {
            unsafe data.storeBytes(of: isValid(row) ? try value(row) : 0, toByteOffset: row * width, as: Int128.self)
        }
        return unsafe Column(type: type, count: count, validity: validity(), data: data, children: children)
    }

    static func words(_ low: Int64, _ high: Int64) -> Int128 { Int128(high) &<< 64 | Int128(UInt64(bitPattern: low)) }

    func column(_ field: ImportedField) throws(LeibrixError) -> Column {
        let type = field.type
        switch field.layout {
        case .null:
            let data = unsafe owner.allocate(bytes: count * type.physicalWidth)
            return unsafe Column(type: type, count: count, validity: validity { _ in false }, data: data)
        case .fixed: return try fixed(type)
        case .bits:
            let bits = try unsafe buffer(1)
            return try converted(type) { unsafe Int128(bit(bits, $0)) }
        case .uuids:
            // Ours are integers with the top bit flipped, so that they sort as their bytes do.
            let values = try unsafe buffer(1)
            return try converted(type) { unsafe load(values, $0, as: Int128.self).bigEndian ^ .min }
        case .intervals:
            let values = try unsafe buffer(1)
            return try converted(type) { row in
                let (monthsAndDays, nanos) = unsafe load(values, row, as: (Int64, Int64).self)
                return Self.words(monthsAndDays, nanos / 1_000)
            }
        case .decimal(let digits): return try decimals(type, digits: digits)
        case .ticks(let width, let times, let over): return try ticks(type, width: width, times: times, over: over)
        case .strings(let width): return try strings(type, offsetWidth: width)
        case .views: return try views(type)
        case .list(let width, let item):
            let (offsets, items) = try unsafe (buffer(1), child(0).column(item))
            return try converted(type, children: [items]) { row throws(LeibrixError) in
                let range = try unsafe range(offsets, row, width: width, end: items.count)
                return Self.words(Int64(range.lowerBound), Int64(range.count))
            }
        case .dictionary(let indexes, let values):
            let dictionary = try unsafe ColumnImport(required(array.dictionary, "a dictionary").pointee, owner: owner)
            return try gathered(dictionary.column(values), by: fixed(indexes))
        }
    }

    private func bit(_ bits: UnsafeRawPointer, _ row: Int) -> UInt8 {
        unsafe bits.load(fromByteOffset: (start + row) >> 3, as: UInt8.self) &>> UInt8((start + row) & 7) & 1
    }

    private func validity() -> UnsafePointer<UInt64>? { unsafe hasNulls ? validity(isValid) : nil }

    /// Arrow's bitmaps are not padded to words, and may start at any bit.
    private func validity(_ isValid: (Int) -> Bool) -> UnsafePointer<UInt64> {
        let size = (count + 63) / 64
        let words = unsafe owner.allocate(bytes: size * 8).bindMemory(to: UInt64.self, capacity: size)
        for row in 0..<count where isValid(row) { unsafe words[row >> 6] |= 1 &<< UInt64(row & 63) }
        return unsafe UnsafePointer(words)
    }

    private func fixed(_ type: DataType) throws(LeibrixError) -> Column {
        let width = type.physicalWidth
        var data = try unsafe buffer(1) + start * width
        if Int(bitPattern: data) % width != 0 {
            let aligned = unsafe owner.allocate(bytes: count * width)
            unsafe aligned.copyMemory(from: data, byteCount: count * width)
            unsafe data = UnsafeRawPointer(aligned)
        }
        return unsafe Column(type: type, count: count, validity: validity(), data: data)
    }

    private func decimals(_ type: DataType, digits: Int) throws(LeibrixError) -> Column {
        let values = try unsafe buffer(1)
        let limit = (0..<digits).reduce(UInt128(1)) { power, _ in power * 10 }
        return try converted(type) { row throws(LeibrixError) in
            let value = unsafe load(values, row, as: Int128.self)
            guard value.magnitude < limit else { throw .malformedArrow("a decimal exceeds its precision") }
            return value
        }
    }

    private func ticks(_ type: DataType, width: Int, times: Int64, over: Int64) throws(LeibrixError) -> Column {
        let values = try unsafe buffer(1)
        let isInterval = type == .interval
        let allowed: ClosedRange<Int64> =
            switch type {
            case .date: -Int64(Int32.max)...Int64(Int32.max)
            case .time: 0...Self.microsPerDay
            default: -Int64.max...Int64.max
            }
        return try converted(type) { row throws(LeibrixError) in
            let (whole, rest) = unsafe Int64(integer(values, row, width: width)).quotientAndRemainder(dividingBy: over)
            let (value, overflows) = (rest < 0 ? whole - 1 : whole).multipliedReportingOverflow(by: times)
            guard !overflows, allowed.contains(value) else {
                throw LeibrixError(.outOfRange, "a value is out of range for \(type)", hint: "Check the column's unit.")
            }
            return isInterval ? Self.words(0, value) : Int128(value)
        }
    }

    private func gathered(_ values: Column, by indexes: Column) throws(LeibrixError) -> Column {
        let width = values.type.physicalWidth
        let (source, data) = try unsafe (required(values.rawData, "a dictionary"), owner.allocate(bytes: count * width))
        var areValid = [Bool](repeating: false, count: count)
        for row in 0..<count {
            let index: Int
            switch indexes.value(at: row) {
            case .integer(let number): index = Int(number)
            case .unsigned(let number): index = Int(clamping: number)
            default: continue
            }
            guard (0..<values.count).contains(index) else { throw .malformedArrow("an index is not in the dictionary") }
            unsafe (data + row * width).copyMemory(from: source + index * width, byteCount: width)
            areValid[row] = values.isValid(index)
        }
        let valid = unsafe areValid.contains(false) ? validity { areValid[$0] } : nil
        return unsafe Column(type: values.type, count: count, validity: valid, data: data, children: values.children)
    }
}
