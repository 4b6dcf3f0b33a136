import Base
import Testing

@Suite struct FirstNonNilTests {
    @Test func aResultThatVanishesIsReadOnce() {
        var pending = [2: "two", 3: "three"]
        #expect([1, 2, 3].firstNonNil { pending.removeValue(forKey: $0) } == "two")
        #expect(pending == [3: "three"])
        #expect([1, 2].firstNonNil { pending[$0] } == nil)
    }
}
