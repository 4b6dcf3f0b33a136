import Mirrors
import Testing

@testable import PostgresConnector

@Suite struct LogHistoryTests {
    private let last = LogAnchor(position: 800, digest: 7)

    @Test func aSlotBeyondTheAnchorConfirmsIt() {
        var history = LogHistory(last, confirmed: 848, startTime: "later")
        #expect(history.start == 848 && history.isConfirmed)
        history.received(LogAnchor(position: 904, digest: 1))
        #expect(!history.isConfirmed)
    }

    @Test(arguments: [(UInt64(7), true), (8, false)])
    func anEarlierSlotMustSendItAgain(digest: UInt64, isSame: Bool) {
        var history = LogHistory(last, confirmed: 400, startTime: "later")
        #expect(history.start == 800 && !history.isConfirmed)
        history.received(LogAnchor(position: 800, digest: digest))
        #expect(history.isConfirmed == isSame)
    }

    @Test func aSnapshotHoldsWhileTheServerRunsOrOnceConfirmed() {
        let anchor = LogHistory.anchor(at: 799, startTime: "first")
        #expect(LogHistory(anchor, confirmed: 400, startTime: "first").isConfirmed)
        #expect(LogHistory(anchor, confirmed: 800, startTime: "later").isConfirmed)
        #expect(!LogHistory(anchor, confirmed: 400, startTime: "later").isConfirmed)
    }
}
