// Checks a custom connector with the test kit, registers it, and sends rows out through it and back in.
import ConnectorTestKit
import Foundation
import JournalConnector
import Leibrix

@main struct CustomConnector {
    static func main() async throws {
        let folder = FileManager.default.temporaryDirectory.path + "/journal-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }

        let columns = [DataType.Field("n", .bigInt)]
        let rows: [[Value]] = (0..<100).map { [.integer($0)] }
        let (kit, journal) = (ConnectorTestKit(), try Journal(folder: folder + "/checked", columns: columns))
        try kit.checkTransactionalSink(
            columns: columns, rows: rows, make: { JournalSink(journal) }, visible: journal.rows)
        try kit.checkSource(expecting: rows) { JournalSource(journal) }
        print("the journal keeps its guarantees")

        let db = try await Leibrix.builder()
            .transactionalSinkConnector("journal", options: Journal.options) {
                (spec, context, options) throws(LeibrixError) in JournalSink(try Journal(spec, context, &options))
            }
            .sourceConnector("journal", options: Journal.options) {
                (spec, context, _, options) throws(LeibrixError) in JournalSource(try Journal(spec, context, &options))
            }
            .build()
        try await db.execute(
            """
            CREATE SOURCE numbers (n BIGINT);
            CREATE SINK out AS SELECT n * n AS n FROM numbers INTO JOURNAL (path = '\(folder)/squares');
            CREATE SOURCE back (n BIGINT) FROM JOURNAL (path = '\(folder)/squares');
            CREATE STREAM squares AS SELECT n FROM back
            """)
        struct Square: Codable, Sendable { var n: Int }
        let squares = try db.subscribe("squares", as: Square.self)
        try await db.execute("INSERT INTO numbers VALUES (1), (2), (3)")
        for _ in 0..<3 { print(try await squares.next()?.record.n ?? 0) }
        await db.shutdown()
    }
}
