// Homes after the store was restored, and when a tenant's process hangs.
import Coordination
import Testing

@Suite struct HomeRecoveryTests {
    /// a served with the standby b; then b took over, and got the standby c.
    private let first = HomeRecord(origin: "o", primary: .init(worker: "a", id: "1")).with(
        standby: .init(worker: "b", id: "2"))
    private var second: HomeRecord { first.with(primary: first.standby).with(standby: .init(worker: "c", id: "3")) }

    private var loaded: HomeRecord {
        var record = first
        (record.standby, record.isRestored) = (nil, true)
        return HomeRecord(record.text)
    }

    private func state(_ worker: String, _ copies: [String: HomeRecord]) -> HomeState {
        var state = HomeState(worker: worker, wantsStandby: true)
        state.copies = copies
        return state
    }

    /// As they come out of the store.
    private func reports(_ states: HomeState...) -> [String: WorkerReport] {
        states.reduce(into: [:]) { reports, state in
            var report = WorkerReport(name: state.worker, address: "")
            report.marks[HomeID("t")] = CopyMark.all(of: state.copies)
            (report.link, report.homes) = ("", state.isPrimary ? ["t"] : [])
            reports[state.worker] = WorkerReport(json: report.json)
        }
    }

    @Test func theNewestCopyOpensAndTheFormerHomeDoesNot() {
        let (a, b, c) = (state("a", ["1": first]), state("b", ["2": second]), state("c", ["3": second]))
        for workers in [reports(a), reports(a, b), reports(a, c), reports(a, b, c)] {
            #expect(a.step(loaded, tenant: "t", workers: workers) == nil)
        }
        // c may have taken over.
        #expect(b.step(loaded, tenant: "t", workers: reports(a, b)) == nil)
        #expect(b.step(loaded, tenant: "t", workers: reports(b, c)) == .open(second.with(standby: nil)))
    }

    @Test func aHomeOpensOnceItsStandbyShowsThatNothingHappened() {
        let (a, b) = (state("a", ["1": first]), state("b", ["2": first]))
        #expect(a.step(loaded, tenant: "t", workers: reports(a, b)) == .open(first.with(standby: nil)))
    }

    @Test func anOldHomeThatServesClosesWhenANewerCopyAppears() {
        var a = state("a", ["1": first.with(standby: nil)])
        a.opened = "1"
        #expect(a.step(a.copies["1"], tenant: "t", workers: reports(a, state("c", ["3": second]))) == .close)
    }

    @Test func aCopyOfAnotherBranchIsKeptHoweverFarTheTermRises() {
        var fork = first.with(standby: nil)
        for term in 2...100 {
            fork = HomeRecord(fork.with(primary: .init(worker: "d", id: "d\(term)")).text)
            var d = state("d", ["d\(term)": fork])
            d.opened = "d\(term)"
            let (a, b) = (state("a", ["1": first]), state("b", ["2": second]))
            if case .discard? = b.step(fork, tenant: "t", workers: reports(b, d)) { Issue.record("term \(term)") }
            // Its own ancestor goes, as long as the lineage reaches back to it.
            #expect(a.step(fork, tenant: "t", workers: reports(a, d)) == (term <= 65 ? .discard("1") : nil))
        }
    }

    @Test func aCopyWhoseTermAnEarlierReleaseEndedIsDeleted() {
        let record = HomeRecord(
            #"{"format": 1, "origin": "o", "term": 2, "version": 3, "primary": {"worker": "b", "id": "2"}}"#)
        #expect(record.descends(from: CopyMark("1", first)))
    }

    @Test func aStandbyTakesOverFromAProcessThatHung() {
        let (a, b) = (state("a", ["1": first]), state("b", ["2": first]))
        var workers = reports(a, b)
        #expect(b.step(first, tenant: "t", workers: workers) == nil)
        workers["a"]?.stalled = ["t"]
        #expect(b.step(first, tenant: "t", workers: workers) == .open(first.with(primary: first.standby)))
    }
}
