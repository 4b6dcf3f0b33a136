internal import Base
internal import Tracing

/// The gateway's spans for one exchange of the PostgreSQL protocol, which carries trace context only in SQL comments.
struct RelayTrace {
    private var spans: [TraceSpan] = []

    /// Starts a span for a Query or Parse with a traceparent comment, and puts that span's id in the client's place,
    /// which makes the worker's span its child. The message keeps its length.
    mutating func propagating(_ message: [UInt8]) -> [UInt8] {
        guard SpanExporter.shared != nil, "QP".utf8.contains(message[0]) else { return message }
        var body = message.dropFirst(5)
        if message[0] == UInt8(ascii: "P") { body = body.drop { $0 != 0 }.dropFirst() }
        guard let (parent, range) = TraceContext.inComment(of: body.prefix { $0 != 0 }), parent.isSampled,
            let span = TraceSpan("relay", parent: parent)
        else { return message }
        spans.append(span)
        var rewritten = message
        rewritten.replaceSubrange(range, with: span.context.traceparent.utf8)
        return rewritten
    }

    mutating func end(worker: String?) {
        while var span = spans.popLast() {
            span.attributes["leibrix.worker"] = worker.map { .string($0) }
            span.end()
        }
    }
}
