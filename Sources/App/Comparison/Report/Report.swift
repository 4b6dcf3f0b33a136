// A comparison's results, and the wording that its table, JSON and page share.
internal import Base

struct Timing {
    /// Times within this factor count as alike.
    private static let noise: Double = 1.1

    var postgresMS: Double
    var leibrixMS: Double

    var speedup: Double { max(postgresMS, 0.001) / max(leibrixMS, 0.001) }
    var isGain: Bool { speedup >= Self.noise }
    var isLoss: Bool { 1 / speedup >= Self.noise }

    var change: String {
        isGain ? "\(Self.rounded(speedup))× faster" : isLoss ? "\(Self.rounded(1 / speedup))× slower" : "alike"
    }

    static func rounded(_ number: Double) -> String {
        let scale: Double = number < 1 ? 100 : 10
        return number >= 100 ? String(Int(number.rounded())) : String((number * scale).rounded() / scale)
    }
}

extension Timing {
    init?(meanOf times: [Timing]) {
        if times.isEmpty { return nil }
        let count = Double(times.count)
        self.init(
            postgresMS: times.reduce(0) { $0 + $1.postgresMS } / count,
            leibrixMS: times.reduce(0) { $0 + $1.leibrixMS } / count)
    }
}

struct ShapeResult {
    var number: Int
    var calls: Int
    /// How many were compared.
    var samples: Int
    /// The one that the finding is about.
    var sample: Sample
    var finding: Finding
    var first: Timing?
    var learned: Timing?
    /// False for writes, other commands, and queries without their parameters' values.
    var isQuery: Bool = true

    var title: String { sample.sql.prefix(600).split(whereSeparator: \.isWhitespace).joined(separator: " ") }

    /// What it takes to run the sample again.
    var context: [String] {
        let values: [String] = sample.parameters.enumerated().map { "$\($0 + 1) = \($1.map(sqlString) ?? "NULL")" }
        return sample.setup + (values.isEmpty ? [] : [values.joined(separator: ", ")])
    }

    /// PostgreSQL's and Leibrix's, first and after learning.
    var shownTimes: [String] {
        [first?.postgresMS, first?.leibrixMS, learned?.postgresMS, learned?.leibrixMS].map {
            $0.map(Timing.rounded) ?? ""
        }
    }
}

package struct Report {
    let input: String
    let format: InputFormat
    let postgres: String
    let leibrix: String
    var shapes: [ShapeResult] = []
    /// Numbers of statements.
    var skipped: [SkipReason: Int] = [:]
    var notes: [String] = []

    package var hasFailures: Bool { shapes.contains { $0.finding.outcome.isFailure } }
    package var isEmpty: Bool { shapes.allSatisfy { $0.finding.outcome == .skipped } }

    /// Every shape counts, whether it was run or not.
    var headline: String {
        let same: Int = shapes.count { (Outcome.reordered...Outcome.equal).contains($0.finding.outcome) }
        let unread: Int = [SkipReason.tooLong, .overLimit].reduce(0) { $0 + skipped[$1, default: 0] }
        let rest: String = unread == 0 ? "" : ", and \(unread) more statements were not examined"
        return isEmpty ? "No query was compared" : "\(same) of \(shapes.count) query shapes return the same rows\(rest)"
    }

    var gravestFirst: [ShapeResult] {
        shapes.sorted { ($0.finding.outcome, $0.number) < ($1.finding.outcome, $1.number) }
    }

    var counts: [(outcome: Outcome, count: Int)] {
        Outcome.allCases.map { outcome in (outcome, shapes.count { $0.finding.outcome == outcome }) }
    }

    /// The time of a wrong answer is no gain.
    var timed: [(shape: ShapeResult, first: Timing, learned: Timing)] {
        shapes.compactMap { shape in
            guard !shape.finding.outcome.isFailure, let first = shape.first, let learned = shape.learned else {
                return nil
            }
            return (shape, first, learned)
        }
    }

    var speedSummary: [String] {
        let calls: [Double] = timed.map { Double($0.shape.calls) }
        if calls.isEmpty { return [] }
        return [("At first", timed.map(\.first)), ("After learning", timed.map(\.learned))].map { phase, times in
            let total = Timing(
                postgresMS: zip(times, calls).reduce(0) { $0 + $1.0.postgresMS * $1.1 },
                leibrixMS: zip(times, calls).reduce(0) { $0 + $1.0.leibrixMS * $1.1 })
            return "\(phase), Leibrix is faster in \(times.count(where: \.isGain)) and slower in "
                + "\(times.count(where: \.isLoss)) of \(times.count) shapes. Weighted by calls, it is \(total.change)."
        }
    }

    var skipSummary: [String] {
        let parts: [String] = SkipReason.allCases.compactMap { reason in
            skipped[reason].map { "\(reason.rawValue) \($0)" }
        }
        return parts.isEmpty ? [] : ["Skipped statements: \(parts.joined(separator: ", "))."]
    }

    static func shortened(_ text: String?, to length: Int = ComparisonLimits.shownValueMax) -> String {
        text.map { $0.dropFirst(length).isEmpty ? $0 : $0.prefix(length - 1) + "…" } ?? "NULL"
    }
}
