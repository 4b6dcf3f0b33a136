import FairShare
import Testing

struct RoleTurnsTests {
    private let heavy = 1
    private let light = 2
    private let ms: UInt64 = 1_000_000

    /// The heavy role holds two threads throughout, while the light one sends 9 ms statements without pause.
    private func turns(isLightProtected: Bool) -> RoleTurns {
        var turns = RoleTurns()
        for _ in 0..<2 {
            turns.arrive(heavy, isProtected: true, atNanos: 0)
            turns.begin(heavy, atNanos: 0)
        }
        for now in stride(from: 0, to: 2_000 * ms, by: 10_000_000) {
            turns.arrive(light, isProtected: isLightProtected, atNanos: now)
            turns.begin(light, atNanos: now)
            turns.end(light, atNanos: now + 9 * ms)
        }
        return turns
    }

    @Test func aHeavyRoleGivesWayUntilTheOtherHasLeft() {
        var turns = turns(isLightProtected: true)
        #expect(turns.givesWay(heavy) && !turns.givesWay(light))
        #expect(!turns.mayBegin(heavy, busy: 2, of: 4) && turns.mayBegin(heavy, busy: 2, of: 6))
        turns.arrive(heavy, isProtected: true, atNanos: 70_000 * ms)
        #expect(!turns.givesWay(heavy) && turns.mayBegin(heavy, busy: 3, of: 4))
    }

    @Test func theLastThreadIsKeptBeforeAnyRoleIsHeavy() {
        var turns = RoleTurns()
        for role in [light, heavy] { turns.arrive(role, isProtected: true, atNanos: 0) }
        for _ in 0..<3 { turns.begin(heavy, atNanos: 0) }
        #expect(!turns.mayBegin(heavy, busy: 3, of: 4) && turns.mayBegin(light, busy: 3, of: 4))
        #expect(!turns.mayBegin(light, busy: 4, of: 4) && turns.mayBegin(heavy, busy: 0, of: 1))
    }

    @Test func nobodyGivesWayToAnUnprotectedRole() { #expect(!turns(isLightProtected: false).givesWay(heavy)) }
}
