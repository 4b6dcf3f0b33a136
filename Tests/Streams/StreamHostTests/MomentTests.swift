internal import Platform
internal import Testing

@testable internal import StreamHost

@Suite struct MomentTests {
    @Test func timeGoesOnWhenTheWallClockIsSetBack() {
        let moment = Moment()
        let seconds = [(0, 5_000), (1, 1_401), (11, 1_411), (40_000, 41_400)].map { (steady: UInt64, wall: Int64) in
            moment.enter(0, micros: moment.next(by: Platform.Clock(monotonicNanos: { steady * 1_000_000_000 }, wallMicros: { wall * 1_000_000 })))
            return moment.micros / 1_000_000
        }
        #expect(seconds == [5_000, 5_000, 5_009, 41_400])
    }
}
