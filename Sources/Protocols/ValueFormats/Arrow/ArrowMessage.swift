// Messages of Arrow's IPC stream format (arrow.apache.org/docs/format/Columnar.html), version 5.
//
//   0xFFFFFFFF, u32 length, metadata as a FlatBuffer, body: each column's buffers, parents before children, padded to eight bytes
package import Base
package import Columnar
package import Doorway
internal import Reactor

package struct ArrowMessage {
    package static let end: [UInt8] = [0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0]
    private static let bodyBytesMax = 1 << 30

    private let context: FormatContext
    private var nodes: [(rows: Int, nulls: Int)] = []
    private var buffers: [(offset: Int, bytes: Int)] = []
    private var body: [UInt8] = []

    private init(_ context: FormatContext) { self.context = context }

    package static func schema(_ columns: [ResultColumn]) -> [UInt8] {
        head(kind: 1, .table([nil, .tables(columns.map { ArrowType.of($0.type).field($0.name) })]), bodyBytes: 0)
    }

    package static func rows(_ batch: Batch, as columns: [ResultColumn], _ context: FormatContext) throws(LeibrixError)
        -> [UInt8]
    {
        var message = ArrowMessage(context)
        let rows = Array(0..<batch.rowCount)
        for (column, told) in zip(batch.columns, columns) {
            let kind = ArrowType.of(told.type).kind
            guard kind == .text || column.type == told.type else {
                throw LeibrixError(.typeMismatch, "column \"\(told.name)\" was described as \(told.type), and is \(column.type)", hint: "Cast it.")
            }
            try message.add(column, rows, as: kind)
        }
        return head(kind: 3, .table([.number(rows.count), .pairs(message.nodes), .pairs(message.buffers)]), bodyBytes: message.body.count) + message.body
    }

    private static func head(kind: Int, _ header: FlatBuffer, bodyBytes: Int) -> [UInt8] {
        let metadata = FlatBuffer.table([.number(4), .number(kind), header, .number(bodyBytes)]).bytes
        var head = Array(end[..<4])
        head.append(little: UInt32(metadata.count))
        return head + metadata
    }

    private mutating func add(_ column: Column, _ rows: [Int], as kind: ArrowType.Kind) throws(LeibrixError) {
        let nulls = column.hasNulls ? rows.count { !column.isValid($0) } : 0
        nodes.append((rows.count, nulls))
        addBits(nulls == 0 ? [] : rows, column.isValid)
        switch kind {
        case .boolean: addBits(rows) { column.isValid($0) && column.load($0, as: UInt8.self) != 0 }
        case .text, .binary: try addStrings(column, rows)
        case .interval: try addIntervals(column, rows)
        case .structure: for child in column.children { try add(child, rows, as: ArrowType.of(child.type).kind) }
        case .list, .map:
            var (items, offsets) = ([Int](), [Int32(0)])
            for row in rows {
                if column.isValid(row) {
                    if case .array(_, let size) = column.type { items += row * size..<(row + 1) * size } else { items += column.listRange(at: row) }
                }
                offsets.append(Int32(clamping: items.count))
            }
            addBuffer(offsets)
            try add(column.children[0], items, as: ArrowType.of(column.children[0].type).kind)
        default:
            switch column.type.physicalWidth {
            case 1: addNumbers(column, rows, Int8.self, kind)
            case 2: addNumbers(column, rows, Int16.self, kind)
            case 4: addNumbers(column, rows, Int32.self, kind)
            case 8: addNumbers(column, rows, Int64.self, kind)
            default: addNumbers(column, rows, Int128.self, kind)
            }
        }
        guard body.count <= Self.bodyBytesMax else { throw Self.tooLarge }
    }

    private static let tooLarge = LeibrixError(.limitExceeded, "a batch of rows has more than 1 GB", hint: "Use COPY's binary format for such values.")

    /// What lies under a NULL is whatever the memory held before, and does not leave the process.
    private mutating func addNumbers<T: FixedWidthInteger & BitwiseCopyable>(_ column: Column, _ rows: [Int], _: T.Type, _ kind: ArrowType.Kind) {
        let values = rows.map { column.isValid($0) ? column.load($0, as: T.self) : 0 }
        if kind == .decimal { addBuffer(values.map { Int128($0) }) } else { addBuffer(values) }
    }

    private mutating func addIntervals(_ column: Column, _ rows: [Int]) throws(LeibrixError) {
        var words: [Int64] = []
        for row in rows {
            let (monthsAndDays, micros) = column.isValid(row) ? column.load(row, as: (Int64, Int64).self) : (0, 0)
            let (nanos, overflows) = micros.multipliedReportingOverflow(by: 1_000)
            guard !overflows else { throw LeibrixError(.outOfRange, "an interval has more hours than Arrow's can", hint: "Apply justify_hours() to it.") }
            words += [monthsAndDays, nanos]
        }
        addBuffer(words)
    }

    private mutating func addStrings(_ column: Column, _ rows: [Int]) throws(LeibrixError) {
        let (text, isRaw) = (ByteBuffer(), column.type == .varchar || column.type == .blob)
        var offsets = [Int32(0)]
        for row in rows {
            if isRaw { text.append(bytes: column.bytes(at: row)) } else if column.isValid(row) { ValueText(context: context).append(column, row, to: text) }
            guard text.count <= Self.bodyBytesMax else { throw Self.tooLarge }
            offsets.append(Int32(text.count))
        }
        addBuffer(offsets)
        addBuffer(text.isEmpty ? [] : text.bytes(at: 0, count: text.count))
    }

    private mutating func addBits(_ rows: [Int], _ isSet: (Int) -> Bool) {
        var bits = [UInt8](repeating: 0, count: (rows.count + 7) / 8)
        for (place, row) in rows.enumerated() where isSet(row) { bits[place / 8] |= 1 << (place % 8) }
        addBuffer(bits)
    }

    private mutating func addBuffer<T: BitwiseCopyable>(_ values: [T]) {
        buffers.append((body.count, values.count * MemoryLayout<T>.stride))
        unsafe values.withUnsafeBytes { unsafe body.append(contentsOf: $0) }
        body.pad(to: 8)
    }
}
