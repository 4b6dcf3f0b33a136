// What the home knows of one group of tasks, and what follows from it for event time. No I/O, and no clock.
//
//   merged watermark   the least of what each task has delivered. No task is ever left out, so a window that is merged
//                      at the home cannot close while a task is down.
//   shared event time  what idle tasks may advance to, so that they hold nobody up: the least watermark of the busy
//                      tasks, or the greatest of all if none is busy. There is none while a task is down.
//
// All of it may be lost: tasks repeat it in every report.

package struct TaskProgress: Sendable {
    private struct Cut {
        var watermarks: [Int: Int64] = [:]
        /// The least that was ever heard of: it stands in for tasks that have told none.
        var floor = Int64.max
    }

    package let count: Int
    private var reports: [Int: (report: TaskReport, heardMS: Int64)] = [:]
    private var cuts: [String: Cut] = [:]

    package init(count: Int) { self.count = count }

    /// Ignores a report from an earlier owner of the task.
    package mutating func receive(_ report: TaskReport, nowMS: Int64) {
        guard (0..<count).contains(report.index), report.term >= reports[report.index]?.report.term ?? .min else {
            return
        }
        reports[report.index] = (report, nowMS)
        for (cut, watermark) in report.delivered { noteDelivered(watermark, of: cut, by: report.index) }
    }

    package mutating func noteDelivered(_ watermark: Int64, of name: String, by task: Int) {
        var cut = cuts[name] ?? Cut()
        cut.watermarks[task] = max(watermark, cut.watermarks[task] ?? .min)
        cut.floor = min(cut.floor, watermark)
        cuts[name] = cut
    }

    package mutating func keepCuts(_ names: Set<String>) { cuts = cuts.filter { names.contains($0.key) } }

    /// nil for a task that is down.
    package func report(of task: Int, nowMS: Int64) -> TaskReport? {
        reports[task].flatMap { nowMS - $0.heardMS <= TaskLimits.silenceMSMax ? $0.report : nil }
    }

    /// However old it is.
    package func lastReport(of task: Int) -> TaskReport? { reports[task]?.report }

    /// nil until every task has told one.
    package func mergedWatermark(of cut: String) -> Int64? {
        cuts[cut].flatMap { $0.watermarks.count == count ? $0.watermarks.values.min() : nil }
    }

    /// The slowest task, if `task` is more than `distance` ahead of it. The slowest itself never waits.
    package func taskAwaited(by task: Int, in name: String, distance: Int64) -> Int? {
        guard let cut = cuts[name], let own = cut.watermarks[task],
            let slowest = (0..<count).min(by: { cut.watermarks[$0] ?? .min < cut.watermarks[$1] ?? .min })
        else { return nil }
        return Int128(own) - Int128(cut.watermarks[slowest] ?? cut.floor) > Int128(distance) ? slowest : nil
    }

    /// In units of the source's time column. With `idleMicros`, the source's idle timeout, it goes on with the clock
    /// once all tasks have been silent for that long.
    package func sharedEventTime(of source: String, idleMicros: Int64?, microsPerUnit: Int64, nowMS: Int64) -> Int64? {
        let times = (0..<count).compactMap { report(of: $0, nowMS: nowMS)?.times[source] }
        guard times.count == count else { return nil }
        let busy = times.filter { !$0.isIdle }
        if let least = busy.map({ $0.watermark ?? .min }).min() { return least == .min ? nil : least }
        guard let greatest = times.compactMap(\.watermark).max() else { return nil }
        let silenceMicros = (times.map(\.silenceMS).min() ?? 0) * 1_000
        guard let idleMicros, silenceMicros >= idleMicros else { return greatest }
        return Int64(clamping: Int128(greatest) + Int128(silenceMicros / microsPerUnit))
    }
}
