// Sends finished spans to an OTLP/HTTP receiver as JSON, in batches, from a thread of its own. Statements never wait
// for the receiver: when it is slow or down, spans are sent again for a while, then dropped, and the log says how many.
internal import Base
public import HTTPClient
internal import Platform
internal import Synchronization

public final class SpanExporter: Sendable {
    private static let queueSpansMax = 8_192
    private static let batchSpansMax = 512
    private static let intervalMS = 500
    /// Ten seconds of refused connections, or two minutes of timeouts.
    private static let attemptsMax = 20
    private static let warningIntervalNanos: UInt64 = 60_000_000_000
    private static let installed = AtomicLazyReference<SpanExporter>()

    /// The process's exporter; nil while tracing is off.
    public static var shared: SpanExporter? { installed.load() }

    private struct State {
        var queue: [JSON] = []
        var dropped = 0
        var failedAttempts = 0
        var nextWarningNanos: UInt64 = 0
        var ticker: Ticker?
    }

    public let sampleRatio: Double
    private let endpoint: HTTPEndpoint
    private let resource: JSON
    private let state = Lock(State())

    private init(_ endpoint: HTTPEndpoint, _ resource: [String: String], _ sampleRatio: Double) {
        self.endpoint = endpoint
        self.resource = ["attributes": TraceSpan.keyValues(resource.mapValues { .string($0) })]
        self.sampleRatio = sampleRatio
    }

    /// Turns tracing on for the rest of the process's life. The first call's settings stay.
    public static func start(_ endpoint: HTTPEndpoint, resource: [String: String], sampleRatio: Double) {
        let exporter = installed.storeIfNil(SpanExporter(endpoint, resource, sampleRatio))
        let ticker = Ticker(name: "otlp", milliseconds: intervalMS) { exporter.send(mayRetry: true) }
        exporter.state.withLock { $0.ticker = $0.ticker ?? ticker }
    }

    func enqueue(_ span: JSON) {
        state.withLock { if $0.queue.count < Self.queueSpansMax { $0.queue.append(span) } else { $0.dropped += 1 } }
    }

    /// Sends what is queued. Blocks.
    public func flush() { send(mayRetry: false) }

    private func send(mayRetry: Bool) {
        var rest = state.withLock { exchange(&$0.queue, with: []) }[...]
        do throws(LeibrixError) {
            while !rest.isEmpty {
                let scope: JSON = [
                    "scope": ["name": "leibrix"], "spans": .array(Array(rest.prefix(Self.batchSpansMax))),
                ]
                let body: JSON = ["resourceSpans": [["resource": resource, "scopeSpans": [scope]]]]
                _ = try endpoint.request("POST", fields: ["Content-Type: application/json"], body: body.text())
                rest = rest.dropFirst(Self.batchSpansMax)
            }
            state.withLock { $0.failedAttempts = 0 }
            warnOfDropped(0, reason: "the queue was full")
        } catch {
            warnOfDropped(mayRetry ? requeue(rest) : rest.count, reason: error.message)
        }
    }

    /// Puts unsent spans back for the next attempt. Returns how many it has dropped instead.
    private func requeue(_ spans: ArraySlice<JSON>) -> Int {
        state.withLock { state in
            state.failedAttempts = (state.failedAttempts + 1) % Self.attemptsMax
            let kept = spans.prefix(state.failedAttempts == 0 ? 0 : Self.queueSpansMax - state.queue.count)
            state.queue.insert(contentsOf: kept, at: 0)
            return spans.count - kept.count
        }
    }

    private func warnOfDropped(_ count: Int, reason: String) {
        let now = Clock.system.monotonicNanos()
        let dropped = state.withLock { state -> Int in
            state.dropped += count
            guard state.dropped > 0, now >= state.nextWarningNanos else { return 0 }
            state.nextWarningNanos = now + Self.warningIntervalNanos
            return exchange(&state.dropped, with: 0)
        }
        if dropped > 0 { Log.warning("tracing.dropped", .number("spans", dropped), .text("reason", reason)) }
    }
}
