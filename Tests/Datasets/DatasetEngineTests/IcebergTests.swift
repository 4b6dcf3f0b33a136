import Base
import Catalog
import Columnar
import DuckDBKit
import Glibc
import Platform
import Testing

@testable import DatasetEngine

/// Real tables, written by pyiceberg.
@Suite(.enabled(if: Lake.hasPython, "needs .deps/venv-lake: scripts/setup --tests")) struct IcebergTests {
    @Test func aTableIsServedAndFollowed() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 9000))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["ns", "t"]])
        try await bench.create("t", from: ["ns", "t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.rows("SELECT count(*), sum(id), count(s) FROM t") == [[9_000, .hugeInt(40_495_500), .integer(9_000 - 819)]])
        let before = try bench.epochs("t")
        #expect(before.count == 3)
        #expect(Set(before.map(\.snapshotID)).count == 1)
        try Lake.python(folder, "load('t').append(rows(9000, 10, dt.date(2024, 3, 5), 1))")
        try await bench.refresh("t")
        let after = try bench.epochs("t")
        #expect(try bench.count("t") == 9_010)
        #expect(after.map(\.version)[..<2] == before.map(\.version)[..<2])
        #expect(after[2].version != before[2].version)
        #expect(after[2].snapshotID != before[2].snapshotID)
        try Lake.python(folder, "load('t').delete('id < 100')")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), min(id) FROM t") == [[8_910, 100]])
        try Lake.python(folder, "load('t').overwrite(rows(0, 5))")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), max(id) FROM t") == [[5, 4]])
        #expect(try bench.epochs("t").count == 1)
    }

    /// Merge-on-read: the data files stay, and files beside them name the rows that are gone.
    @Test func deleteFilesTakeRowsAway() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 9000))\ndelete_positions('t', range(10))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"], ["time_column": "d", "granularity": "month"])
        try await bench.create("whole", from: ["ns", "t"])
        for name in ["t", "whole"] {
            #expect(try bench.rows("SELECT count(*), min(id), sum(id) FROM \(name)") == [[8_990, 10, .hugeInt(40_495_500 - 45)]])
        }
        try Lake.python(folder, "delete_positions('t', range(10, 30))\nload('t').append(rows(9000, 5))")
        for name in ["t", "whole"] {
            try await bench.refresh(name)
            #expect(try bench.rows("SELECT count(*), min(id), max(id) FROM \(name)") == [[8_975, 30, 9_004]])
        }
    }

    /// As Flink leaves a table that it upserts into: far too many of both to compare each row with each delete.
    @Test func deletesByValueTakeRowsAway() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            table('t', rows(0, 200000))
            delete_equal('t', pa.table({'id': pa.array(range(0, 200000, 2), pa.int64())}))
            load('t').append(rows(0, 10))
            delete_equal('t', pa.table({'s': pa.array([None, 'x2'], pa.string()), 'id': pa.array([11, 9], pa.int64())}))
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        let ways: [(String, [String: String])] = [("whole", [:]), ("t", ["time_column": "d", "granularity": "month"])]
        for (name, options) in ways {
            try await bench.create(name, from: ["ns", "t"], options)
            #expect(try bench.rows("SELECT count(*), sum(id), min(id) FROM \(name)") == [[100_007, .hugeInt(10_000_000_000 - 11 - 9 + 45 - 9), 0]])
        }
    }

    @Test func addedColumnsAndWidenedTypesAreServed() async throws {
        let folder = try Folder()
        try Lake.python(
            folder, "table('t', pa.table({'id': pa.array([1, 2], pa.int32()), 'd': pa.array([dt.date(2024,1,1)]*2, pa.date32())}))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"], ["time_column": "d", "granularity": "day"])
        try Lake.python(
            folder,
            """
            from pyiceberg.types import LongType, StringType
            t = load('t')
            with t.update_schema() as u:
                u.update_column('id', LongType())
                u.add_column('note', StringType())
            t.append(pa.table({'id': pa.array([1 << 40], pa.int64()), 'd': pa.array([dt.date(2024,1,2)], pa.date32()), 'note': ['n']}))
            """)
        try await bench.refresh("t")
        #expect(
            try bench.rows("SELECT id, note FROM t ORDER BY id") == [[1, .null], [2, .null], [.integer(1 << 40), "n"]])
        try Lake.python(folder, "t = load('t')\nwith t.update_schema() as u: u.delete_column('note')")
        #expect(await failure { try await bench.refresh("t") }?.code == .incompatibleSchema)
        #expect(try bench.count("t") == 3)
    }

    @Test func aPinnedSnapshotStays() async throws {
        let folder = try Folder()
        try Lake.python(folder, "t = table('t', rows(0, 10))\nopen(root + '/first', 'w').write(str(t.current_snapshot().snapshot_id))\nt.append(rows(10, 10))")
        let first = String(decoding: try Files.read(folder.path + "/lake/first"), as: UTF8.self)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"], ["snapshot": first])
        #expect(try bench.count("t") == 10)
        #expect(try bench.epochs("t").first?.snapshotID == first)
        #expect(await failure { try await bench.create("u", from: ["ns", "t"], ["snapshot": "5"]) }?.code == .undefinedSourceTable)
    }

    @Test func tablesAreFoundWithoutACatalogDatabase() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 10)).append(rows(10, 5))\nos.remove(root + '/catalog.db')")
        let bench = try await Bench(folder)
        let uri = SpecOption("uri", .string("file://\(folder.path)/lake"))
        try await bench.createCatalog("iceberg", [uri, SpecOption("catalog", "none")])
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["ns", "t"]])
        try await bench.create("t", from: ["ns", "t"])
        #expect(try bench.count("t") == 15)
    }

    @Test func aTruncatedDataFileFailsAndOldAnswersServe() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 9000))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"], ["time_column": "d", "granularity": "month"])
        try Lake.python(
            folder,
            """
            t = load('t')
            t.append(rows(9000, 9000))
            newest = max((f.file.file_path for f in t.refresh().scan().plan_files()), key=lambda p: os.path.getmtime(p[7:]))[7:]
            os.rename(newest, newest + '.whole')
            open(newest, 'wb').write(open(newest + '.whole', 'rb').read()[:-2000])
            """)
        let error = await failure { try await bench.refresh("t") }
        #expect(error != nil)
        #expect(try bench.count("t") == 9_000)
        let failed = try bench.epochs("t", .failed)
        #expect(!failed.isEmpty && failed.allSatisfy { $0.reason != nil })
        try Lake.python(folder, "import glob\nfor p in glob.glob(root + '/**/*.whole', recursive=True): os.rename(p, p[:-6])")
        try await bench.refresh("t")
        #expect(try bench.count("t") == 18_000)
        #expect(try bench.epochs("t", .failed).isEmpty)
    }

    @Test func aLoadBringsNoRowsThoughTheSourceHasSome() async throws {
        let folder = try Folder()
        let emptied = "import glob, pyarrow.parquet as pq\nfor p in glob.glob(root + '/ns/t/data/*.parquet'): pq.write_table(pq.read_table(p).slice(0, 0), p)"
        try Lake.python(folder, "table('t', rows(0, 1000))\n" + emptied)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        #expect(await failure { try await bench.create("t", from: ["ns", "t"]) } != nil)
        #expect(bench.engine.readiness(tenant: "default", name: "t") != .ready)
    }

    /// A manifest that counts more rows than its file holds. Avro's zig-zag varints of two bytes are patched in place, so
    /// the manifest is written without compression.
    @Test func aRowCountThatLiesFails() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 1000))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        try Lake.python(
            folder,
            """
            import glob
            t = iceberg().create_table('ns.lie', schema=rows(0, 1).schema, properties={'write.avro.compression-codec': 'null'})
            t.append(rows(0, 1000))
            [path] = [p for p in glob.glob(root + '/ns/lie/metadata/*.avro') if '/snap-' not in p]
            data = open(path, 'rb').read()
            at = data.index(b'PARQUET') + 7
            at = data.index(b'\\xd0\\x0f', at)
            open(path, 'wb').write(data[:at] + b'\\xd2\\x0f' + data[at + 2:])
            """)
        let error = await failure { try await bench.create("lie", from: ["ns", "lie"]) }
        #expect(error?.code == .validationFailed)
        #expect(error?.message.contains("1001") == true && error?.message.contains("1000") == true)
        #expect(try bench.epochs("lie").isEmpty)
        #expect(try bench.epochs("lie", .failed).first?.reason?.contains("1001") == true)
        #expect(bench.engine.readiness(tenant: "default", name: "lie") != .ready)
    }

    @Test func aWarehouseMovedAwayFailsAndComesBack() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', rows(0, 100))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        unsafe rename(folder.path + "/lake", folder.path + "/away")
        #expect(await failure { try await bench.refresh("t") }?.code == .sourceUnavailable)
        #expect(try bench.count("t") == 100)
        #expect(try bench.epochs("t", .failed).count == 1)
        unsafe rename(folder.path + "/away", folder.path + "/lake")
        try await bench.refresh("t")
        #expect(try bench.epochs("t", .failed).isEmpty)
        #expect(try bench.epochs("t").count == 1)
    }

    /// The files stay, the names and types too, but not what they stand for.
    @Test func columnsThatChangeTheirNamesAreLoadedAgain() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', pa.table({'a': pa.array([1, 2], pa.int64()), 'b': pa.array([10, 20], pa.int64())}))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        #expect(try bench.rows("SELECT sum(a), sum(b) FROM t") == [[.hugeInt(3), .hugeInt(30)]])
        try Lake.python(
            folder,
            """
            t = load('t')
            for old, new in [('a', 'x'), ('b', 'a'), ('x', 'b')]:
                with t.update_schema() as u: u.rename_column(old, new)
            """)
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT sum(a), sum(b) FROM t") == [[.hugeInt(30), .hugeInt(3)]])
        try Lake.python(
            folder,
            """
            from pyiceberg.types import LongType
            t = load('t')
            with t.update_schema(allow_incompatible_changes=True) as u: u.delete_column('a')
            with t.update_schema() as u: u.add_column('a', LongType())
            """)
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(a), sum(b) FROM t") == [[0, .hugeInt(3)]])
    }

    @Test func structuresGrow() async throws {
        let folder = try Folder()
        try Lake.python(folder, "table('t', pa.table({'s': pa.array([{'x': 1}], pa.struct([('x', pa.int32())]))}))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        try Lake.python(
            folder,
            """
            from pyiceberg.types import StringType
            t = load('t')
            with t.update_schema() as u: u.add_column(('s', 'note'), StringType())
            t.append(pa.table({'s': pa.array([{'x': 2, 'note': 'n'}], pa.struct([('x', pa.int32()), ('note', pa.string())]))}))
            """)
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT s.x, s.note FROM t ORDER BY 1") == [[1, .null], [2, "n"]])
        try Lake.python(folder, "t = load('t')\nwith t.update_schema(allow_incompatible_changes=True) as u: u.delete_column(('s', 'x'))")
        #expect(await failure { try await bench.refresh("t") }?.code == .incompatibleSchema)
    }

    /// DuckDB gives an instance up after an internal error, which metadata can cause. Other tables go on loading.
    @Test func aTableThatBreaksTheReaderHarmsNoOther() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            table('good', rows(0, 10))
            table('bad', rows(0, 10))
            give_up('bad')
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        #expect(await failure { try await bench.create("bad", from: ["ns", "bad"]) } != nil)
        try await bench.create("good", from: ["ns", "good"])
        #expect(try bench.count("good") == 10)
    }

    /// One database may hold several catalogs, with tables of the same name.
    @Test func aCatalogOfADatabaseIsChosen() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            from pyiceberg.catalog.sql import SqlCatalog
            for number, name in enumerate(['dev', 'prod']):
                c = SqlCatalog(name, uri='sqlite:///' + root + '/catalog.db', warehouse='file://' + root + '/' + name)
                c.create_namespace('ns')
                c.create_table('ns.t', schema=rows(0, 1).schema).append(rows(0, 10 * (number + 1)))
            """)
        let bench = try await Bench(folder)
        let uri = SpecOption("uri", .string("\(folder.path)/lake/catalog.db"))
        try await bench.createCatalog("iceberg", [uri, SpecOption("catalog_name", "prod")])
        try await bench.create("t", from: ["ns", "t"])
        #expect(try bench.count("t") == 20)
        try await bench.engine.createCatalog(tenant: "default", name: "either", options: [SpecOption("type", "iceberg"), uri])
        let error = await failure {
            try await bench.engine.createDataset(tenant: "default", name: "u", source: ["either", "ns", "t"], options: [])
        }
        #expect(error?.message.contains("dev, prod") == true, "\(String(describing: error))")
    }

    /// Hadoop's tables: version-hint.text is written last, so a later version may be there; and metadata may be compressed.
    @Test func theHintMayBeBehind() async throws {
        let folder = try Folder()
        let names = """
            import gzip
            from pyiceberg.catalog.memory import InMemoryCatalog
            folder = root + '/ns/t/metadata/'
            def renamed(t, name, opened=open):
                with opened(folder + name, 'wb') as out: out.write(open(t.metadata_location[7:], 'rb').read())
                for old in os.listdir(folder):
                    if old.startswith('0') and old.endswith('.json'): os.remove(folder + old)

            """
        let hint = "renamed(t, 'v1.metadata.json')\nopen(folder + 'version-hint.text', 'w').write('1')\nos.remove(root + '/catalog.db')"
        try Lake.python(folder, "t = table('t', rows(0, 10))\n" + names + hint)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        #expect(try bench.count("t") == 10)
        try Lake.python(
            folder,
            names + """
                c = InMemoryCatalog('m', warehouse='file://' + root)
                c.create_namespace('ns')
                t = c.register_table('ns.t', 'file://' + folder + 'v1.metadata.json')
                t.append(rows(10, 5))
                renamed(t, 'v2.gz.metadata.json', gzip.open)
                """)
        try await bench.refresh("t")
        #expect(try bench.count("t") == 15)
    }

    /// DuckDB's extension ends the process when it reads a manifest whose maps have no field ids.
    @Test func aManifestWithoutFieldIDsIsRefused() async throws {
        let folder = try Folder()
        try Lake.python(folder, "t = table('t', rows(0, 10))\nstrip_field_ids(t)\ntable('good', rows(0, 10))")
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        let error = await failure { try await bench.create("t", from: ["ns", "t"]) }
        #expect(error?.code == .notSupported && error?.message.contains("field ids") == true, "\(String(describing: error))")
        try await bench.create("good", from: ["ns", "good"])
        #expect(try bench.count("good") == 10)
    }

    @Test func anEncodingThatIsNotReadIsNamedWithItsFile() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            """
            import pyarrow.parquet as pq
            pq.write_table(rows(10, 10), root + '/split.parquet', use_dictionary=False, column_encoding={'id': 'BYTE_STREAM_SPLIT'})
            table('t', rows(0, 10)).add_files([root + '/split.parquet'])
            """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        let error = await failure { try await bench.create("t", from: ["ns", "t"]) }
        #expect(error?.code == .notSupported && error?.message.contains("split.parquet has column \"id\"") == true, "\(String(describing: error))")
    }
}
