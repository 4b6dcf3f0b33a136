import Base
import Columnar
import DuckDBKit
import Platform
import Testing

@testable import ColumnStore

@Suite struct NestedPackingTests {
    /// With NULLs at every level. `tags` repeats as a whole, and each fact has a value of one type.
    private static func query(rows: Int) -> String {
        """
        SELECT i, CASE WHEN i % 11 > 0 THEN {'id': md5(i::VARCHAR), 'price': (hash(i) % 90000) / 100, 'kind': i % 5} END AS item,
            CASE WHEN i % 13 > 0 THEN MAP {'team': 'team ' || i % 7, 'tier': ['a', NULL, ''][1 + i % 3]} END AS tags,
            CASE WHEN i % 17 > 0 THEN [CASE WHEN (i + k) % 19 > 0 THEN {'word': CASE WHEN k = 0 THEN 'word ' || i END,
                'whole': CASE WHEN k = 1 THEN (i * 1000)::INT END} END FOR k IN range(i % 6)] END AS facts,
            [[i % 2, NULL], [], NULL, [i % 3]] AS grid
        FROM range(\(rows)) AS r(i)
        """
    }

    @Test(arguments: [1, 700, 9_000])
    func roundTrip(rows: Int) throws {
        let bench = try Bench(threads: 1)
        let query = Self.query(rows: rows)
        let segment = try bench.publish(query, options: .init(packs: true))[0]
        for filter in ["", "WHERE i % 3 = 1", "WHERE i > 2040"] {
            #expect(try bench.difference("FROM (\(query)) \(filter)", "FROM lbx.public.t \(filter)") == 0)
        }
        guard rows == 9_000 else { return }
        let columns = segment.placed[0].node.columns.map(\.root)
        #expect(columns[1].children.map(\.packing) == [.hex, .decimals, nil])
        #expect(columns[1].children[2].statistics.distinct == 5)
        #expect(columns[2].dictionaryCount == 22)
        #expect(columns[3].children[0].children.map(\.encoding) == [.sparse, .sparse])
        #expect(columns[4].children[0].dictionaryCount == 6)
    }

    @Test func aStructTakesTheMemoryOfItsFields() throws {
        let bench = try Bench(threads: 1)
        let query = Self.query(rows: 30_000)
        let nested = try bench.publish("SELECT item FROM (\(query))", options: .init(packs: true))[0]
        let flat = try Bench(threads: 1).publish("SELECT item.* FROM (\(query))", options: .init(packs: true))[0]
        #expect(nested.bytes <= flat.bytes * 102 / 100)
    }

    @Test func sparseFieldsWidenAndAppear() throws {
        let bench = try Bench(threads: 1)
        let query = Self.query(rows: 5_000)
        let segment = try bench.publish(query, options: .init(packs: true))[0]
        let wanted = [RelationColumn("facts", .list(.structure([.init("added", .varchar), .init("whole", .bigInt)])))]
        try bench.publish(try segment.rowGroups(as: wanted), wanted)
        let expected = "SELECT facts::STRUCT(added VARCHAR, whole BIGINT)[] FROM (\(query))"
        #expect(try bench.difference(expected, "FROM lbx.public.t") == 0)
    }

    @Test func forgedCodesOffsetsAndRanksAreRefused() throws {
        let specimen = try DamageTests.Specimen(query: Self.query(rows: 2_000), packs: true)
        let group = specimen.segment.placed[0]
        let (tags, word) = (group.node.columns[2].root, group.node.columns[3].root.children[0].children[0])
        for buffer in [tags.data, tags.dictionaryOffsets, word.data] {
            var bytes = specimen.bytes
            bytes[try group.offset + #require(buffer).offset + 7] = 200
            #expect(try specimen.accepted(ForgeryTests.signed(bytes, content: true)) == nil)
        }
    }
}
