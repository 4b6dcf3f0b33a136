// The few rows of a point statement as a batch, in one block that is as large as the rows need: per column its cells, from a
// multiple of 16 on, and behind them its validity bits. Longer texts lie behind them, then in more blocks. The batch is this
// object's memory: it is built row by row, and not touched after `finish`.
internal import Base
package import Columnar

/// What rows of certain types look like; made once a statement.
package final class PointLayout: Sendable {
    let types: [DataType]
    let widths: [Int]
    /// Texts and blobs.
    let areTexts: [Bool]
    /// Columns of lists, whose values are gathered boxed.
    let lists: [Int]
    /// Where the columns of a batch of one row lie, and its size behind them.
    let placesOfOne: [Int]

    package init(_ types: [DataType]) {
        self.types = types
        widths = types.map(\.physicalWidth)
        areTexts = types.map { type in
            switch type.base {
            case .varchar, .blob, .bit: true
            default: false
            }
        }
        lists = types.indices.filter { types[$0].isListed }
        placesOfOne = PointBatch.places(widths, capacity: 1)
    }

    /// Whether a batch of points can hold values of the type.
    package static func holds(_ type: DataType) -> Bool {
        switch type.base {
        case .list(let element): element.isListable
        case .array, .structure, .map, .union, .other, .null: false
        default: true
        }
    }
}

extension DataType {
    /// Whether `Batch.rows` can hold lists of it.
    fileprivate var isListable: Bool {
        switch base {
        case .varchar, .boolean, .tinyInt, .smallInt, .integer, .bigInt, .real, .double, .decimal, .date, .time, .timestamp, .timestampTZ, .uuid: true
        default: false
        }
    }

    fileprivate var isListed: Bool {
        if case .list = base { return true }
        return false
    }
}

@safe
package final class PointBatch: @unchecked Sendable {
    private let layout: PointLayout
    private let capacity: Int
    private let block: UnsafeMutableRawPointer
    private let places: [Int]
    /// Where the next long text goes, and how much fits there.
    private var textCursor: UnsafeMutableRawPointer
    private var textRoom: Int
    private var paddedTextBytes = 0
    private var texts: [UnsafeMutableRawPointer] = unsafe []
    /// Columns that hold a NULL.
    private var nullable: [Int] = []
    private(set) var rows = 0
    /// Values of the columns of lists, and what they became.
    private var listed: [[Value]]
    private var listBatches: [Batch] = []

    /// Room for so many rows.
    package init(_ layout: PointLayout, capacity: Int) {
        self.layout = layout
        listed = Array(repeating: [], count: layout.lists.count)
        self.capacity = max(1, capacity)
        places = capacity <= 1 ? layout.placesOfOne : Self.places(layout.widths, capacity: capacity)
        let size = places[layout.widths.count]
        textRoom = max(Self.smallBlockBytes - size, 0)
        unsafe block = UnsafeMutableRawPointer.allocate(byteCount: size + textRoom, alignment: 16)
        unsafe textCursor = block + size
    }

    deinit {
        unsafe block.deallocate()
        for unsafe text in unsafe texts { unsafe text.deallocate() }
    }

    private static func padded(_ bytes: Int) -> Int { (bytes + 15) & ~15 }
    private static func room(_ width: Int, _ capacity: Int) -> Int {
        padded(width * capacity) + padded((capacity + 63) / 64 * 8)
    }

    /// The largest size that malloc serves from a thread's own cache.
    private static let smallBlockBytes = 1_024

    static func places(_ widths: [Int], capacity: Int) -> [Int] {
        var places: [Int] = []
        places.reserveCapacity(widths.count + 1)
        places.append(0)
        for width in widths { places.append(places[places.count - 1] + room(width, capacity)) }
        return places
    }

    private func textSpace(_ bytes: Int) -> UnsafeMutableRawPointer {
        if bytes > textRoom {
            textRoom = max(bytes, Self.smallBlockBytes << min(unsafe texts.count * 2, 4))
            unsafe textCursor = .allocate(byteCount: textRoom, alignment: 1)
            unsafe texts.append(textCursor)
        }
        textRoom -= bytes
        paddedTextBytes += Self.padded(bytes)
        unsafe textCursor += bytes
        return unsafe textCursor - bytes
    }

    func isText(_ column: Int) -> Bool { layout.areTexts[column] }
    func width(_ column: Int) -> Int { layout.widths[column] }

    private func start(_ column: Int) -> UnsafeMutableRawPointer { unsafe block + places[column] }

    package func endRow() { rows += 1 }

    func isList(_ column: Int) -> Bool { !layout.lists.isEmpty && layout.lists.contains(column) }

    func append(_ column: Int, list value: Value) {
        if let place = layout.lists.firstIndex(of: column) { listed[place].append(value) }
    }

    func appendNull(_ column: Int) {
        if isList(column) { return append(column, list: .null) }
        let start = unsafe start(column)
        let width = layout.widths[column]
        unsafe (start + rows * width).initializeMemory(as: UInt8.self, repeating: 0, count: width)
        let bits = unsafe (start + Self.padded(width * capacity)).assumingMemoryBound(to: UInt64.self)
        if !nullable.contains(column) {
            nullable.append(column)
            for word in 0..<(capacity + 63) / 64 { unsafe bits[word] = .max }
        }
        unsafe bits[rows >> 6] &= ~(1 << UInt64(rows & 63))
    }

    /// The stored bits of a fixed-width value.
    func append(_ column: Int, bits: UInt128) {
        let width = layout.widths[column]
        let cell = unsafe start(column) + rows * width
        switch width {
        case 1: unsafe cell.storeBytes(of: UInt8(truncatingIfNeeded: bits), as: UInt8.self)
        case 2: unsafe cell.storeBytes(of: UInt16(truncatingIfNeeded: bits), as: UInt16.self)
        case 4: unsafe cell.storeBytes(of: UInt32(truncatingIfNeeded: bits), as: UInt32.self)
        case 8: unsafe cell.storeBytes(of: UInt64(truncatingIfNeeded: bits), as: UInt64.self)
        default: unsafe cell.storeBytes(of: bits, as: UInt128.self)
        }
    }

    /// A text or blob: up to 12 bytes lie in the cell, longer ones behind a pointer with their first four.
    func append(_ column: Int, bytes: Span<UInt8>) {
        let cell = unsafe start(column) + rows * 16
        unsafe cell.initializeMemory(as: UInt8.self, repeating: 0, count: 16)
        unsafe cell.storeBytes(of: UInt32(bytes.count), as: UInt32.self)
        unsafe bytes.withUnsafeBytes { source in
            guard let start = source.baseAddress else { return }
            if source.count <= 12 { return unsafe (cell + 4).copyMemory(from: start, byteCount: source.count) }
            let long = unsafe textSpace(source.count)
            unsafe long.copyMemory(from: start, byteCount: source.count)
            unsafe (cell + 4).copyMemory(from: start, byteCount: 4)
            unsafe cell.storeBytes(of: UInt(bitPattern: long), toByteOffset: 8, as: UInt.self)
        }
    }

    /// The rows so far.
    package func finish() -> Batch {
        for (column, values) in zip(layout.lists, listed) {
            listBatches.append(Batch.rows(values.map { [$0] }, [.init("", layout.types[column])]))
        }
        let columns = layout.types.indices.map { column -> Column in
            if let place = layout.lists.firstIndex(of: column) { return listBatches[place].columns[0] }
            let start = unsafe start(column)
            let bits = unsafe (start + Self.padded(layout.widths[column] * capacity)).assumingMemoryBound(to: UInt64.self)
            return unsafe Column(
                type: layout.types[column], count: rows, validity: nullable.contains(column) ? UnsafePointer(bits) : nil, data: UnsafeRawPointer(start))
        }
        let batch = Batch(rowCount: rows, columns: columns, owner: self)
        if layout.lists.isEmpty {
            let cells = layout.widths.reduce(0) { $0 + Self.padded($1 * rows) }
            batch.knownCompactBytes = cells + paddedTextBytes + nullable.count * Self.room(0, rows)
        }
        return batch
    }
}
