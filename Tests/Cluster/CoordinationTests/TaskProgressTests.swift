import TaskProtocol
import Testing
import Waiting

private func report(_ task: Int, term: Int64 = 1, watermark: Int64?, silenceMS: Int64 = 0) -> TaskReport {
    var report = TaskReport(group: "g", index: task, term: term)
    report.times["s"] = TaskReport.SourceTime(watermark: watermark, silenceMS: silenceMS)
    report.delivered["c"] = watermark
    return report
}

private func progress(_ reports: TaskReport...) -> TaskProgress {
    var progress = TaskProgress(count: 3)
    for report in reports { progress.receive(report, nowMS: 0) }
    return progress
}

extension TaskProgress {
    fileprivate func shared(idleMicros: Int64? = nil, nowMS: Int64 = 0) -> Int64? {
        sharedEventTime(of: "s", idleMicros: idleMicros, microsPerUnit: 1_000, nowMS: nowMS)
    }
}

@Suite struct TaskProgressTests {
    private let idle = TaskLimits.idleMS

    @Test func nothingMovesUntilAllHaveReported() {
        let two = progress(report(0, watermark: 10), report(1, watermark: 20))
        #expect(two.mergedWatermark(of: "c") == nil && two.shared() == nil)
    }

    @Test func idleTasksFollowTheSlowestBusyOne() {
        let empty = report(2, watermark: nil, silenceMS: idle)
        let all = progress(report(0, watermark: 10), report(1, watermark: 20), empty)
        #expect(all.shared() == 10 && all.mergedWatermark(of: "c") == nil)
        #expect(progress(report(0, watermark: nil), report(1, watermark: 20), empty).shared() == nil)
        #expect(all.shared(nowMS: TaskLimits.silenceMSMax + 1) == nil)
    }

    @Test func whenAllAreIdleTimeGoesToTheGreatestAndOnWithTheClock() {
        let all = progress(
            report(0, watermark: 10, silenceMS: 9_000), report(1, watermark: 20, silenceMS: 3_000),
            report(2, watermark: nil, silenceMS: 9_000))
        #expect(all.shared() == 20 && all.shared(idleMicros: 4_000_000) == 20)
        #expect(all.shared(idleMicros: 3_000_000) == 3_020)
    }

    @Test func anEarlierOwnerIsNotHeard() {
        let all = progress(report(0, term: 2, watermark: 10), report(0, term: 1, watermark: 99))
        #expect(all.lastReport(of: 0)?.term == 2)
    }

    @Test func onlyTasksFarAheadWait() {
        let all = progress(report(0, watermark: 10), report(1, watermark: 500))
        #expect((0..<3).map { all.taskAwaited(by: $0, in: "c", distance: 100) } == [nil, 2, nil])
    }

    @Test func aReportSurvivesItsCoding() {
        var sent = report(1, watermark: -5, silenceMS: 7)
        sent.statuses["s"] = TaskReport.Status(state: "FAILED", error: "why")
        #expect(TaskReport(json: sent.json) == sent)
    }

    /// Tasks move, stop and lose their memory, and so does the home. Reports are late, lost and doubled.
    @Test(arguments: UInt64(0)..<sized(40, soak: 1_000))
    func noWindowClosesEarlyAndAllCloseInTheEnd(seed: UInt64) {
        let world = World(seed: seed)
        var home = TaskProgress(count: 3)
        // Task 2 has no rows. Each of the others reads up to this time.
        let ends: [Int64?] = [400, 1_000, nil]
        var own = [Int64?](repeating: nil, count: 3)
        var reached = own
        var (terms, busyMS, downUntilMS) = ([Int64](repeating: 1, count: 3), [Int64(0), 0, 0], [Int64(0), 0, 0])
        var closed = Int64.min

        func step(_ task: Int) {
            world.after(TaskLimits.reportMS) { step(task) }
            if world.strikes(oneIn: 200) { home = TaskProgress(count: 3) }
            if world.strikes(oneIn: 50) {
                terms[task] += 1
                downUntilMS[task] = world.nowMS + Int64(world.below(9_000))
                busyMS[task] = downUntilMS[task]
            }
            guard world.nowMS >= downUntilMS[task] else { return }
            if let end = ends[task], own[task] ?? 0 < end {
                own[task] = min(end, (own[task] ?? 0) + Int64(world.below(30)))
                (reached[task], busyMS[task]) = (own[task], world.nowMS)
            }
            var sent = report(task, term: terms[task], watermark: own[task], silenceMS: world.nowMS - busyMS[task])
            sent.delivered["c"] = reached[task]
            world.send { [sent] in
                home.receive(sent, nowMS: world.nowMS)
                closed = max(closed, home.mergedWatermark(of: "c") ?? .min)
                #expect(reached.allSatisfy { closed <= $0 ?? .min })
                guard sent.times["s"]?.isIdle == true, let time = home.shared(nowMS: world.nowMS) else { return }
                reached[task] = max(time, reached[task] ?? .min)
            }
        }

        for task in 0..<3 { step(task) }
        world.run(until: 60_000)
        world.isHostile = false
        world.run(until: 120_000)
        #expect(closed == 1_000)
    }
}
