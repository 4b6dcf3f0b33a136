// Messages of Arrow's IPC stream format (arrow.apache.org/docs/format/Columnar.html), version 5.
//
//   0xFFFFFFFF, u32 length, metadata as a FlatBuffer, body: each column's buffers, parents before children, padded to eight bytes
package import Base
package import Columnar
package import Doorway
package import Reactor

package struct ArrowMessage {
    package static let end: [UInt8] = [0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0]
    private static let bodyBytesMax = 1 << 30

    private let context: FormatContext
    private let bytesMax: Int
    var nodes: [(rows: Int, nulls: Int)] = []
    private(set) var buffers: [(offset: Int, bytes: Int)] = []
    private let body: ByteBuffer

    init(_ context: FormatContext, bytesMax: Int = bodyBytesMax, body: ByteBuffer = ByteBuffer()) {
        (self.context, self.bytesMax, self.body) = (context, bytesMax, body)
        body.discardContents()
    }

    package static func schema(_ columns: [ResultColumn]) -> [UInt8] {
        schema(
            fields: columns.map { column in
                let type = ArrowType.of(column.type)
                guard case .decimal(let width, let scale) = column.type else { return type.field(column.name) }
                // Flight's JDBC driver takes these from the metadata, and not from the type.
                return type.field(
                    column.name,
                    metadata: ["ARROW:FLIGHT:SQL:PRECISION": "\(width)", "ARROW:FLIGHT:SQL:SCALE": "\(scale)"])
            })
    }

    static func schema(fields: [FlatBuffer]) -> [UInt8] { head(kind: 1, .table([nil, .tables(fields)]), bodyBytes: 0) }

    /// A whole batch as one message.
    package static func rows(_ batch: Batch, as columns: [ResultColumn], _ context: FormatContext) throws(LeibrixError)
        -> [UInt8]
    {
        var message = ArrowMessage(context)
        try message.add(batch, 0..<batch.rowCount, as: columns)
        return message.recordBatch(rows: batch.rowCount)
    }

    /// The first of `rows`, as many as fit `FormatLimits.arrowBatchBytes` and at least one. The message is `head`
    /// followed by what `body` then holds.
    package static func prefix(
        of batch: Batch, _ rows: Range<Int>, as columns: [ResultColumn], _ context: FormatContext, body: ByteBuffer
    ) throws(LeibrixError) -> (head: [UInt8], rows: Int) {
        var rows = rows
        while true {
            var message = ArrowMessage(
                context, bytesMax: rows.count > 1 ? FormatLimits.arrowBatchBytes : bodyBytesMax, body: body)
            do throws(LeibrixError) {
                try message.add(batch, rows, as: columns)
                return (message.recordBatchHead(rows: rows.count), rows.count)
            } catch {
                guard error == tooLarge, rows.count > 1 else { throw error }
                rows = rows.prefix(rows.count / 2)
            }
        }
    }

    mutating func add(_ batch: Batch, _ rows: Range<Int>, as columns: [ResultColumn]) throws(LeibrixError) {
        for (column, told) in zip(batch.columns, columns) {
            guard
                ArrowType.of(told.type).kind == .text || Self.fits(column.type, told.type)
                    || told.type == ArrowNumeric.type || told.type == ArrowNumeric.replacing(in: column.type.base)
                    || column.type == .numeric && ArrowType.of(told.type).kind == .decimal
            else {
                throw LeibrixError(
                    .typeMismatch, "column \"\(told.name)\" was described as \(told.type), and is \(column.type)",
                    hint: "Cast it.")
            }
            try add(column, rows, as: told.type)
        }
    }

    /// Decimals of every width are sent with 128 bits.
    private static func fits(_ type: DataType, _ told: DataType) -> Bool {
        if case .decimal(_, let scale) = type, case .decimal(_, scale) = told { true } else { type.base == told }
    }

    func recordBatch(rows: Int) -> [UInt8] { recordBatchHead(rows: rows) + body.bytes(at: 0, count: body.count) }

    private func recordBatchHead(rows: Int) -> [UInt8] {
        Self.head(kind: 3, .table([.number(rows), .pairs(nodes), .pairs(buffers)]), bodyBytes: body.count)
    }

    private static func head(kind: Int, _ header: FlatBuffer, bodyBytes: Int) -> [UInt8] {
        let metadata = FlatBuffer.table([.number(4), .number(kind), header, .number(bodyBytes)]).bytes
        var head = Array(end[..<4])
        head.append(little: UInt32(metadata.count))
        return head + metadata
    }

    private mutating func add(_ column: Column, _ rows: some Collection<Int>, as told: DataType) throws(LeibrixError) {
        let kind: ArrowType.Kind = ArrowType.of(told).kind
        let nulls = column.hasNulls ? rows.count { !column.isValid($0) } : 0
        nodes.append((rows.count, nulls))
        if nulls == 0 { buffers.append((body.count, 0)) } else { addBits(rows, column.isValid) }
        switch kind {
        case .boolean: addBits(rows) { column.isValid($0) && column.load($0, as: UInt8.self) != 0 }
        case .text, .binary: try addStrings(column, rows)
        case .interval: try addIntervals(column, rows)
        case .decimal where !Self.fits(column.type, told): try addNumerics(column, rows, as: told)
        case .structure:
            for (child, type) in zip(column.children, Self.children(of: told)) { try add(child, rows, as: type) }
        case .list, .map:
            var (items, offsets) = ([Int](), [Int32(0)])
            for row in rows {
                if column.isValid(row) {
                    if case .array(_, let size) = column.type {
                        items += row * size..<(row + 1) * size
                    } else {
                        items += column.listRange(at: row)
                    }
                }
                offsets.append(Int32(clamping: items.count))
            }
            addBuffer(offsets)
            try add(column.children[0], items, as: Self.children(of: told)[0])
        default:
            if column.type.base == .hugeInt {
                for row in rows where column.isValid(row) {
                    try ArrowNumeric.requireFit(hugeInt: column.load(row, as: Int128.self))
                }
            }
            switch column.type.physicalWidth {
            case 1: addNumbers(column, rows, Int8.self, kind)
            case 2: addNumbers(column, rows, Int16.self, kind)
            case 4: addNumbers(column, rows, Int32.self, kind)
            case 8: addNumbers(column, rows, Int64.self, kind)
            default: addNumbers(column, rows, Int128.self, kind)
            }
        }
        guard body.count <= bytesMax else { throw Self.tooLarge }
    }

    private static func children(of type: DataType) -> [DataType] {
        switch type {
        case .list(let element), .array(let element, _): [element]
        case .structure(let fields): fields.map(\.type)
        case .map(let key, let value): [.structure([.init("key", key), .init("value", value)])]
        default: []
        }
    }

    private mutating func addNumerics(_ column: Column, _ rows: some Collection<Int>, as told: DataType)
        throws(LeibrixError)
    {
        let scale: Int = if case .decimal(_, let scale) = told { Int(scale) } else { 0 }
        let text = ByteBuffer()
        var values: [Int128] = []
        for row in rows {
            text.truncate(to: 0)
            if column.isValid(row) { ValueText(context: context).append(column, row, to: text) }
            values.append(
                text.isEmpty ? 0 : try ArrowNumeric.unscaled(text.bytes(at: 0, count: text.count), scale: scale))
        }
        addBuffer(values)
    }

    private static let tooLarge = LeibrixError(
        .limitExceeded, "a batch of rows has more than 1 GB", hint: "Use COPY's binary format for such values.")

    /// What lies under a NULL is whatever the memory held before, and does not leave the process.
    private mutating func addNumbers<T: FixedWidthInteger & BitwiseCopyable>(
        _ column: Column, _ rows: some Collection<Int>, _: T.Type, _ kind: ArrowType.Kind
    ) {
        let hasNulls = column.hasNulls
        func value(_ row: Int) -> T { hasNulls && !column.isValid(row) ? 0 : column.load(row, as: T.self) }
        if kind == .decimal {
            addBuffer(rows) { Int128(truncatingIfNeeded: value($0)) }
        } else {
            addBuffer(rows, value)
        }
    }

    private mutating func addIntervals(_ column: Column, _ rows: some Collection<Int>) throws(LeibrixError) {
        var words: [Int64] = []
        for row in rows {
            let (monthsAndDays, micros) = column.isValid(row) ? column.load(row, as: (Int64, Int64).self) : (0, 0)
            let (nanos, overflows) = micros.multipliedReportingOverflow(by: 1_000)
            guard !overflows else {
                throw LeibrixError(
                    .outOfRange, "an interval has more hours than Arrow's can", hint: "Apply justify_hours() to it.")
            }
            words += [monthsAndDays, nanos]
        }
        addBuffer(words)
    }

    private mutating func addStrings(_ column: Column, _ rows: some Collection<Int>) throws(LeibrixError) {
        if column.type == .varchar || column.type == .blob { return try addStoredStrings(column, rows) }
        let text = ByteBuffer()
        var offsets = [Int32(0)]
        for row in rows {
            if column.isValid(row) { ValueText(context: context).append(column, row, to: text) }
            guard text.count <= bytesMax else { throw Self.tooLarge }
            offsets.append(Int32(text.count))
        }
        addBuffer(offsets)
        addBuffer(text.isEmpty ? [] : text.bytes(at: 0, count: text.count))
    }

    /// The offsets give the size, so the bytes are copied once, straight into the body.
    private mutating func addStoredStrings(_ column: Column, _ rows: some Collection<Int>) throws(LeibrixError) {
        var total = 0
        unsafe addBuffer(bytes: 4 * (rows.count + 1)) { space in
            var next = unsafe space
            unsafe next.storeBytes(of: 0, as: Int32.self)
            for row in rows {
                total &+= column.bytes(at: row).count
                unsafe next += 4
                unsafe next.storeBytes(of: Int32(truncatingIfNeeded: total), as: Int32.self)
            }
        }
        guard body.count + total <= bytesMax else { throw Self.tooLarge }
        unsafe addBuffer(bytes: total) { space in
            var next = unsafe space
            for row in rows {
                let value = column.bytes(at: row)
                unsafe value.withUnsafeBufferPointer { bytes in
                    if let start = bytes.baseAddress { unsafe copyCell(start, bytes.count, to: next) }
                }
                unsafe next += value.count
            }
        }
    }

    mutating func addBits(_ rows: some Collection<Int>, _ isSet: (Int) -> Bool) {
        var bits = [UInt8](repeating: 0, count: (rows.count + 7) / 8)
        for (place, row) in rows.enumerated() where isSet(row) { bits[place / 8] |= 1 << (place % 8) }
        addBuffer(bits)
    }

    mutating func addBuffer<T: BitwiseCopyable>(_ values: [T]) { addBuffer(values.indices) { values[$0] } }

    @inline(__always)
    private mutating func addBuffer<T: BitwiseCopyable>(_ rows: some Collection<Int>, _ value: (Int) -> T) {
        unsafe addBuffer(bytes: rows.count * MemoryLayout<T>.stride) { space in
            var next = unsafe space
            for row in rows {
                unsafe next.storeBytes(of: value(row), as: T.self)
                unsafe next += MemoryLayout<T>.stride
            }
        }
    }

    @inline(__always)
    private mutating func addBuffer(bytes: Int, _ fill: (UnsafeMutableRawPointer) -> Void) {
        buffers.append((body.count, bytes))
        unsafe body.withFreeSpace(bytes + 8) { space in
            unsafe fill(space)
            unsafe space.storeBytes(of: 0, toByteOffset: bytes, as: UInt64.self)
            return (bytes + 7) & ~7
        }
    }
}

extension CopyFormat.Arrow {
    /// As the only result format of a Bind, this asks for the rows as COPY would send them in Arrow's format.
    package var formatCode: Int16 { self == .rows ? 0x4152 : 0x4153 }

    package init?(formatCodes codes: [Int16]) {
        guard codes.count == 1, codes[0] == Self.rows.formatCode || codes[0] == Self.schema.formatCode else {
            return nil
        }
        self = codes[0] == Self.rows.formatCode ? .rows : .schema
    }
}
