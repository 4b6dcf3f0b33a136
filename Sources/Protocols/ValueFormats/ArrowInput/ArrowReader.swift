package import Base

/// Reads the messages of a client's Arrow IPC stream: a schema, then dictionaries and record batches.
package struct ArrowReader {
    package struct Rows {
        package let count: Int
        package let columns: [ArrowArray]
    }

    /// nil until the schema has come.
    package private(set) var fields: [ArrowField]?
    /// Each dictionary with its deltas, and the bytes of their messages.
    private var dictionaries: [Int: (parts: [ArrowArray], bytes: Int)] = [:]

    package init() {}

    /// Takes one message, and returns its rows if it is a record batch.
    package mutating func read(header: ArraySlice<UInt8>, body: ArraySlice<UInt8>) throws(LeibrixError) -> Rows? {
        let message = try FlatTable(header)
        guard let content = try message.table(2) else { throw .malformedArrow("a message is empty") }
        switch (try message.number(1, Int8.self), fields) {
        case (1, nil):
            guard try content.number(0, Int16.self) == 0 else { throw .malformedArrow("it is big-endian") }
            fields = try content.tables(1).map { field throws(LeibrixError) in try ArrowField(field) }
        case (2, let fields?):
            let id = try content.number(0, Int64.self)
            guard let field = fields.compactMap({ $0.dictionary(id) }).first, let batch = try content.table(1) else {
                throw .malformedArrow("a dictionary belongs to no field")
            }
            let values = try rows(batch, [field], body, dictionaries: [:]).columns
            let earlier = try content.number(2, Int8.self) != 0 ? dictionaries[id] : nil
            dictionaries[id] = ((earlier?.parts ?? []) + values, (earlier?.bytes ?? 0) + header.count + body.count)
            guard dictionaries.values.reduce(0, { $0 + $1.bytes }) <= FormatLimits.arrowDictionaryBytesMax,
                earlier?.parts.count ?? 0 < FormatLimits.arrowDeltasMax
            else {
                throw LeibrixError(.limitExceeded, "the Arrow dictionaries are too large", hint: "Send plain values.")
            }
        case (3, let fields?): return try rows(content, fields, body, dictionaries: dictionaries.mapValues(\.parts))
        default: throw .malformedArrow("a stream has one schema, at its start")
        }
        return nil
    }

    private func rows(
        _ batch: FlatTable, _ fields: [ArrowField], _ body: ArraySlice<UInt8>, dictionaries: [Int: [ArrowArray]]
    ) throws(LeibrixError) -> Rows {
        guard try batch.table(3) == nil else {
            throw LeibrixError(
                .notSupported, "compressed Arrow batches are not supported", hint: "Turn compression off.")
        }
        var cursor = try BatchCursor(
            nodes: batch.vector(1, itemBytes: 16), buffers: batch.vector(2, itemBytes: 16),
            viewBufferCounts: batch.vector(4, itemBytes: 8), body: body, dictionaries: dictionaries)
        let count = try batch.number(0, Int64.self)
        let columns = try fields.map { field throws(LeibrixError) in try cursor.array(field) }
        guard (0...FormatLimits.arrowRowsMax).contains(count), columns.allSatisfy({ $0.count == count }) else {
            throw .malformedArrow("a batch's row count is wrong")
        }
        return Rows(count: count, columns: columns)
    }
}

/// Hands out a record batch's nodes and buffers in the order of its fields, parents first.
private struct BatchCursor {
    var nodes: ArraySlice<UInt8>
    var buffers: ArraySlice<UInt8>
    var viewBufferCounts: ArraySlice<UInt8>
    let body: ArraySlice<UInt8>
    let dictionaries: [Int: [ArrowArray]]

    private static func pop(_ numbers: inout ArraySlice<UInt8>) throws(LeibrixError) -> Int {
        defer { numbers = numbers.dropFirst(8) }
        return try numbers.little(Int.self, at: 0)
    }

    private mutating func buffer() throws(LeibrixError) -> ArraySlice<UInt8> {
        try body.part(at: Self.pop(&buffers), count: Self.pop(&buffers))
    }

    mutating func array(_ field: ArrowField) throws(LeibrixError) -> ArrowArray {
        let (count, nulls) = try (Self.pop(&nodes), Self.pop(&nodes))
        guard (0...FormatLimits.arrowRowsMax).contains(count) else { throw .malformedArrow("an array is too long") }
        var array = ArrowArray(field: field, count: count)
        if case .null = field.layout { return array }
        let validity = try buffer()
        array.validity = nulls == 0 ? nil : validity
        if case .fixedList = field.layout {} else { array.values = try buffer() }
        switch field.layout {
        case .bytes: array.data = [try buffer()]
        case .view: for _ in 0..<max(0, try Self.pop(&viewBufferCounts)) { array.data.append(try buffer()) }
        case .list(let item, _), .fixedList(let item, _): array.children = [try self.array(item)]
        case .dictionary(let id, _, _): array.children = dictionaries[id] ?? []
        default: break
        }
        return array
    }
}
