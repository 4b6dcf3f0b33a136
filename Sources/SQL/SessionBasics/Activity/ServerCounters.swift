package import Base

/// Counters on every statement's way.
package struct ServerCounters: Sendable {
    package let opened: Counter
    package let finished: Counter
    package let failed: Counter
    package let cancelled: Counter
    /// Statements known by their text, and by their text without its constants.
    package let knownTexts: Counter
    package let knownShapes: Counter
    package let rows: Counter
    package let bytes: Counter
    package let seconds: Histogram
    package let routes: [Route: Counter]

    package init(_ metrics: MetricsRegistry) {
        opened = metrics.counter("leibrix_sessions_opened_total", "Sessions opened.")
        let help = "Statements ended, by outcome."
        finished = metrics.counter("leibrix_statements_total", help, labels: [("outcome", "finished")])
        failed = metrics.counter("leibrix_statements_total", help, labels: [("outcome", "failed")])
        cancelled = metrics.counter("leibrix_statements_total", help, labels: [("outcome", "cancelled")])
        routes = Route.allCases.reduce(into: [:]) {
            $0[$1] = metrics.counter(
                "leibrix_routes_total", "Statements ended, by route.", labels: [("route", $1.rawValue)])
        }
        let known =
            "Statements that were not planned because the same was planned before: the same text, or but for its constants."
        knownTexts = metrics.counter("leibrix_statement_cache_hits_total", known, labels: [("by", "text")])
        knownShapes = metrics.counter("leibrix_statement_cache_hits_total", known, labels: [("by", "shape")])
        rows = metrics.counter("leibrix_rows_sent_total", "Rows sent to clients.")
        bytes = metrics.counter("leibrix_bytes_sent_total", "Bytes of rows sent to clients, as held in memory.")
        seconds = metrics.histogram(
            "leibrix_statement_seconds", "Time of statements, from execution to their last row.")
    }
}
