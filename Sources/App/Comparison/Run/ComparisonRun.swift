// Three passes over all samples, one query at a time:
//
// 1. Both servers answer, which gives the first times. What fails at PostgreSQL is never sent to Leibrix.
// 2. Leibrix alone repeats them, and so learns what it would from a dashboard.
// 3. Both answer again, which gives the later times, and checks the answers of what was learned.
//
// A statement that must not run is prepared at Leibrix in the first pass, which finds what it lacks there.
//
// No answer is kept from one sample to the next: a digest tells whether PostgreSQL's has changed.
internal import Base
internal import Platform
internal import PostgresClient
internal import SQLSyntax

package final class ComparisonRun {
    package typealias Progress = (_ phase: String, _ done: Int, _ total: Int) -> Void

    private final class Trial {
        var sample: Sample
        var definitions: [SQLText] = []
        var finding = Finding(.skipped)
        var skipReason: SkipReason = .failsAtSource
        var digests: Set<Int> = []
        var times: [Timing] = []

        /// False for what the input's reader has set aside, such as writes.
        let isQuery: Bool

        init(_ sample: Sample, skipped reason: SkipReason?) {
            (self.sample, isQuery) = (sample, reason == nil)
            guard let reason else { return }
            (skipReason, finding) = (
                reason, Finding(.skipped, "it is among the statements that never run: \(reason.rawValue)")
            )
        }
    }

    /// Background builds start when the server is idle.
    private static let pauseMS: Int = 200
    private static let timeoutState: String = "57014"
    /// A log lacks the types that a driver gave its parameters, and the text alone may not determine them.
    private static let typeStates: [String?] = ["42P18", "42P08", "42725", "42883", "42804", "22P02"]

    private let postgres: ReadOnlyServer
    private let leibrix: ReadOnlyServer
    private let learningRuns: Int
    private var definitions: SourceDefinitions

    package init(postgres: ReadOnlyServer, leibrix: ReadOnlyServer, learningRuns: Int) {
        (self.postgres, self.leibrix, self.learningRuns) = (postgres, leibrix, learningRuns)
        definitions = SourceDefinitions(postgres)
    }

    package func run(_ workload: Workload, input: String, progress: Progress) throws -> Report {
        let advice = try Advice(postgres: postgres, leibrix: leibrix)
        let shapes: [[Trial]] = workload.all.map { shape in shape.samples.map { Trial($0, skipped: shape.skipReason) } }
        let all: [Trial] = shapes.flatMap { $0 }
        for (done, trial) in all.enumerated() {
            progress("comparing", done, all.count)
            if trial.isQuery, try admit(trial) {
                trial.finding = try compare(trial, advice)
            } else if let error = try refusal(toPrepare: trial, created: workload.created) {
                trial.finding = Finding(
                    .refused, "it was not run, and cannot be prepared: \(error.summary)",
                    cure: advice.cure(for: error, trial.sample))
            } else if let (command, table) = try deniedWrite(trial.sample) {
                trial.finding = Finding(
                    .refused, "it was not run, and the user may not \(command) rows of \(table)",
                    cure: "Send writes to PostgreSQL: imported relations are read-only.")
            }
        }
        let answered: [Trial] = all.filter { !$0.times.isEmpty }
        for round in 0..<learningRuns where !answered.isEmpty {
            for (done, trial) in answered.enumerated() {
                progress("learning", round * answered.count + done, learningRuns * answered.count)
                _ = try leibrix.run(trial.sample)
            }
            Pause.milliseconds(Self.pauseMS)
        }
        for (done, trial) in answered.enumerated() {
            progress("comparing again", done, answered.count)
            let later: Finding = try compare(trial, advice)
            trial.finding = Self.conclusion(first: trial.finding, later: later, sourceChanged: trial.digests.count > 1)
        }
        var report = Report(input: input, format: workload.format, postgres: postgres.name, leibrix: leibrix.name)
        (report.skipped, report.notes) = (workload.skipped, advice.notes)
        for (shape, trials) in zip(workload.all, shapes) {
            guard let worst = trials.min(by: { $0.finding.outcome < $1.finding.outcome }) else { continue }
            if worst.finding.outcome == .skipped {
                if worst.isQuery { report.skipped[worst.skipReason, default: 0] += shape.calls }
                // SET and BEGIN have no rows to compare.
                if shape.skipReason == .session { continue }
            }
            let times: [[Timing]] = trials.map(\.times).filter { $0.count == 2 }
            report.shapes.append(
                ShapeResult(
                    number: report.shapes.count + 1, calls: shape.calls,
                    samples: trials.count { $0.finding.outcome != .skipped }, sample: worst.sample,
                    finding: worst.finding, first: Timing(meanOf: times.map { $0[0] }),
                    learned: Timing(meanOf: times.map { $0[1] }), isQuery: worst.isQuery))
        }
        return report
    }

    static func conclusion(first: Finding, later: Finding, sourceChanged: Bool) -> Finding {
        let worse: Finding = later.outcome <= first.outcome ? later : first
        guard worse.outcome == .different else { return worse }
        if later.outcome == .refused { return later }
        if sourceChanged {
            return Finding(
                .changed, "PostgreSQL's own answer changed between its runs",
                cure: "Compare while nothing writes, or with a range of time that has ended.", row: worse.row)
        }
        guard (Outcome.open...Outcome.equal).contains(later.outcome) else { return worse }
        return Finding(.changed, "Leibrix differed at first and agreed later, as after a refresh", row: worse.row)
    }

    private func admit(_ trial: Trial) throws -> Bool {
        let reach: SourceDefinitions.Reach
        let text: SQLText = try SQLText(trial.sample.inlined().sql)
        do { reach = try definitions.reach(of: text) } catch let error as ClientError {
            trial.finding = Finding(.incomplete, "its views and functions could not be checked: \(error.summary)")
            return false
        }
        if let name = reach.volatileFunction {
            trial.skipReason = .volatile
            trial.finding = Finding(.skipped, "it may call \(name)(), which is volatile")
        } else if let name = reach.systemObject {
            trial.skipReason = .introspection
            trial.finding = Finding(.skipped, "\(name) describes the server itself")
        }
        trial.definitions = reach.texts
        return reach.volatileFunction == nil && reach.systemObject == nil
    }

    /// nil also where the refusal may be due to what a log lacks: the types of parameters, or its sessions' own tables.
    private func refusal(toPrepare trial: Trial, created: Set<String>) throws -> ClientError? {
        guard var error = try leibrix.refusal(toPrepare: trial.sample) else { return nil }
        let text: SQLText = try SQLText(trial.sample.sql)
        if Self.typeStates.contains(error.server?.sqlState), text.tokens.contains(where: { $0.kind == .parameter }) {
            guard text.tokens.allSatisfy({ text.parameterNumber($0) ?? 0 <= trial.sample.parameters.count }) else {
                return error.server?.sqlState == "42883" ? error : nil
            }
            guard let again = try leibrix.refusal(toPrepare: trial.sample.inlined(unquotingNumbers: true)) else {
                return nil
            }
            error = again
        }
        let state: String? = error.server?.sqlState
        let namesCreated: Bool = text.tokens.contains { text.name($0).map(created.contains) == true }
        // The transaction in which it is prepared is read-only, and no cursor or prepared statement exists there.
        return state == "42P01" && namesCreated || ["25006", "25001", "26000", "34000"].contains(state) ? nil : error
    }

    /// Preparing checks no privileges.
    private func deniedWrite(_ sample: Sample) throws -> (command: String, table: String)? {
        guard let target = try SQLText(sample.sql).writeTarget else { return nil }
        let sql: String = "SELECT has_table_privilege(\(sqlString(target.table)), \(sqlString(target.command)))"
        let answer: Result<TextAnswer, ClientError> = try leibrix.run(Sample(sql: sql, settings: sample.settings))
        return (try? answer.get())?.texts == [["f"]] ? target : nil
    }

    private func compare(_ trial: Trial, _ advice: Advice) throws -> Finding {
        let (expected, actual): (TextAnswer, TextAnswer)
        switch try askPostgres(trial) {
        case .success(let answer): expected = answer
        case .failure(let error) where error.server?.sqlState == Self.timeoutState:
            return Finding(.incomplete, "PostgreSQL did not finish in time", cure: "Raise --timeout.")
        case .failure(let error): return Finding(.skipped, "it fails at PostgreSQL: \(error.summary)")
        }
        switch try leibrix.run(trial.sample) {
        case .success(let answer): actual = answer
        case .failure(let error): return Finding(.refused, error.summary, cure: advice.cure(for: error, trial.sample))
        }
        trial.times.append(Timing(postgresMS: expected.milliseconds, leibrixMS: actual.milliseconds))
        let text = try SQLText(trial.sample.inlined().sql)
        let outline = QueryOutline(text, names: expected.names, definitions: trial.definitions)
        let finding: Finding = try AnswerPair(postgres: expected, leibrix: actual, outline: outline).finding { sql in
            let result = try postgres.run(Sample(sql: sql, settings: trial.sample.settings))
            return try? result.get()
        }
        // A mirror may have a commit that PostgreSQL's answer was too early for.
        if finding.outcome == .different, trial.times.count == 2 { _ = try askPostgres(trial) }
        return finding
    }

    private func askPostgres(_ trial: Trial) throws -> Result<TextAnswer, ClientError> {
        var result: Result<TextAnswer, ClientError> = try postgres.run(trial.sample)
        if case .failure(let error) = result, !trial.sample.parameters.isEmpty,
            Self.typeStates.contains(error.server?.sqlState)
        {
            trial.sample = try trial.sample.inlined(unquotingNumbers: true)
            result = try postgres.run(trial.sample)
        }
        if case .success(let answer) = result { trial.digests.insert(answer.digest) }
        return result
    }
}

extension ClientError {
    var summary: String { server.map { "\($0.message) (\($0.sqlState))" } ?? description }
}
