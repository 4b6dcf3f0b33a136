import Base
import Catalog
import Columnar
import DuckDBKit
import Testing

@testable import DatasetEngine

@Suite(.enabled(if: ObjectStoreServer.isInstalled, "needs .deps/venv-lake: scripts/setup --tests")) struct ObjectStoreTests {
    private func options(_ server: ObjectStoreServer, _ uri: String) -> [SpecOption] {
        [
            SpecOption("uri", .string(uri)), SpecOption("endpoint", .string("http://127.0.0.1:\(server.port)")), SpecOption("key", "k"),
            SpecOption("secret", "s"), SpecOption("region", "us-east-1"), SpecOption("url_style", "path"),
        ]
    }

    @Test func parquetInABucket() async throws {
        let server = try ObjectStoreServer()
        let folder = try Folder()
        let put = "import io, pyarrow.parquet as pq\nb = io.BytesIO()\npq.write_table(DATA, b)\ns3.put_object(Bucket='lake', Key='KEY', Body=b.getvalue())"
        func write(_ data: String, _ key: String) throws {
            let code = put.split(separator: "DATA").joined(separator: "\(data)").split(separator: "KEY").joined(separator: "\(key)")
            try Lake.python(folder, server.prelude + code)
        }
        try write("rows(0, 900)", "base/t/a.parquet")
        let bench = try await Bench(folder)
        try await bench.createCatalog("parquet", options(server, "s3://lake/base"))
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["t"]])
        try await bench.create("t", from: ["t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.count("t") == 900)
        try write("rows(900, 100)", "base/t/b.parquet")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), max(id) FROM t") == [[1_000, 999]])
        // What writers have not finished is not the table's yet.
        for key in ["_temporary/0/c.parquet", ".spark-staging/d.parquet", "_e.parquet"] { try write("rows(5000, 10)", "base/t/" + key) }
        try await bench.refresh("t")
        #expect(try bench.count("t") == 1_000)
        server.stop()
        let error = await failure { try await bench.refresh("t") }
        #expect(error?.code == .sourceUnavailable && error?.hint?.contains("keep serving") == true, "\(String(describing: error))")
    }

    @Test func icebergInABucket() async throws {
        let server = try ObjectStoreServer()
        let folder = try Folder()
        try Lake.python(
            folder,
            server.prelude + """
                from pyiceberg.catalog.sql import SqlCatalog
                c = SqlCatalog('lake', uri='sqlite:///' + root + '/catalog.db', warehouse='s3://lake/wh', **props)
                c.create_namespace('ns')
                # As Hadoop's writers spell the same bucket.
                c.create_table('ns.t', schema=rows(0, 1).schema, location='s3a://lake/wh/ns/t', properties={'write.data.path': 's3n://lake/wh/ns/t/data'}).append(rows(0, 900))
                """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg", options(server, "s3://lake/wh") + [SpecOption("catalog", "none")])
        try await bench.create("t", from: ["ns", "t"], ["time_column": "d", "granularity": "month"])
        #expect(try bench.rows("SELECT count(*), sum(id) FROM t") == [[900, .hugeInt(404_550)]])
        #expect(try bench.epochs("t").count == 3)
    }

    @Test func deltaInABucket() async throws {
        let server = try ObjectStoreServer()
        defer { server.stop() }
        let bench = try await Bench(Folder())
        func append(_ start: Int) throws {
            try Lake.python(
                bench.folder,
                server.prelude + """
                    import glob
                    from deltalake import write_deltalake
                    write_deltalake(root + '/t', rows(\(start), 10), mode='append', partition_by=['ts'])
                    for path in glob.glob(root + '/t/*/*'): s3.upload_file(path, 'lake', 'base' + path[len(root):])
                    """)
        }
        try append(0)
        try await bench.createCatalog("delta", options(server, "s3://lake/base"))
        try await bench.create("t", from: ["t"])
        try append(10)
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), sum(id), max(ts)::VARCHAR FROM t") == [[20, .hugeInt(190), "2024-01-01 00:19:00"]])
    }
}
