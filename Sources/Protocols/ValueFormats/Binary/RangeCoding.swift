// Ranges and multiranges between the engine's text, whose moments are in UTC, and what a client reads and writes.
//
//   range        flags, then each bound that it has: int32 length, the value
//   flags        1 empty, 2 lower inclusive, 4 upper inclusive, 8 no lower bound, 16 no upper bound
//   multirange   int32 count, then each range behind its int32 length
internal import Base
internal import Catalog
internal import Columnar
internal import PostgresInput
internal import Reactor

struct RangeCoding {
    private struct Span {
        /// Lower and upper; .null where there is none.
        var bounds: [Value]
        var isInclusive: [Bool]
    }

    private let name: String
    private let element: DataType
    private var isMultirange: Bool { name.hasSuffix("multirange") }

    init?(_ type: DataType) {
        guard case .alias(let name, _) = type, let element = DataType.rangeElements[name] else { return nil }
        (self.name, self.element) = (name, element)
    }

    /// Of a type whose text depends on the session.
    init?(zoned type: DataType) {
        guard case .alias(let name, _) = type, name.hasPrefix("tstz") else { return nil }
        self.init(type)
    }

    // MARK: Text

    /// The engine's bounds hold no brackets or commas, and quotes only around them.
    private func spans(_ text: String) throws(LeibrixError) -> [Span] {
        let marks = text.filter { "[(])".contains($0) }.map { $0 == "[" || $0 == "]" }
        let pairs = text.split { "[(])".contains($0) }.map { $0.split(separator: ",", omittingEmptySubsequences: false) }
        // Between two spans of a multirange stands a comma, and braces around them.
        let inside = pairs.enumerated().filter { !marks.isEmpty && (!isMultirange || $0.offset % 2 == 1) }.map(\.element)
        return try inside.enumerated().map { (place, texts) throws(LeibrixError) in
            let bounds = try texts.map { text throws(LeibrixError) in text.isEmpty ? .null : try ValueInput(zone: .utc).value(String(text.filter { $0 != "\"" }), element)
            }
            guard bounds.count == 2, marks.count == 2 * inside.count else { throw .invalidText(name, text) }
            return Span(bounds: bounds, isInclusive: Array(marks[2 * place..<2 * place + 2]))
        }
    }

    private func text(_ spans: [Span], _ zone: TimeZone) -> String {
        let texts = spans.map { (($0.isInclusive[0] ? "[" : "(") + $0.bounds.map { text($0, zone) }.joined(separator: ",")) + ($0.isInclusive[1] ? "]" : ")") }
        return isMultirange ? "{\(texts.joined(separator: ","))}" : texts.first ?? "empty"
    }

    private func text(_ bound: Value, _ zone: TimeZone) -> String {
        if case .string(let digits) = bound { return digits }
        let text = unsafe String(unsafeUninitializedCapacity: TemporalText.slot) { space in
            switch bound {
            case .integer(let number): unsafe Digits.signed(number, to: space.baseAddress!)
            case .date(let days): unsafe TemporalText.date(days, to: space.baseAddress!)
            case .timestamp(let micros): unsafe TemporalText.timestamp(micros, to: space.baseAddress!)
            case .timestampTZ(let micros): unsafe TemporalText.timestamp(micros, offset: zone.offset(atMicros: micros), to: space.baseAddress!)
            default: 0
            }
        }
        return text.contains(" ") ? "\"\(text)\"" : text
    }

    func shown(_ stored: String, in zone: TimeZone) -> String { (try? spans(stored)).map { text($0, zone) } ?? stored }

    // MARK: Binary

    func append(_ stored: String, to out: ByteBuffer) throws(LeibrixError) {
        let spans = try spans(stored)
        guard isMultirange else { return spans.isEmpty ? out.append(UInt8(1)) : append(spans[0], to: out) }
        out.append(integer: Int32(spans.count))
        for span in spans { Self.sized(out) { append(span, to: out) } }
    }

    private func append(_ span: Span, to out: ByteBuffer) {
        let flags = span.isInclusive + span.bounds.map { $0 == .null }
        out.append(flags.enumerated().reduce(UInt8(0)) { $0 | ($1.element ? 2 << $1.offset : 0) })
        for bound in span.bounds where bound != .null {
            Self.sized(out) {
                switch bound {
                case .integer(let number): if element == .integer { out.append(integer: Int32(number)) } else { out.append(integer: number) }
                case .date(let days): out.append(integer: PostgresEpoch.date(days))
                case .timestamp(let micros), .timestampTZ(let micros): out.append(integer: PostgresEpoch.timestamp(micros))
                default:
                    let digits = Array(text(bound, .utc).utf8)
                    NumericBinary.append(text: digits.span, to: out)
                }
            }
        }
    }

    private static func sized(_ out: ByteBuffer, _ write: () -> Void) {
        let start = out.count
        out.append(integer: Int32(0))
        write()
        out.put(integer: Int32(out.count - start - 4), at: start)
    }

    /// The text that the engine reads a client's bytes by.
    func text(binary bytes: [UInt8]) throws(LeibrixError) -> String {
        guard isMultirange else { return text(try span(bytes).map { [$0] } ?? [], .utc) }
        var reader = ByteReader(bytes)
        var spans: [Span] = []
        for _ in 0..<(try reader.unsigned32()) {
            if let span = try span(try reader.bytes(Int(try reader.unsigned32()))) { spans.append(span) }
        }
        return text(spans, .utc)
    }

    private func span(_ bytes: [UInt8]) throws(LeibrixError) -> Span? {
        guard let flags = bytes.first else { throw .invalidBinary(name, "no flags") }
        guard flags & 1 == 0 else { return nil }
        var reader = ByteReader(Array(bytes.dropFirst()))
        var bounds: [Value] = []
        for missing: UInt8 in [8, 16] {
            bounds.append(flags & missing != 0 ? .null : try ParameterBinary().value(try reader.bytes(Int(try reader.unsigned32())), element, depth: 0))
        }
        guard reader.isAtEnd else { throw .invalidBinary(name, "bytes are left over") }
        return Span(bounds: bounds, isInclusive: [flags & 2 != 0, flags & 4 != 0])
    }
}
