import Caching
import Columnar
import Testing

@Suite struct LedgerTests {
    private struct Holder: MemoryHolder { let ledgerEntries: [LedgerEntry] }

    @Test func entriesOfOneKindRelationAndNameAreOneRow() {
        let ledger = MemoryLedger(tenant: "acme")
        let index = LedgerEntry(.joinIndex, relation: "shops", bytes: 10, entries: 1, hits: 3, spentNanos: 1_000_000)
        ledger.register(Holder(ledgerEntries: [index, LedgerEntry(.result, bytes: 0)]))
        ledger.register(Holder(ledgerEntries: [index]))
        let row: [Value] = [
            "acme", "join index", "shops", .null, "memory", .integer(2), .integer(20), .integer(6), .null, .double(2),
        ]
        #expect(ledger.rows == [row])
    }

    @Test func keptStatementsFollowTheMemoryLimit() {
        let cache = VersionedCache<Int, Int>(countMax: 1_000, percent: 50)
        cache.tidy(MemoryLedger.Database(memoryBytes: 800_000_000) { _ in true })
        for key in 0..<100 { cache.insert(key, for: key, bytes: 1_000_000) }
        cache.insert(0, for: 100, bytes: 60_000_000)
        #expect([49, 50, 100].map { cache.value(for: $0) } == [nil, 50, nil])
        cache.tidy(MemoryLedger.Database(memoryBytes: 400_000_000) { _ in true })
        #expect(cache.ledgerEntries == [LedgerEntry(.statement, bytes: 25_000_000, entries: 25, hits: 1)])
    }

    @Test func aCacheGetsWhatOthersLeaveAndAtLeastAnEqualShare() {
        let budget = SharedBudget()
        budget.resize(to: 100)
        budget.replace(.init(), with: .init(bytes: 90))
        #expect(budget.allowance(beside: .init(bytes: 90)) == 100 && budget.allowance(beside: .init()) == 50)
        budget.replace(.init(), with: .init(bytes: 30))
        #expect(budget.isExceeded && budget.allowance(beside: .init(bytes: 90)) == 70)
        budget.replace(.init(bytes: 90), with: .init())
        #expect(!budget.isExceeded && budget.total.bytes == 30)
    }
}
