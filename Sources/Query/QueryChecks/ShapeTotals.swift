package import Columnar

/// What each statement shape has cost: the rows of leibrix.query_shapes.
package struct ShapeTotals: Sendable {
    package struct Run: Sendable {
        let cpuNanos: Int
        let elapsedNanos: Int
        let route: String
        /// Why its largest relation had no fast path.
        let obstacle: String?

        package init(cpuNanos: Int, elapsedNanos: Int, route: String, obstacle: String?) {
            (self.cpuNanos, self.elapsedNanos) = (cpuNanos, elapsedNanos)
            (self.route, self.obstacle) = (route, obstacle)
        }
    }

    private struct Total: Sendable {
        var calls: Int = 0
        var cpuNanos: Int = 0
        var elapsedNanos: Int = 0
        var longestNanos: Int = 0
        var last: Run
        /// The beginning of its first statement.
        let text: String
        var slowestText: String = ""
        var slowestVisitor: String?
        var slowestMicros: Int64 = 0
    }

    package static let columns: [DataType.Field] = [
        .init("tenant", .varchar), .init("user", .varchar), .init("fingerprint", .varchar), .init("calls", .bigInt),
        .init("cpu_ms", .double), .init("mean_elapsed_ms", .double), .init("max_elapsed_ms", .double),
        .init("route", .varchar), .init("obstacle", .varchar), .init("query", .varchar),
        .init("page", .varchar), .init("visitor", .varchar), .init("slowest_query", .varchar),
        .init("slowest_at", .timestampTZ),
    ]

    private var totals: [ShapeRun.Origin: Total] = [:]

    package init() {}

    package mutating func add(_ run: Run, of sender: ShapeRun.Origin, text: String, atMicros now: Int64 = 0) {
        // A tile has one row for all visitors of its page.
        var origin: ShapeRun.Origin = sender
        origin.visitor = nil
        if totals.count >= CheckLimits.totaledShapesMax, totals[origin] == nil {
            // Many at once, so that a new shape has time to add up.
            for cheap in byCost.suffix(CheckLimits.totaledShapesMax / 8) { totals[cheap.key] = nil }
        }
        var total = totals[origin] ?? Total(last: run, text: String(text.prefix(CheckLimits.totaledTextLengthMax)))
        (total.calls, total.cpuNanos, total.last) = (total.calls + 1, total.cpuNanos + run.cpuNanos, run)
        total.elapsedNanos += run.elapsedNanos
        if run.elapsedNanos >= total.longestNanos {
            (total.slowestText, total.slowestVisitor, total.slowestMicros) = (text, sender.visitor, now)
        }
        total.longestNanos = max(total.longestNanos, run.elapsedNanos)
        totals[origin] = total
    }

    private var byCost: [(key: ShapeRun.Origin, value: Total)] {
        totals.sorted { $0.value.cpuNanos > $1.value.cpuNanos }
    }

    /// The costliest first.
    package var rows: [[Value]] {
        byCost.map { origin, total -> [Value] in
            let names: [Value] = [origin.tenant, origin.role, origin.fingerprint].map(Value.string)
            let nanos: [Int] = [total.cpuNanos, total.elapsedNanos / total.calls, total.longestNanos]
            let times: [Value] = nanos.map { .double(Double($0) / 1e6) }
            let last: [Value] = [.string(total.last.route), total.last.obstacle.map(Value.string) ?? .null]
            let texts: [String?] = [total.text, origin.page, total.slowestVisitor, total.slowestText]
            let examples: [Value] = texts.map { $0.map(Value.string) ?? .null }
            return names + [Value.integer(Int64(total.calls))] + times + last + examples
                + [Value.timestampTZ(total.slowestMicros)]
        }
    }
}
