import Base
import Catalog
import Columnar
import DuckDBKit
import Platform
import Testing

@testable import DatasetEngine

/// Real tables, written by delta-rs.
@Suite(.enabled(if: Lake.hasPython, "needs .deps/venv-lake: scripts/setup --tests")) struct DeltaTests {
    @Test func aTableIsServedAndFollowed() async throws {
        let folder = try Folder()
        try Lake.python(folder, "from deltalake import write_deltalake\nwrite_deltalake(root + '/t', rows(0, 900))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["t"]])
        try await bench.create("t", from: ["t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.rows("SELECT count(*), sum(id) FROM t") == [[900, .hugeInt(404_550)]])
        let before = try bench.epochs("t")
        #expect(before.map(\.snapshotID) == ["0", "0", "0"])
        try Lake.python(
            folder, "from deltalake import write_deltalake\nwrite_deltalake(root + '/t', rows(900, 10, dt.date(2024, 3, 5), 1), mode='append')")
        try await bench.refresh("t")
        let after = try bench.epochs("t")
        #expect(try bench.count("t") == 910)
        #expect(after.map(\.snapshotID) == ["0", "0", "1"])
        try Lake.python(folder, "from deltalake import DeltaTable\nt = DeltaTable(root + '/t')\nt.delete('id < 100')\nt.create_checkpoint()")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), min(id) FROM t") == [[810, 100]])
        try await bench.create("old", from: ["t"], ["snapshot": "1"])
        #expect(try bench.count("old") == 910)
    }

    /// The rows that a vector takes away are not in the log's own counts; both together must agree with what is read.
    @Test func deletionVectorsTakeRowsAway() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            from deltalake import write_deltalake
            write_deltalake(root + '/t', rows(0, 900))
            version, [add] = delta_add('t')
            features = ['deletionVectors', 'timestampNtz']
            delta_commit('t', version, [
                {'protocol': {'minReaderVersion': 3, 'minWriterVersion': 7, 'readerFeatures': features, 'writerFeatures': features}},
                {'remove': {'path': add['path'], 'dataChange': True, 'deletionTimestamp': 1, 'partitionValues': {}, 'size': add['size']}},
                {'add': {**add, 'deletionVector': inline_vector([0, 3, 899])}}])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.rows("SELECT count(*), min(id), max(id), sum(id) FROM t") == [[897, 1, 898, .hugeInt(404_550 - 902)]])
        try Lake.python(
            folder,
            """
            version, adds = delta_add('t')
            delta_commit('t', version, [
                {'remove': {'path': adds[1]['path'], 'deletionVector': adds[1]['deletionVector'], 'dataChange': True, 'deletionTimestamp': 1,
                    'partitionValues': {}, 'size': adds[1]['size']}},
                {'add': {**adds[0], 'deletionVector': {**inline_vector([0, 3]), 'cardinality': 3}}}])
            """)
        let error = await failure { try await bench.refresh("t") }
        #expect(error?.code == .validationFailed, "a cardinality that lies: \(String(describing: error))")
        #expect(try bench.count("t") == 897)
    }

    /// "When" is stored as col-2; what is stored as "When" is another column.
    @Test func mappedColumnsKeepTheirOwnBounds() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            import json, pyarrow.parquet as pq
            os.makedirs(root + '/t')
            days = [dt.datetime(2024, 1, d) for d in range(1, 6)]
            pq.write_table(pa.table({'When': pa.array(range(5), pa.int64()), 'col-2': pa.array(days, pa.timestamp('us'))}), root + '/t/f.parquet')
            field = lambda name, stored, kind, number: {'name': name, 'type': kind, 'nullable': True, 'metadata': {
                'delta.columnMapping.id': number, 'delta.columnMapping.physicalName': stored}}
            features = ['columnMapping', 'timestampNtz']
            def commit(version, *names):
                fields = [field(names[0], 'When', 'long', 1), field(names[1], 'col-2', 'timestamp_ntz', 2)]
                delta_commit('t', version, [
                    {'protocol': {'minReaderVersion': 3, 'minWriterVersion': 7, 'readerFeatures': features, 'writerFeatures': features}},
                    {'metaData': {'id': 'a', 'format': {'provider': 'parquet', 'options': {}}, 'partitionColumns': [], 'createdTime': 1,
                        'schemaString': json.dumps({'type': 'struct', 'fields': fields}),
                        'configuration': {'delta.columnMapping.mode': 'name', 'delta.columnMapping.maxColumnId': '2'}}},
                    {'add': {'path': 'f.parquet', 'partitionValues': {}, 'size': os.path.getsize(root + '/t/f.parquet'), 'modificationTime': 1,
                        'dataChange': True, 'stats': json.dumps({'numRecords': 5, 'minValues': {'When': 0, 'col-2': '2024-01-01T00:00:00.000'},
                            'maxValues': {'When': 4, 'col-2': '2024-01-05T00:00:00.000'}, 'nullCount': {'When': 0, 'col-2': 0}})}}])
            commit(0, 'n', 'When')
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"], ["time_column": "When", "granularity": "day"])
        #expect(try bench.rows("SELECT n, \"When\"::DATE::VARCHAR FROM t ORDER BY n LIMIT 1") == [[0, "2024-01-01"]])
        #expect(try bench.epochs("t").count == 5)
    }

    /// What Spark leaves of a long log: a checkpoint in parts, and the commits after it.
    @Test func checkpointsInPartsAreRead() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            import json, pyarrow.parquet as pq
            from deltalake import DeltaTable, write_deltalake
            for part in range(4): write_deltalake(root + '/t', rows(part * 100, 100), mode='append')
            DeltaTable(root + '/t').create_checkpoint()
            log = root + '/t/_delta_log/'
            name = '%020d.checkpoint' % 3
            whole = pq.read_table(log + name + '.parquet')
            for part, piece in enumerate([whole.slice(0, 3), whole.slice(3)]):
                pq.write_table(piece, log + name + '.%010d.%010d.parquet' % (part + 1, 2))
            os.remove(log + name + '.parquet')
            open(log + '_last_checkpoint', 'w').write(json.dumps({'version': 3, 'size': whole.num_rows, 'parts': 2}))
            for version in range(3): os.remove(log + '%020d.json' % version)
            write_deltalake(root + '/t', rows(400, 50), mode='append')
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.rows("SELECT count(*), sum(id) FROM t") == [[450, .hugeInt(449 * 225)]])
    }

    /// Where any column is stored under another name, delta_scan gives partition columns each other's values, or NULL.
    @Test func partitionValuesComeFromTheLog() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            data = lambda start: pa.table({'c2': pa.array([start, start + 1], pa.int64()), 'c4': pa.array(['x', None])})
            delta_table('t', [('region', 'c1', 'string'), ('n', 'c2', 'long'), ('day', 'day', 'date'), ('s', 'c4', 'string'), ('price', 'c5', 'decimal(9,2)')],
                ['day', 'region', 'price'], [
                (data(0), {'c1': "o'north", 'day': '2024-01-31', 'c5': '1.50'}, {}), (data(2), {'c1': '', 'day': '2024-02-01', 'c5': None}, {}),
                (data(4), {'c1': None, 'day': None, 'c5': '2.00'}, {})])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"], ["time_column": "day", "granularity": "month"])
        try await bench.create("whole", from: ["t"])
        for name in ["t", "whole"] {
            #expect(
                try bench.rows("SELECT region, n, day::VARCHAR, s, price::VARCHAR FROM \(name) ORDER BY n") == [
                    ["o'north", 0, "2024-01-31", "x", "1.50"], ["o'north", 1, "2024-01-31", .null, "1.50"],
                    [.null, 2, "2024-02-01", "x", .null], [.null, 3, "2024-02-01", .null, .null],
                    [.null, 4, .null, "x", "2.00"], [.null, 5, .null, .null, "2.00"],
                ])
        }
        #expect(try bench.epochs("t").count == 3)
    }

    /// One commit may add a path again, with a vector, before it removes it without one.
    @Test func aFileIsKnownByItsVectorToo() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            from deltalake import write_deltalake
            write_deltalake(root + '/t', rows(0, 900))
            version, [add] = delta_add('t')
            features = ['deletionVectors', 'timestampNtz']
            delta_commit('t', version, [
                {'protocol': {'minReaderVersion': 3, 'minWriterVersion': 7, 'readerFeatures': features, 'writerFeatures': features}},
                {'add': {**add, 'deletionVector': inline_vector([0, 3, 899])}},
                {'remove': {'path': add['path'], 'dataChange': True, 'deletionTimestamp': 1, 'partitionValues': {}, 'size': add['size']}}])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"])
        #expect(try bench.rows("SELECT count(*), min(id), max(id) FROM t") == [[897, 1, 898]])
    }

    /// Values that are not what the log says of them are not served, and the column is named.
    @Test(arguments: [
        (#"{"numRecords": 2, "minValues": {"n": 1}, "maxValues": {"n": 2}, "nullCount": {"n": 1, "s": 0}}"#, "\"n\""),
        (#"{"numRecords": 2, "minValues": {"n": 2}, "maxValues": {"n": 2}, "nullCount": {"n": 0, "s": 0}}"#, "\"n\""),
        (
            #"{"numRecords": 2, "minValues": {"s": "b"}, "maxValues": {"s": "b"}, "nullCount": {"n": 0, "s": 0}}"#,
            "\"s\""
        ),
    ])
    func valuesMustAgreeWithTheLog(_ stats: String, _ column: String) async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            data = pa.table({'n': pa.array([1, 2], pa.int64()), 's': ['a', 'b']})
            fields = [('n', 'n', 'long'), ('s', 's', 'string')]
            truth = '{"numRecords": 2, "minValues": {"n": 1, "s": "a"}, "maxValues": {"n": 2, "s": "b"}, "nullCount": {"n": 0, "s": 0}}'
            delta_table('lie', fields, [], [(data, {}, {'stats': '\(stats)'})])
            delta_table('t', fields, [], [(data, {}, {'stats': truth})])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        let error = await failure { try await bench.create("lie", from: ["lie"]) }
        #expect(error?.code == .validationFailed && error?.message.contains(column) == true, "\(String(describing: error))")
        try await bench.create("t", from: ["t"])
        #expect(try bench.count("t") == 2)
    }

    /// Spark writes times with the offset of its session.
    @Test func anAppendLoadsItsOwnEpochAlone() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            def part(month):
                data = pa.table({'ts': pa.array([dt.datetime(2024, month, 10, 8)], pa.timestamp('us', 'UTC'))})
                time = '2024-%02d-10T00:00:00.000-08:00' % month
                return data, {}, {'stats': '{"numRecords": 1, "minValues": {"ts": "%s"}, "maxValues": {"ts": "%s"}, "nullCount": {"ts": 0}}' % (time, time)}
            delta_table('t', [('ts', 'ts', 'timestamp')], [], [part(1), part(2)])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"], ["time_column": "ts", "granularity": "month"])
        let before = try bench.epochs("t").map(\.version)
        try Lake.python(
            folder,
            """
            import shutil
            shutil.copy(root + '/t/part 1.parquet', root + '/t/more.parquet')
            version, adds = delta_add('t')
            delta_commit('t', version, [{'add': {**adds[1], 'path': 'more.parquet'}}])
            """)
        try await bench.refresh("t")
        let after = try bench.epochs("t").map(\.version)
        #expect(try bench.count("t") == 3)
        #expect(before.count == 2 && after.count == 2 && after[0] == before[0] && after[1] != before[1])
    }
}
