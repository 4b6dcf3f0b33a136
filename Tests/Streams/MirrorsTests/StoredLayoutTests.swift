import Base
import Columnar
import Testing

@testable import Mirrors

@Suite struct StoredLayoutTests {
    /// A MySQL table in the form of 0.4, which has no creation time and does not mark computed columns.
    private static let layout = """
        {"schema":"shop","name":"kept","identity":"","columns":[
          {"name":"id","type":"INTEGER","declared":"binary int","padded":null,"number":null,"mirrored":true,
           "added":false,"invariants":[],"labels":null},
          {"name":"twice","type":"INTEGER","declared":"binary int","padded":null,"number":null,"mirrored":true,
           "added":false,"invariants":[],"labels":null}],
         "key":["id"],"capture":null,"rewrite_marks":[],"former_columns":[],"has_column_list":false,
         "has_ordered_enums":false,"foreign_keys":[],"describes_foreign_keys":true,"first_path":null,
         "generated_columns":{},"keeps_definitions":false,"computable_version":null,"omissions":{},"state":{}}
        """

    @Test func whatAnEarlierReleaseDidNotDescribeCostsNoScan() throws {
        let stored = try #require(SourceTable(coded: try JSON.parse(Self.layout)))
        let columns = ["id", "twice"].map { SourceTable.Column(name: $0, type: .integer, declared: "binary int") }
        var current = SourceTable(schema: "shop", name: "kept", identity: "", columns: columns, key: ["id"])
        (current.creationTime, current.columns[1].isComputed) = ("2026-01-01 00:00:00", true)
        let upgrade = try Migration(from: stored, to: current, nil)
        #expect(upgrade.reloadReason == nil && upgrade.doubt == nil)
        #expect(upgrade.table.isDescribed(by: current))

        current.creationTime = "2026-01-02 00:00:00"
        #expect(try Migration(from: upgrade.table, to: current, nil).doubt != nil)
    }
}
