import Base
import Columnar
import Testing

@testable import TableEngine

/// Who references a row stands in nobody's way who leaves its keys alone, and the other way round.
struct RowLockTests {
    private func stage() throws -> (f: Fixture, row: RowID) {
        let f = try Fixture()
        let first = try f.begin()
        try f.insert(1, 10, first)
        try first.commitInMemory()
        return (f, try #require(try f.find(1, try f.begin())))
    }

    @Test func `A key that is written as it was is no other key`() throws {
        let (f, row) = try stage()
        let (a, b) = (try f.begin(), try f.begin())
        #expect(try a.lock(f.table, row, .keyShare) == .done)
        #expect(try b.update(f.table, [row], columns: [0, 1], values: [[2, 11]]) == .blocked(by: a.id))
        #expect(try b.update(f.table, [row], columns: [0, 1], values: [[1, 11]]) == .done)
    }

    @Test(arguments: [true, false]) func `A row whose other columns change can be referenced`(commits: Bool) throws {
        let (f, row) = try stage()
        let (a, b) = (try f.begin(), try f.begin())
        #expect(try a.update(f.table, [row], columns: [1], values: [[11]]) == .done)
        #expect(try b.lock(f.table, row, .share) == .blocked(by: a.id))
        #expect(try b.lock(f.table, row, .keyShare) == .done)
        a.beginStatement()
        let mine = try #require(try f.find(1, a))
        #expect(try a.delete(f.table, [mine]) == .blocked(by: b.id), "it must stay while b may need it")
        if commits { try a.commitInMemory() } else { a.rollback() }
        let c = try f.begin()
        #expect(try f.n(1, c) == (commits ? 11 : 10))
        #expect(try f.delete(1, c) == .blocked(by: b.id))
        b.rollback()
        #expect(try f.delete(1, c) == .done)
    }

    @Test func `A row that goes, or gets another key, cannot be referenced`() throws {
        let (f, row) = try stage()
        let (a, b) = (try f.begin(), try f.begin())
        let mark = a.mark()
        #expect(try a.delete(f.table, [row]) == .done)
        #expect(try b.lock(f.table, row, .keyShare) == .blocked(by: a.id))
        a.rollBack(to: mark)
        a.beginStatement()
        #expect(try a.update(f.table, [row], columns: [0], values: [[2]]) == .done)
        #expect(try b.lock(f.table, row, .keyShare) == .blocked(by: a.id))
    }
}
