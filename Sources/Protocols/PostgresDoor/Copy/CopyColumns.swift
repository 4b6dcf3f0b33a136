// COPY's rows as columns: a field goes from the client's bytes into its cell, without a value or an array a row in between. Columns
// take up to `DoorLimits.copyRowsAtOnce` rows and are handed over as a batch.
//
// `append(line:)` reads what most lines are: fields without escapes, whole numbers of their column's range, texts of valid UTF-8.
// It returns false, with nothing changed, for all else, which is decoded as parameters are and comes by `append(values:)`.
internal import Base
internal import Columnar
internal import PostgresInput

/// The rows of a COPY as they come to a statement, in order.
enum CopyRows {
    case batch(Batch)
    case values([[Value]])
}

final class CopyColumns {
    private let columns: [CopyColumn]
    private(set) var count = 0
    /// At least the bytes of the long texts in all columns.
    private var textBytes = 0

    /// nil with a nested type.
    init?(_ types: [DataType]) {
        guard !types.isEmpty, types.allSatisfy({ CopyColumn.holds($0) }) else { return nil }
        columns = types.map { CopyColumn($0, capacity: DoorLimits.copyRowsAtOnce) }
    }

    var isFull: Bool { count == DoorLimits.copyRowsAtOnce || textBytes >= DoorLimits.copyTextBytesAtOnce }

    /// A line without its end. A text with a `special` byte, a quote or an escape, is left to others. The columns must not be full.
    func append(line: UnsafeRawBufferPointer, delimiter: UInt8, special: UInt8, null: [UInt8]) -> Bool {
        var start = 0
        for place in columns.indices {
            var end = start
            while end < line.count, unsafe line[end] != delimiter { end &+= 1 }
            let isLast = place == columns.count - 1
            // A field too few, or too many.
            guard isLast == (end == line.count) else { return false }
            let field = unsafe UnsafeRawBufferPointer(rebasing: line[start..<end])
            guard unsafe columns[place].append(field, special: special, null: null, at: count) else { return false }
            start = end + 1
        }
        textBytes += line.count
        count += 1
        return true
    }

    /// One value a column.
    func append(values: [Value]) -> Bool {
        for (column, value) in zip(columns, values) where !column.append(value, at: count) { return false }
        textBytes = columns.reduce(0) { $0 + $1.textBytes }
        count += 1
        return true
    }

    /// The rows since the last call; nil for none.
    func take() -> Batch? {
        guard count > 0 else { return nil }
        defer { (count, textBytes) = (0, 0) }
        let taken = columns.map { $0.take(count) }
        return Batch(rowCount: count, columns: taken.map(\.column), owner: CopiedMemory(taken.map(\.memory)))
    }
}

/// What the columns of a batch point into.
private final class CopiedMemory: Sendable {
    let parts: [CopyMemory]
    init(_ parts: [CopyMemory]) { self.parts = parts }
}

@safe
private final class CopyMemory: @unchecked Sendable {
    let values: UnsafeMutableRawPointer
    let validity: UnsafeMutablePointer<UInt64>
    /// Texts of more than 12 bytes, one behind the other.
    var heap: [UInt8] = []

    init(bytes: Int, words: Int) {
        unsafe values = .allocate(byteCount: max(bytes, 16), alignment: 16)
        unsafe validity = .allocate(capacity: words)
        unsafe validity.initialize(repeating: .max, count: words)
    }

    deinit {
        unsafe values.deallocate()
        unsafe validity.deallocate()
    }
}

@safe
private final class CopyColumn {
    private enum Form { case integer(Int64), text, other }

    private let type: DataType
    private let capacity: Int
    private let width: Int
    private let form: Form
    private var memory: CopyMemory
    private var hasNulls = false

    static func holds(_ type: DataType) -> Bool {
        switch type.base {
        case .list, .map, .structure, .union, .array, .null, .other, .bit: false
        default: true
        }
    }

    init(_ type: DataType, capacity: Int) {
        self.type = type
        self.capacity = capacity
        width = type.physicalWidth
        form = PlainInteger.limit(type).map { .integer($0) } ?? (type == .varchar ? .text : .other)
        memory = CopyMemory(bytes: capacity * width, words: (capacity + 63) / 64)
    }

    var textBytes: Int { memory.heap.count }

    func append(_ field: UnsafeRawBufferPointer, special: UInt8, null: [UInt8], at row: Int) -> Bool {
        if field.count == null.count, unsafe field.elementsEqual(null) {
            setNull(row)
            return true
        }
        setValid(row)
        switch form {
        case .integer(let limit):
            guard let number = unsafe PlainInteger.value(Span(_unsafeBytes: field), limit: limit) else { return false }
            let cell = unsafe memory.values + row &* width
            switch width {
            case 2: unsafe cell.storeBytes(of: Int16(truncatingIfNeeded: number), as: Int16.self)
            case 4: unsafe cell.storeBytes(of: Int32(truncatingIfNeeded: number), as: Int32.self)
            default: unsafe cell.storeBytes(of: number, as: Int64.self)
            }
            return true
        case .text: return unsafe Self.isPlainText(field, special) && setText(field, row)
        case .other: return false
        }
    }

    func append(_ value: Value, at row: Int) -> Bool {
        if value.isNull {
            setNull(row)
            return true
        }
        setValid(row)
        switch (value, type.base) {
        case (.string(var text), .varchar): return text.withUTF8 { bytes in unsafe setText(UnsafeRawBufferPointer(bytes), row) }
        case (.blob(let bytes), .blob): return unsafe bytes.withUnsafeBytes { unsafe setText($0, row) }
        case (.decimal(let digits, _, let given), .decimal(let precision, let scale)):
            guard let scaled = Self.scaled(digits, given, precision, scale) else { return false }
            setBits(UInt128(truncatingIfNeeded: scaled), row)
            return true
        case (_, .varchar), (_, .blob), (_, .decimal): return false
        default: break
        }
        guard let bits = value.physicalBits(type.base) else { return false }
        setBits(bits, row)
        return true
    }

    /// The digits in the column's scale; nil for what has to be rounded, or refused.
    private static func scaled(_ digits: Int128, _ given: UInt8, _ precision: UInt8, _ scale: UInt8) -> Int128? {
        guard given <= scale else { return nil }
        var (digits, room) = (digits, Int(precision))
        for _ in given..<scale {
            let (product, overflow) = digits.multipliedReportingOverflow(by: 10)
            guard !overflow else { return nil }
            digits = product
        }
        var left = digits.magnitude
        while left > 0 {
            left /= 10
            room -= 1
        }
        return room >= 0 ? digits : nil
    }

    private func setBits(_ bits: UInt128, _ row: Int) {
        unsafe withUnsafeBytes(of: bits) { unsafe (memory.values + row &* width).copyMemory(from: $0.baseAddress!, byteCount: width) }
    }

    private func setValid(_ row: Int) {
        if hasNulls { unsafe memory.validity[row &>> 6] |= 1 &<< UInt64(row & 63) }
    }

    private func setNull(_ row: Int) {
        hasNulls = true
        unsafe memory.validity[row &>> 6] &= ~(1 &<< UInt64(row & 63))
        unsafe (memory.values + row &* width).initializeMemory(as: UInt8.self, repeating: 0, count: width)
    }

    /// Up to 12 bytes lie in the cell; a longer text's place in the heap becomes its address in `take`.
    private func setText(_ text: UnsafeRawBufferPointer, _ row: Int) -> Bool {
        let cell = unsafe memory.values + row &* 16
        unsafe cell.storeBytes(of: UInt128(text.count), as: UInt128.self)
        guard let start = text.baseAddress else { return true }
        if text.count <= 12 {
            unsafe (cell + 4).copyMemory(from: start, byteCount: text.count)
        } else {
            unsafe (cell + 4).copyMemory(from: start, byteCount: 4)
            unsafe cell.storeBytes(of: UInt64(memory.heap.count), toByteOffset: 8, as: UInt64.self)
            unsafe memory.heap.append(contentsOf: text)
        }
        return true
    }

    func take(_ count: Int) -> (column: Column, memory: CopyMemory) {
        let taken = memory
        if !taken.heap.isEmpty {
            // Nothing is appended to this heap any more: it stays where it is.
            let base = unsafe taken.heap.withUnsafeBytes { UInt64(UInt(bitPattern: $0.baseAddress!)) }
            for row in 0..<count {
                let cell = unsafe taken.values + row &* 16
                guard unsafe cell.load(as: UInt32.self) > 12 else { continue }
                unsafe cell.storeBytes(of: base + cell.load(fromByteOffset: 8, as: UInt64.self), toByteOffset: 8, as: UInt64.self)
            }
        }
        let column = unsafe Column(
            type: type, count: count, validity: hasNulls ? UnsafePointer(taken.validity) : nil, data: UnsafeRawPointer(taken.values))
        hasNulls = false
        memory = CopyMemory(bytes: capacity * width, words: (capacity + 63) / 64)
        return (column, taken)
    }

    /// Valid UTF-8 without the special byte and without the byte 0.
    private static func isPlainText(_ field: UnsafeRawBufferPointer, _ special: UInt8) -> Bool {
        var all: UInt8 = 0
        for unsafe byte in unsafe field {
            if byte == special || byte == 0 { return false }
            all |= byte
        }
        return unsafe all < 0x80 || String(validating: field, as: UTF8.self) != nil
    }
}
