public import Base
internal import Platform

/// One timed operation of a trace. It is exported when it ends.
public struct TraceSpan: Sendable {
    /// OTLP's numbers.
    public enum Kind: Int64, Sendable {
        case server = 2
        case client = 3
    }

    public let context: TraceContext
    public var attributes: [String: JSON] = [:]
    public var startMicros = Clock.system.wallMicros()
    private let name: String
    private let kind: Kind
    private let parentID: String?

    /// nil while tracing is off. A span is sampled when its parent is; one without a parent by the sample ratio.
    public init?(_ name: String, _ kind: Kind = .server, parent: TraceContext?) {
        guard let exporter = SpanExporter.shared else { return nil }
        self.name = name
        self.kind = kind
        parentID = parent?.spanID
        context = TraceContext(
            traceID: parent?.traceID ?? Self.randomID() + Self.randomID(), spanID: Self.randomID(),
            isSampled: parent?.isSampled ?? (Double(Random.integer(UInt32.self)) < exporter.sampleRatio * 0x1p32))
    }

    /// The top bit is set, which makes it 16 digits and never zero.
    private static func randomID() -> String { String(Random.integer(UInt64.self) | 1 << 63, radix: 16) }

    /// Only an error's codes are exported: its message may quote data.
    public func end(error: LeibrixError? = nil) {
        guard context.isSampled else { return }
        var attributes = attributes
        attributes["error.type"] = error.map { .string($0.code.rawValue) }
        attributes["db.response.status_code"] = error.map { .string($0.sqlState) }
        SpanExporter.shared?.enqueue([
            "traceId": .string(context.traceID), "spanId": .string(context.spanID),
            "parentSpanId": .string(parentID ?? ""),
            "name": .string(name), "kind": .integer(kind.rawValue), "attributes": Self.keyValues(attributes),
            "startTimeUnixNano": .string("\(startMicros)000"),
            "endTimeUnixNano": .string("\(Clock.system.wallMicros())000"),
            "status": ["code": .integer(error == nil ? 0 : 2)],
        ])
    }

    static func keyValues(_ attributes: [String: JSON]) -> JSON {
        .array(
            attributes.map { key, value -> JSON in
                let typed: JSON =
                    if let number = value.integer { ["intValue": .string("\(number)")] } else { ["stringValue": value] }
                return ["key": .string(key), "value": typed]
            })
    }
}
