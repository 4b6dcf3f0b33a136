import Base
import Catalog
import Testing

@testable import DatasetEngine

@Suite struct RefreshShortcutTests {
    /// The reference vectors: the key has the bytes 0 to 15, and a message those from 0 on.
    @Test func sipHashGivesThePublishedValues() {
        let hash: SipHash = SipHash(key: (0x0706_0504_0302_0100, 0x0F0E_0D0C_0B0A_0908))
        let vectors: [UInt8: UInt128] = [
            0: 0xA381_7F04_BA25_A8E6_6DF6_7214_C755_0293, 15: 0x5493_E999_33B0_A811_7E08_EC0F_97CF_C3D9,
            16: 0x6EE2_A4CA_67B0_54BB_FD33_15BF_8523_0577,
        ]
        for (length, expected) in vectors {
            let message: [UInt8] = Array(0..<length)
            let found: SipHash.Result = hash.of(message.span)
            #expect(UInt128(found.x.byteSwapped) << 64 | UInt128(found.y.byteSwapped) == expected)
        }
    }

    @Test func marksKeepTheirSpelling() { #expect(MarkHash.of([]) == "e3b0c44298fc1c149afbf4c8996fb924") }

    @Test func aLoaderIsSentOnlyTheEpochsThatDiffer() {
        var (engine, loader): (SentEpochs, SentEpochs) = (SentEpochs(), SentEpochs())
        func epoch(_ number: Int) -> EpochRecord {
            EpochRecord(tenant: "t", dataset: "d", epochID: "\(number)", version: 1, state: .ready, createdMicros: 0)
        }
        func sent(_ ready: [EpochRecord], of name: String = "d") -> Int? {
            let message: JSON = engine.send(ready, of: TenantName("t", name))
            for _ in 0..<2 { #expect(loader.receive(message, of: TenantName("t", name)).map(Set.init) == Set(ready)) }
            return message["changed"]?.array?.count
        }
        var ready: [EpochRecord] = (0..<100).map(epoch)
        #expect(sent(ready) == 100)
        #expect(sent([epoch(0)], of: "other") == 1)
        #expect(sent(ready) == 0)
        ready.removeLast()
        (ready[0].version, ready[1].sourceMark) = (2, "compacted")
        #expect(sent(ready) == 2)
        var stranger: SentEpochs = SentEpochs()
        let key: TenantName = TenantName("t", "d")
        #expect(stranger.receive(engine.send(ready, of: key), of: key) == nil)
        // At the limit both sides forget all.
        _ = sent((0..<DatasetLimits.sentEpochsMax).map(epoch), of: "other")
        #expect(sent(ready) == 99)
    }
}
