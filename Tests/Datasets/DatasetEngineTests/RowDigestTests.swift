import Base
import Catalog
import Columnar
import DuckDBKit
import Testing

@testable import DatasetEngine

@Suite struct RowDigestTests {
    /// The keys of the first four fit eight bytes.
    @Test(arguments: ["x::BOOLEAN", "x::INTEGER", "x::SMALLINT, x::INTEGER", "x::REAL", "x::BIGINT", "x::VARCHAR"])
    func rowsOfAnyWidthAreCompared(_ cells: String) throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        func rows(_ values: String) -> String { "(SELECT \(cells) FROM (SELECT unnest([\(values)]) AS x)) AS v(a)" }
        let fields = try #require(try connection.prepare("FROM \(rows("1"))").columns)
        let digest = RowDigest(fields.map { ColumnDefinition($0.name, $0.type) })
        func sum(_ values: String) throws -> RowDigest.Sum {
            try #require(try digest.sums(of: rows(values), by: "0::BIGINT", connection, isConfined: false)[0])
        }
        let original = try sum("0, 1, NULL")
        #expect(original.hasSameRows(as: try sum("NULL, 1, 0")))
        for other in ["0, 0, NULL", "0, 1, 1", "0, 1, 0", "0, 1, NULL, NULL"] {
            #expect(!original.hasSameRows(as: try sum(other)))
        }
    }
}
