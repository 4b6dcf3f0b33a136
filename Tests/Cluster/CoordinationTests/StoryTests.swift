// What other systems failed at, told to the machines that decide it: an event, and what must be true afterwards. The simulation meets all of them
// together; here each has its name.
import Base
import Coordination
import Testing

@Suite struct StoryTests {
    func report(_ name: String, _ serving: [String: Int64] = [:], isDraining: Bool = false) -> WorkerReport {
        WorkerReport(name: name, address: name, isDraining: isDraining, serving: serving)
    }

    /// A master that knows tenant "t" with one dataset at token 5, and these workers.
    func master(_ workers: [WorkerReport], assigned: [String], copies: Int = 1) -> MasterMachine {
        var master = MasterMachine(strategy: LeastLoaded(byCapacity: false), patienceMS: 1_000)
        for worker in workers { master.handle(.worker(worker), nowMS: 0) }
        master.handle(.unit("t", .init(copies: copies, ready: ["t/d": 5])), nowMS: 0)
        if !assigned.isEmpty { master.handle(.assigned("t", assigned), nowMS: 0) }
        return master
    }

    func map(_ workers: [WorkerReport], assigned: [String], token: Int64 = 5) -> RoutingMap {
        var map = RoutingMap()
        for worker in workers { map.worker(worker) }
        map.assign("t", assigned)
        map.ready("t", dataset: "t/d", token: token)
        return map
    }

    @Test func anEpochMovesAndDroppedComesBeforeLoaded() {
        var map = map([report("a", ["t/d": 5]), report("b")], assigned: ["a", "b"])
        map.worker(report("a"))
        // Nobody has it now: whoever is asked knows that it lacks the dataset, and asks the source.
        #expect(map.route("t", turn: 0).count == 2)
        map.worker(report("b", ["t/d": 5]))
        #expect(map.route("t", turn: 0).first?.name == "b")
    }

    @Test func theOnlyOwnerIsKilledBeforeItsHeartbeatIsMissed() {
        let map = map([report("a", ["t/d": 5]), report("b")], assigned: ["a"])
        #expect(map.route("t", turn: 0).map(\.name) == ["a", "b"])
    }

    @Test func theLeadingMasterRestarts() {
        var map = map([report("a", ["t/d": 5])], assigned: ["a"])
        map.assign("t", ["a"])
        #expect(map.route("t", turn: 3).map(\.name) == ["a"])
        var next = master([report("a", ["t/d": 5])], assigned: ["a"])
        #expect(next.decide(nowMS: 0).isEmpty)
    }

    @Test func aWorkerThatIsAwayForAMomentKeepsItsPlace() {
        var master = master([report("a", ["t/d": 5]), report("b", ["t/d": 5]), report("c")], assigned: ["a", "b"], copies: 2)
        master.handle(.workerGone("a"), nowMS: 100)
        #expect(master.decide(nowMS: 200).isEmpty)
        #expect(master.decide(nowMS: 2_000) == [.init(unit: "t", workers: ["b", "c"])])
    }

    @Test func aWorkerLacksThousandsOfEpochs() {
        var master = MasterMachine(strategy: LeastLoaded(byCapacity: false), patienceMS: 1_000)
        for name in ["a", "b", "c"] { master.handle(.worker(report(name)), nowMS: 0) }
        for number in 0..<3_000 { master.handle(.unit("t\(number)", .init(copies: 1)), nowMS: 0) }
        let placed = master.decide(nowMS: 0)
        #expect(placed.count == 3_000)
        for change in placed { master.handle(.assigned(change.unit, change.workers), nowMS: 0) }
        let lost = placed.filter { $0.workers == ["a"] }.count
        #expect(lost == 1_000)
        master.handle(.workerGone("a"), nowMS: 0)
        #expect(master.decide(nowMS: 5_000).count == lost)
    }

    @Test func aRebalanceWhileTheNewCopyIsLoading() {
        var master = master([report("a", ["t/d": 5], isDraining: true), report("b")], assigned: ["a"])
        #expect(master.decide(nowMS: 0) == [.init(unit: "t", workers: ["b", "a"])])
        master.handle(.assigned("t", ["b", "a"]), nowMS: 0)
        #expect(master.decide(nowMS: 9_000).isEmpty)
        master.handle(.worker(report("b", ["t/d": 5])), nowMS: 9_000)
        #expect(master.decide(nowMS: 9_000) == [.init(unit: "t", workers: ["b"])])
    }

    @Test func aWorkerThatStoppedLoadingIsNotAskedWhileANewSetIsUnreported() {
        var map = RoutingMap()
        map.assign("t/d", ["full", "well"])
        for (name, token) in [("full", Int64(1)), ("well", 5)] {
            map.worker(WorkerReport(name: name, address: "", serving: ["t/d": token]))
            map.worker(WorkerReport(name: name, address: ""))
        }
        map.ready("t", dataset: "t/d", token: 6)
        #expect(map.rank("t", datasets: ["t/d"]).best.map(\.name) == ["well"])
    }

    @Test func aNewcomerServesOnlyWhenWarm() {
        let map = map([report("a", ["t/d": 5]), report("new")], assigned: ["a", "new"])
        #expect((0..<10).allSatisfy { map.route("t", turn: $0).first?.name == "a" })
    }

    @Test func aSourceGoesBackOrIsReadTooEarly() {
        let ready = ReadySet(token: 9, mark: "new", rows: ["e": 1])
        #expect(ReadyRule.decide(nil, proposed: "old", rows: [:], known: 0) == .next)
        #expect(ReadyRule.decide(ready, proposed: "new", rows: ["e": 1], known: 0) == .copy(token: 9))
        #expect(ReadyRule.decide(ready, proposed: "newer", rows: ["e": 2], known: 9) == .next)
        for (mark, rows) in [("old", Int64(1)), ("new", 2)] {
            guard case .refuse = ReadyRule.decide(ready, proposed: mark, rows: ["e": rows], known: 8) else {
                Issue.record("\(mark) was taken")
                continue
            }
        }
    }

    @Test func aFrozenLeaderWakesAfterAnotherWasElected() {
        var election = Election(leaseMS: 1_000)
        #expect(election.handle(.start, nowMS: 0) == [.askForLease])
        #expect(election.handle(.leaseGranted(7, askedMS: 0), nowMS: 1) == [.campaign(lease: 7)])
        let fence = Fence(generation: 1, revision: 3)
        #expect(election.handle(.won(fence, lease: 7), nowMS: 2) == [.lead(fence)])
        #expect(election.handle(.leaseKept(7, askedMS: 300), nowMS: 400).isEmpty)
        // Whatever wakes it, it stops before it does anything else.
        #expect(election.handle(.leaseKept(7, askedMS: 900), nowMS: 1_300) == [.stopLeading, .endLease(7), .askForLease])
        #expect(election.fence == nil)
    }

    /// Each of its answers takes two seconds, for a minute.
    @Test func theStoresDiskIsSlow() {
        var election = Election(leaseMS: 15_000)
        var worker = WorkerSession(leaseMS: 15_000)
        _ = election.handle(.start, nowMS: 0)
        _ = worker.handle(.start, nowMS: 0)
        _ = election.handle(.leaseGranted(7, askedMS: 0), nowMS: 2_000)
        _ = worker.handle(.leaseGranted(8, askedMS: 0), nowMS: 2_000)
        let fence = Fence(generation: 1, revision: 3)
        #expect(election.handle(.won(fence, lease: 7), nowMS: 4_000) == [.lead(fence)])
        var nowMS: Int64 = 4_000
        while nowMS < 64_000 {
            let asked = nowMS
            for action in election.handle(.tick, nowMS: nowMS) {
                #expect(action == .keepLease(7))
                nowMS += 2_000
                #expect(election.handle(.leaseKept(7, askedMS: asked), nowMS: nowMS).isEmpty)
            }
            #expect(worker.handle(.tick, nowMS: nowMS).allSatisfy { $0 == .keepLease(8) })
            nowMS += 200
        }
        #expect(election.fence == fence)
    }

    /// The store refuses a call in a way that nobody knows: who serves goes on, under the same lease.
    @Test func anErrorThatNobodyKnows() {
        var worker = WorkerSession(leaseMS: 4_000)
        _ = worker.handle(.start, nowMS: 0)
        let one = report("w")
        #expect(worker.handle(.report(one), nowMS: 0).isEmpty)
        #expect(worker.handle(.leaseGranted(8, askedMS: 0), nowMS: 1) == [.write(one, lease: 8)])
        _ = worker.handle(.reported(one, lease: 8), nowMS: 2)
        #expect(worker.handle(.failed, nowMS: 1_100).isEmpty)
        #expect(worker.isRegistered)
        #expect(worker.handle(.tick, nowMS: 2_200) == [.keepLease(8)])
    }

    /// What the release before says lacks members, what the next one says has more.
    @Test func versionsRunSideBySide() throws {
        func worker(_ name: String, _ version: String, _ more: String) throws -> WorkerReport {
            try #require(WorkerReport(json: try JSON.parse(#"{"name": "\#(name)", "address": "h:1", "version": "\#(version)", "serving": {"t/d": 5}\#(more)}"#)))
        }
        let (old, new) = (try worker("a", "0.9.3", #", "link": "h:2""#), try worker("b", "0.10.0", #", "link": "h:2", "zone": [1]"#))
        let all = [old, new, try worker("c", "0.9.0", "")]
        let map = map(all, assigned: ["a", "b", "c"])
        #expect((0..<3).allSatisfy { map.route("t", turn: $0).map(\.name) == ["b", "a", "c"] })

        // Tables go from an older release to a newer one, and never back.
        for (name, standby) in [("a", "b"), ("b", nil)] {
            let record = HomeRecord(origin: "o", primary: .init(worker: name, id: "1"))
            var home = HomeState(worker: name, wantsStandby: true)
            (home.copies, home.opened) = (["1": record], "1")
            #expect(home.step(record, tenant: "t", workers: map.workers) == standby.map { .copy(record.with(standby: nil), to: $0) })
        }
        var visitor = HomeState(worker: "a", wantsStandby: true)
        visitor.blank = "1"
        #expect(visitor.claim(nil) != nil && visitor.claim(HomeRecord(#"{"format": 2}"#)) == nil)
    }

    @Test func aHomeAndItsStandbyHoldEveryDataset() {
        var master = master(["a", "b", "c"].map { report($0) }, assigned: [])
        master.handle(.unit("t", .init(copies: 1, pinned: ["c", "b"])), nowMS: 0)
        master.handle(.unit("t/d", .init(copies: 1, parent: "t")), nowMS: 0)
        #expect(master.decide(nowMS: 0) == ["t", "t/d"].map { .init(unit: $0, workers: ["c", "b"]) })
    }

    @Test func aStoreThatLostItsPastDoesNotBringBackAnOldHome() {
        let saved = HomeRecord(origin: "o", primary: .init(worker: "a", id: "1"))
        let last = saved.with(standby: nil).with(standby: .init(worker: "b", id: "2"))
        let promoted = last.with(primary: last.standby)
        var (old, new) = (HomeState(worker: "a", wantsStandby: true), HomeState(worker: "b", wantsStandby: true))
        (old.copies, new.copies) = (["1": last], ["2": promoted])
        for record in [saved, nil] {
            #expect(old.step(record, tenant: "t", workers: [:]) == nil)
            #expect(new.step(record, tenant: "t", workers: [:]) == .open(promoted.with(standby: nil)))
        }
    }

    @Test func aRestoredStoreCountsFromBelow() {
        #expect(Fence(generation: 2, revision: 5) > Fence(generation: 1, revision: 5_000_000))
        #expect(Fence(generation: 2, revision: 5).packed > Fence(generation: 1, revision: 5_000_000).packed)
    }
}
