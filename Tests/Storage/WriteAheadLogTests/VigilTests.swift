import Testing

@testable import WriteAheadLog

@Suite struct VigilTests {
    @Test func aLoneCommitterIsLookedForAsLongAsItComes() {
        var vigil = Vigil()
        for count in 1...100 {
            vigil.wrote(upTo: count)
            let isKept = vigil.isKept()
            #expect(isKept)
            let found = vigil.ended(found: true)
            #expect(found)
        }
        var looks = 0
        for count in 101...1_000 {
            vigil.wrote(upTo: count)
            guard vigil.isKept() else { continue }
            looks += 1
            _ = vigil.ended(found: false)
        }
        #expect(looks == Vigil.creditMax + (900 - Vigil.creditMax) / Vigil.probeEvery)
    }

    @Test func manyCommittersAreNot() {
        var vigil = Vigil()
        vigil.wrote(upTo: 5)
        let isKept = vigil.isKept()
        #expect(!isKept)
    }
}
