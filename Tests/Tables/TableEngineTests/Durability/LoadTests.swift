import Base
import Catalog
import Columnar
import Platform
import Testing

@testable import TableEngine

private enum Threads {
    static let pool = BlockingPool(name: "load tests", threads: 4)
}

@Suite struct LoadTests {
    private typealias Rows = [Int64: [Value]]

    private static func row(_ id: Int64) -> [Value] {
        [.integer(id), .integer(id % 100), .string(String(repeating: "row \(id) ", count: 400))]
    }

    /// Its loads fill a group with about 150 of those rows.
    private func bench(seed: UInt64) async throws -> DurableBench {
        var bench = try await DurableBench(seed: seed)
        try await bench.close()
        var configuration = DurableBench.configuration(bench.disk)
        configuration.loadGroupBytes = 0
        bench.engine = try await Threads.pool.run { [configuration] () throws(LeibrixError) in
            try TableEngine(configuration)
        }
        return bench
    }

    /// On a thread, since a load may wait for its files.
    private func insert(_ ids: Range<Int64>, into table: TableID, _ transaction: TableTransaction) async throws -> Rows
    {
        try await Threads.pool.run { () throws(LeibrixError) in
            for first in stride(from: ids.lowerBound, to: ids.upperBound, by: 50) {
                _ = try transaction.insert(table, rows: (first..<min(first + 50, ids.upperBound)).map(Self.row))
                transaction.beginStatement()
            }
        }
        return Dictionary(uniqueKeysWithValues: ids.map { ($0, Self.row($0)) })
    }

    private func delete(_ ids: [Int64], from table: TableID, _ transaction: TableTransaction, _ rows: inout Rows) throws
    {
        for id in ids {
            let found = try #require(try DurableBench.find(table, id, transaction))
            #expect(try transaction.delete(table, [found]) == .done)
            rows[id] = nil
        }
        transaction.beginStatement()
    }

    private func files(_ bench: DurableBench) throws -> [String] {
        try bench.disk.files(in: "/data/tables").filter(LoadFiles.isOne)
    }

    /// Two loads at once give replay other group numbers than the log has, and later commits name their rows.
    @Test(arguments: [false, true])
    func interleavedLoadsSurviveCrashes(checkpointsMeanwhile: Bool) async throws {
        var bench = try await bench(seed: 71)
        let table = try await bench.createTable("t")
        let (first, second, open) = (try bench.begin(), try bench.begin(), try bench.begin())
        var expected = Rows()
        for part in Int64(0)..<3 {
            let start = part * 1_000
            expected.merge(try await insert(start..<start + 300, into: table, first)) { $1 }
            expected.merge(try await insert(start + 300..<start + 600, into: table, second)) { $1 }
            _ = try await insert(start + 600..<start + 900, into: table, open)
            let mark = first.mark()
            _ = try await insert(start + 900..<start + 1_000, into: table, first)
            first.rollBack(to: mark)
            try await bench.run { _ = try $0.insert(table, rows: [Self.row(-1 - part)]) }
            expected[-1 - part] = Self.row(-1 - part)
            if checkpointsMeanwhile { try await bench.checkpoint() }
            try await bench.maintain()
        }
        try delete([5, 1_100, 2_299], from: table, first, &expected)
        try await second.commit()
        try await first.commit()
        try await bench.run { try delete([6, 1_101, 1_400, 2_500], from: table, $0, &expected) }
        #expect(try files(bench).count > 6)
        for id: Int64 in [1_102, 1_401] {
            try await bench.crash()
            #expect(try bench.rows(table) == expected)
            try await bench.run { try delete([id], from: table, $0, &expected) }
        }
        open.rollback()
        try await bench.checkpoint()
        try await bench.crash()
        #expect(try bench.rows(table) == expected)
        let store = try #require(bench.engine.published.withLock { $0 }.stores[table])
        #expect(Set(try files(bench)) == Set(store.locked { $0.groups.compactMap(\.loadFile) }))
        try await bench.close()
    }

    @Test func aReaderThatComesDuringALoadGetsAllItsRows() async throws {
        var bench = try await bench(seed: 72)
        let (engine, table) = (bench.engine, try await bench.createTable("t"))
        let load = try bench.begin()
        let expected = try await insert(0..<900, into: table, load)
        let feed = try await Threads.pool.run { () throws(LeibrixError) in try engine.changes(of: [table], reader: "r")
        }
        feed.snapshot?.rollback()
        #expect(try !files(bench).isEmpty)
        try await load.commit()
        let changes = try await Threads.pool.run { () throws(LeibrixError) in try feed.next() }
        #expect(changes?.rows(of: table, key: [0]) == (0..<900).map { .insert(Self.row($0)) })
        try await bench.crash()
        #expect(try bench.rows(table) == expected)
        try await bench.close()
    }
}
