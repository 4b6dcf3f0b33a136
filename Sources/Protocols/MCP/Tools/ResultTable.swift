internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

/// The first rows of a result, as many as a model should read.
struct ResultTable {
    var route: String?
    var warnings: [LeibrixError] = []
    let columns: [JSON]
    private let names: [String]
    private var rows: BoundedList
    private var hasClippedValues = false

    init(_ columns: [ResultColumn], rowsMax: Int, bytesMax: Int) throws(LeibrixError) {
        names = columns.map(\.name)
        self.columns = columns.map { ["name": .string($0.name), "type": .clipped("\($0.type)")] }
        let headerBytes: Int = JSON.array(self.columns).text().utf8.count
        guard headerBytes < bytesMax else {
            throw LeibrixError(
                .limitExceeded, "the names and types of the columns alone exceed \(bytesMax) bytes",
                hint: "Select fewer columns.")
        }
        rows = BoundedList(countMax: rowsMax, bytesMax: bytesMax - headerBytes)
    }

    var isFull: Bool { rows.isTruncated }

    mutating func append(_ batch: Batch) {
        let (coding, buffer) = (ValueCoding(), ByteBuffer())
        for row in 0..<batch.rowCount where !isFull {
            var values: [JSON] = []
            var isClipped = false
            for column in batch.columns {
                coding.appendJSON(column, row, to: buffer)
                let bytes: [UInt8] = buffer.bytes(at: 0, count: buffer.count)
                buffer.consume(buffer.count)
                // A document that is nested too deeply to parse is given as text.
                let value: JSON =
                    (try? JSON.parse(utf8: bytes, keepsDigits: true)) ?? .string(String(decoding: bytes, as: UTF8.self))
                let text: String? = bytes.count > MCPLimits.valueBytesMax ? value.string ?? value.text() : nil
                let isLong: Bool = text?.utf8.count ?? 0 > MCPLimits.valueBytesMax
                values.append(isLong ? .clipped(text) : value)
                isClipped = isClipped || isLong
            }
            rows.append(.array(values))
            if isClipped, !isFull { hasClippedValues = true }
        }
    }

    var objects: [JSON] { rows.items.map { .object(zip(names, $0.array ?? []).map { JSON.Member($0, $1) }) } }

    var json: JSON {
        var notices: [String] = warnings.map { [$0.message, $0.detail].compactMap(\.self).joined(separator: ": ") }
        if isFull {
            notices.append(
                """
                The result is cut after \(rows.items.count) rows, at the limit of \(rows.reachedLimit(of: "rows")). \
                There are more: aggregate, filter, or select fewer columns.
                """)
        }
        if hasClippedValues {
            notices.append("Values that end in … are cut at \(MCPLimits.valueBytesMax) bytes.")
        }
        return .compact([
            "columns": .array(columns), "rows": .array(rows.items), "truncated": .bool(isFull || hasClippedValues),
            "notices": notices.isEmpty ? .null : .array(notices.map { .clipped($0) }), "route": .optional(route),
        ])
    }
}

/// Keeps the first items that fit.
struct BoundedList {
    private(set) var items: [JSON] = []
    /// Whether an item was left out.
    private(set) var isTruncated = false
    private let countMax: Int
    private var bytesLeft: Int

    init(_ all: [JSON] = [], countMax: Int = .max, bytesMax: Int = MCPLimits.resultBytesMax) {
        (self.countMax, bytesLeft) = (countMax, bytesMax)
        for item in all { append(item) }
    }

    mutating func append(_ item: JSON) {
        guard !isTruncated else { return }
        bytesLeft -= item.text().utf8.count + 1
        isTruncated = items.count == countMax || bytesLeft < 0
        if !isTruncated { items.append(item) }
    }

    func reachedLimit(of noun: String) -> String {
        items.count == countMax ? "\(countMax) \(noun)" : "\(MCPLimits.resultBytesMax) bytes"
    }
}

extension JSON {
    /// The text, or its beginning and an ellipsis.
    static func clipped(_ text: String?) -> JSON {
        guard let text, text.utf8.count > MCPLimits.valueBytesMax else { return .optional(text) }
        var end: String.Index = text.utf8.index(text.startIndex, offsetBy: MCPLimits.valueBytesMax)
        while UTF8.isContinuation(text.utf8[end]) { end = text.utf8.index(before: end) }
        return .string(String(decoding: text.utf8[..<end], as: UTF8.self) + "…")
    }
}
