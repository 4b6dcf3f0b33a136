internal import Base
internal import Columnar
internal import Foundation
internal import Leibrix
internal import Platform
internal import Testing

/// A start gives back every stream that it can, and never fails because of one that it cannot.
@Suite(.serialized) struct StreamStartTests {
    private final class Folder {
        let path = FileManager.default.temporaryDirectory.path + "/lbx-start-\(UUID().uuidString)"
        deinit { try? FileManager.default.removeItem(atPath: path) }
    }

    private func rows(_ db: Leibrix, _ sql: String) async throws -> [[Value]] { try await db.query(sql).collect().map(\.values) }

    private func texts(_ db: Leibrix, _ sql: String) async throws -> [String] {
        try await rows(db, sql).map { row in row.map { if case .string(let text) = $0 { text } else { "\($0)" } }.joined(separator: "|") }
    }

    /// What CREATE could call a restart can call: functions of PostgreSQL's dialect, of the catalog, and macros.
    @Test func functionsAreThereAgain() async throws {
        let folder = Folder()
        var db = try await Leibrix.open(folder.path)
        try await db.execute("CREATE TABLE t (id INTEGER PRIMARY KEY, d DATE, s TEXT)")
        let expressions = [
            "to_char(d, 'YYYY-MM')", "to_date(to_char(d, 'DD.MM.YYYY'), 'DD.MM.YYYY')::text", "to_number('1,5' || id, '9G99')::text", "initcap(s)", "overlay(s placing 'x' from 1)",
            "date_bin('7 days', d::timestamp, timestamp '2024-01-01')::text", "width_bucket(id, 0, 10, 5)::text", "coalesce(obj_description(id::oid, 'pg_class'), '-')",
            "quote_literal(s)", "quote_ident(s)", "format('%s %L', s, id)", "lpad(s, 5, '*')",
        ]
        for (place, expression) in expressions.enumerated() { try await db.execute("CREATE MATERIALIZED VIEW v\(place) AS SELECT id, \(expression) AS x FROM t") }
        for life in 0..<3 {
            try await db.execute("INSERT INTO t VALUES (\(life), '2024-03-0\(life + 1)', 'it''s \(life)')")
            for (place, expression) in expressions.enumerated() {
                let wanted = try await texts(db, "SELECT id, \(expression) AS x FROM t ORDER BY id")
                #expect(try await texts(db, "SELECT id, x FROM v\(place) ORDER BY id") == wanted, "\(expression), life \(life)")
            }
            await db.shutdown()
            db = try await Leibrix.open(folder.path)
        }
        await db.shutdown()
    }

    private func open(_ folder: Folder, withFunction: Bool) async throws -> Leibrix {
        let builder = Leibrix.builder().storage(folder.path)
        guard withFunction else { return try await builder.build() }
        return try await builder.function("twice", [.integer], returns: .integer) { values in
            if case .integer(let number) = values[0] { .integer(number * 2) } else { .null }
        }.build()
    }

    /// A view that calls what is no longer there has failed, with all that reads it; everything else serves, and it can be made again.
    @Test func oneStreamFailsAlone() async throws {
        let folder = Folder()
        var db = try await open(folder, withFunction: true)
        try await db.execute(
            """
            CREATE TABLE t (id INTEGER PRIMARY KEY);
            INSERT INTO t VALUES (1), (2)
            """)
        try await db.execute("CREATE MATERIALIZED VIEW bad AS SELECT id, twice(id) AS x FROM t")
        try await db.execute("CREATE MATERIALIZED VIEW worse AS SELECT sum(x) AS s FROM bad")
        try await db.execute("CREATE MATERIALIZED VIEW good AS SELECT count(*) AS n FROM t")
        let sum = try await rows(db, "SELECT s FROM worse")
        #expect(sum == [[.integer(6)]])
        await db.shutdown()

        for life in 0..<2 {
            db = try await open(folder, withFunction: false)
            try await db.execute("INSERT INTO t VALUES (\(life + 3))")
            #expect(try await rows(db, "SELECT n FROM good") == [[.integer(Int64(life + 3))]])
            #expect(try await texts(db, "SELECT stream, state FROM leibrix.streams ORDER BY 1") == ["bad|FAILED", "good|RUNNING", "worse|FAILED"])
            let reason = try await texts(db, "SELECT error FROM leibrix.streams WHERE stream = 'bad'")[0]
            #expect(reason.contains("twice") && reason.contains("REFRESH MATERIALIZED VIEW bad") && reason.contains("DROP"), "\(reason)")
            for statement in ["SELECT * FROM bad", "SUBSCRIBE bad", "CREATE MATERIALIZED VIEW other AS SELECT * FROM worse", "REFRESH MATERIALIZED VIEW bad"] {
                await #expect(throws: LeibrixError.self, "\(statement)") { try await db.execute(statement) }
            }
            await db.shutdown()
        }

        db = try await open(folder, withFunction: true)
        try await db.execute("REFRESH MATERIALIZED VIEW bad")
        try await db.execute("REFRESH MATERIALIZED VIEW worse")
        let whole = try await rows(db, "SELECT s FROM worse")
        #expect(whole == [[.integer(20)]])
        try await db.execute("DROP MATERIALIZED VIEW worse")
        await db.shutdown()
    }

    /// With every checkpoint damaged the state is put aside: tables and sources serve, views over tables begin anew.
    @Test func damagedStateIsPutAside() async throws {
        let folder = Folder()
        var db = try await Leibrix.open(folder.path)
        try await db.execute("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)")
        try await db.execute("CREATE SOURCE s (k INTEGER)")
        try await db.execute("CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM t")
        try await db.execute("CREATE MATERIALIZED VIEW w AS SELECT count(*) AS n FROM s")
        try await db.execute("INSERT INTO s VALUES (1), (2)")
        try await db.execute("CHECKPOINT")
        await db.shutdown()
        let host = folder.path + "/streams/host"
        for name in try FileManager.default.contentsOfDirectory(atPath: host) where name.hasSuffix(".rows") {
            try Data("damaged".utf8).write(to: URL(fileURLWithPath: host + "/" + name))
        }

        for life in 0..<2 {
            db = try await Leibrix.open(folder.path)
            #expect(try await rows(db, "SELECT id FROM t") == [[1]])
            if life == 0 {
                #expect(try await texts(db, "SELECT stream, state FROM leibrix.streams ORDER BY 1") == ["v|FAILED", "w|FAILED"])
                #expect(FileManager.default.fileExists(atPath: folder.path + "/streams/damaged-1/host"))
                try await db.execute("REFRESH MATERIALIZED VIEW v")
                try await db.execute("DROP MATERIALIZED VIEW w")
                try await db.execute("CREATE MATERIALIZED VIEW w AS SELECT count(*) AS n FROM s")
            }
            try await db.execute("INSERT INTO s VALUES (3)")
            #expect(try await rows(db, "SELECT v.n, w.n FROM v, w") == [[1, .integer(Int64(life + 1))]])
            await db.shutdown()
        }
    }
}
