import Testing

@testable import Gateway

@Suite struct TurnTests {
    func byte(_ character: Character) -> UInt8 { character.asciiValue ?? 0 }

    func sends(_ turn: inout Turn, _ type: Character) -> Bool { turn.sent(byte(type)) }

    /// What a worker sends in answer, as letters; a Z is followed by its status.
    func answer(_ turn: inout Turn, _ letters: String) -> Turn.Step {
        var step = Turn.Step.more
        var rest = Array(letters)[...]
        while let type = rest.popFirst() { step = turn.received(byte(type), type == "Z" ? byte(rest.popFirst() ?? "I") : 0) }
        return step
    }

    @Test func aQueryEndsWithReady() {
        var turn = Turn()
        #expect(sends(&turn, "Q"))
        #expect(answer(&turn, "TDDC") == .more)
        #expect(answer(&turn, "ZT") == .clients)
        #expect(turn.status == .active && !turn.isOwed)
    }

    @Test func aSyncEndsWhatCameBefore() {
        var turn = Turn()
        for type in "PBDE" { #expect(!sends(&turn, type)) }
        #expect(sends(&turn, "S"))
        #expect(answer(&turn, "12TDDC") == .more)
        #expect(answer(&turn, "ZI") == .clients)
    }

    @Test func aFlushWaitsForEachAnswer() {
        var turn = Turn()
        for type in "PD" { #expect(!sends(&turn, type)) }
        #expect(sends(&turn, "H"))
        #expect(answer(&turn, "1t") == .more)
        #expect(answer(&turn, "T") == .clients)
        for type in "BE" { #expect(!sends(&turn, type)) }
        #expect(sends(&turn, "S"))
        #expect(answer(&turn, "2DCZI") == .clients)
    }

    @Test func afterAnErrorNothingIsAwaitedButTheSync() {
        var turn = Turn()
        _ = sends(&turn, "P")
        #expect(sends(&turn, "H"))
        #expect(answer(&turn, "E") == .clients)
        #expect(!sends(&turn, "B"))
        #expect(!sends(&turn, "H"))
        #expect(sends(&turn, "S"))
        #expect(answer(&turn, "ZI") == .clients)
    }

    @Test func rowsOfACopyAreTheClients() {
        var turn = Turn()
        _ = sends(&turn, "Q")
        #expect(answer(&turn, "G") == .copyIn)
        #expect(answer(&turn, "CZI") == .clients)
    }
}
