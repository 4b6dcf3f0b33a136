// A session's statements as OpenTelemetry spans. Sessions have a tracer only while tracing is on.
package import Base
internal import Platform
internal import SQLSyntax
package import Tracing

package final class StatementTracer: Sendable {
    /// Gives the value of one of the session's settings.
    package typealias Settings = (String) -> String?

    private struct State {
        /// From the comment of the last query text.
        var commented: TraceContext?
        var isCommentUsed = false
        /// By query id.
        var running: [UInt64: TraceSpan] = [:]
    }

    private let identity: SessionIdentity
    private let startsTraces: Bool
    private let state = Lock(State())

    package init?(_ identity: SessionIdentity) {
        guard let exporter = SpanExporter.shared else { return nil }
        self.identity = identity
        startsTraces = exporter.sampleRatio > 0
    }

    package func received(_ sql: String) {
        let context = TraceContext.inComment(of: ArraySlice(sql.utf8))?.context
        state.withLock { ($0.commented, $0.isCommentUsed) = (context, false) }
    }

    /// A comment covers the first execution of its text, which some drivers send a round trip after preparing it.
    package func roundTripEnded() { state.withLock { if $0.isCommentUsed { $0.commented = nil } } }

    package func began(_ record: QueryRecord, _ parsed: ParsedQuery, _ settings: Settings) {
        guard var span = makeSpan(parsed, settings) else { return }
        span.attributes["leibrix.query_id"] = .integer(Int64(record.id))
        state.withLock { [span] in $0.running[record.id] = span }
    }

    package func ended(_ record: QueryRecord, error: LeibrixError?) {
        guard let span = state.withLock({ $0.running.removeValue(forKey: record.id) }) else { return }
        end(span, route: record.current.route, rows: record.current.rows, error: error)
    }

    package func ended(_ note: PointNote, _ settings: Settings) {
        guard var span = makeSpan(note.parsed, settings) else { return }
        span.startMicros = note.startedMicros
        end(span, route: "point", rows: note.rows, error: note.error)
    }

    /// A child of the newest running statement, for the time it waits for the source of these datasets.
    package func sourceSpan(datasets: [String]) -> TraceSpan? {
        guard let parent = state.withLock({ $0.running.max { $0.key < $1.key }?.value.context }) else { return nil }
        var span = TraceSpan("source", .client, parent: parent)
        span?.attributes["leibrix.datasets"] = .string(datasets.joined(separator: ", "))
        return span
    }

    private func makeSpan(_ parsed: ParsedQuery, _ settings: Settings) -> TraceSpan? {
        let commented = state.withLock { state in
            state.isCommentUsed = true
            return state.commented
        }
        let parent = commented ?? settings(TraceContext.settingName).flatMap { TraceContext($0.utf8) }
        guard parent?.isSampled ?? startsTraces else { return nil }
        let verb = parsed.text.tokens.first { $0.kind == .word }.map { parsed.text.lowered($0).uppercased() }
        guard var span = TraceSpan(verb ?? "statement", parent: parent), span.context.isSampled else { return nil }
        span.attributes = [
            "db.system.name": "leibrix",
            // The fingerprint has no constants, so no data and no secret leaves the server.
            "db.query.text": .string(ParsedQuery.shortened(parsed.fingerprint.text)),
            "user.name": .string(identity.user), "leibrix.tenant": .string(identity.tenant),
            "leibrix.protocol": .string(identity.door),
        ]
        return span
    }

    private func end(_ span: consuming TraceSpan, route: String, rows: Int, error: LeibrixError?) {
        span.attributes["leibrix.route"] = .string(route)
        span.attributes["db.response.returned_rows"] = .integer(Int64(rows))
        span.end(error: error)
    }
}
