import Testing

@testable import TableEngine

@Suite struct DistinctTests {
    private func estimates(_ fixture: Fixture) throws -> [UInt64] {
        let store = try fixture.run { try $0.store(fixture.table) }
        return store.locked { state in
            state.distinct.sampleHotRows(of: state.groups)
            return (0..<3).map { state.distinct.estimate($0, rows: state.liveRows) }
        }
    }

    @Test func `Rows that are not encoded yet have distinct counts, which follow their growth`() throws {
        let fixture = try Fixture(rowsPerGroup: 16_384)
        func insert(_ ids: Range<Int64>, statuses: Int64) throws {
            try fixture.run { for id in ids { try fixture.insert(id, id / 5, $0, "status \(id % statuses)") } }
        }
        try insert(0..<1_000, statuses: 4)
        #expect(try estimates(fixture) == [1_000, 200, 4])
        try insert(1_000..<10_000, statuses: 6)
        let sampled = try estimates(fixture)
        #expect(sampled[0] > 9_900 && (1_500...2_600).contains(sampled[1]) && sampled[2] == 6, "\(sampled)")
    }

    @Test func `Old versions of a row do not make its key look repeated`() throws {
        let fixture = try Fixture(rowsPerGroup: 16_384)
        try fixture.run { for id in Int64(0)..<2_000 { try fixture.insert(id, 0, $0) } }
        for n in Int64(1)...2_000 { _ = try fixture.run { try fixture.update(7, n: n, $0) } }
        #expect(try estimates(fixture)[0] > 1_900)
    }
}
