internal import Base
internal import Columnar
internal import Connectors

/// A change event that no row can stand for. Passing over it would leave stale rows in every view of the source.
struct IncompleteEvent: Error {
    /// What Debezium sends for a large value that an UPDATE has left unchanged, unless REPLICA IDENTITY is FULL.
    static let placeholder = "__debezium_unavailable_value"
    /// Its spellings as text: also for an hstore, and as the only element of a uuid[].
    static let spellings = [
        placeholder, "{\"\(placeholder)\":\"\(placeholder)\"}", "b68a35a7-17ad-35b3-af2a-ae46edb4545a",
    ]

    var reason: String

    static let truncate = IncompleteEvent(reason: "the table was truncated, and the event does not name its rows")

    static func unavailable(_ column: String) -> IncompleteEvent {
        IncompleteEvent(reason: "an update lacks the value of \"\(column)\": its table needs REPLICA IDENTITY FULL")
    }
}

/// Reads JSON and CSV messages, and the rows inside Debezium's JSON events.
final class JSONRowReader {
    private static let placeholders: [[UInt8]] = {
        let bytes = Array(IncompleteEvent.placeholder.utf8)
        let texts = IncompleteEvent.spellings + [Base64.encode(bytes)]
        // An array of integers has the placeholder's bytes as its elements.
        let numbers = bytes.map { String($0) }.joined(separator: ",")
        let arrays = texts.map { "[\"\($0)\"]" } + ["[\(numbers)]"]
        return (texts + arrays).map { Array($0.utf8) }
    }()

    let text: RecordDecoder
    private let encodings: EncodedValues
    private let isDebezium: Bool
    private let mayBeEncoded: [Bool]
    /// By column, from the schema that the last event had.
    private var known: [ConnectType?]
    private var schema: [UInt8] = []
    /// Columns of the current event that have a placeholder.
    private var unavailable: Set<Int> = []
    private var isFillingIn = false

    init(_ text: RecordDecoder, _ encodings: EncodedValues, isDebezium: Bool) {
        (self.text, self.encodings, self.isDebezium) = (text, encodings, isDebezium)
        mayBeEncoded = text.fields.map { encodings.concerns($0.type) }
        known = text.fields.map { _ in nil }
        guard isDebezium || mayBeEncoded.contains(true) else { return }
        text.intercept = { [unowned self] (column, token) throws(RecordFault) in try reading(column, token) }
    }

    private func reading(_ column: Int, _ token: JSONToken) throws(RecordFault) -> JSONToken.Reading {
        let isPlaceholder =
            isDebezium && Self.placeholders.contains { $0.count == token.bytes.count && $0[...] == token.bytes }
        if isFillingIn {
            guard !isPlaceholder, token.kind != .null, unavailable.remove(column) != nil else { return .skip }
        } else if isPlaceholder {
            unavailable.insert(column)
            return .skip
        }
        guard mayBeEncoded[column] || known[column] != nil else { return .standard }
        return try encodings.value(token, known[column], for: text.fields[column]).map { .value($0) } ?? .standard
    }

    /// Returns whether the event is a delete. Throws `RecordFault` and `IncompleteEvent`.
    func read(event bytes: [UInt8], into builder: BatchBuilder) throws -> Bool {
        var members = try RecordDecoder.members(bytes, bytes.indices)
        learn(schema: members["schema"].map { bytes[$0] } ?? [])
        if let payload = members["payload"] { members = try RecordDecoder.members(bytes, payload) }
        if let operation = members["op"], bytes[operation].elementsEqual("t".utf8) { throw IncompleteEvent.truncate }
        guard let row = members["after"] ?? members["before"] else {
            throw RecordFault("the event has neither \"before\" nor \"after\"")
        }
        unavailable = []
        try text.decode(message: bytes, row, into: builder)
        guard members["after"] != nil else { return true }
        if !unavailable.isEmpty, let before = members["before"] {
            isFillingIn = true
            defer { isFillingIn = false }
            try text.decode(message: bytes, before, into: builder)
        }
        if let column = unavailable.min() { throw IncompleteEvent.unavailable(text.fields[column].name) }
        return false
    }

    private func learn(schema bytes: ArraySlice<UInt8>) {
        guard bytes != schema[...] else { return }
        let fields = ConnectType.fields(ofEvent: try? JSON.parse(utf8: Array(bytes)))
        known = text.fields.map { column in fields.first { $0.name.lowercased() == column.name.lowercased() }?.type }
        schema = Array(bytes)
    }
}
