import Mirrors
import Testing

@testable import MySQLConnector

@Suite struct BinlogTests {
    @Test func offsetsGoOnBeyondFourGigabytes() {
        let near = BinlogPosition(file: "log.000007", offset: 0xFFFF_FF00)
        #expect(near.unwrapped(0xFFFF_FFF0) == 0xFFFF_FFF0)
        #expect(near.unwrapped(0x40) == 0x1_0000_0040)
        #expect(near.at(0x1_0000_0040).unwrapped(0x80) == 0x1_0000_0080)
        #expect(near.at(0x1_0000_0040).unwrapped(0x40) == 0x1_0000_0040)
        // No offset at all, and an event that was sent again.
        #expect(near.unwrapped(0) == 0)
        #expect(near.at(5_000).unwrapped(256) == 256)
    }

    @Test(arguments: [
        "ADD CONSTRAINT k FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE", "DROP FOREIGN KEY k",
        "DROP CONSTRAINT k",
    ])
    func foreignKeysAreAlterations(clause: String) {
        let statement = LoggedStatement(Array("ALTER TABLE t \(clause)".utf8)[...], schema: "s")
        #expect(statement == .alter(["s", "t"], Alteration()))
    }

    @Test(arguments: [
        ("ENGINE = BLACKHOLE", true), ("COMMENT 'x' ENGINE = InnoDB", true), ("FORCE", true),
        ("REORGANIZE PARTITION p INTO (PARTITION p VALUES IN (1))", true), ("ADD KEY (a) PARTITION BY KEY ()", true),
        ("COMMENT 'engine'", false), ("ADD PARTITION (PARTITION q VALUES IN (2))", false), ("ADD KEY (a)", false),
    ])
    func rebuildsAreNotHarmless(clause: String, rebuilds: Bool) {
        let statement = LoggedStatement(Array("ALTER TABLE t \(clause)".utf8)[...], schema: "s")
        #expect(statement == (rebuilds ? .rebuild(["s", "t"]) : .harmless))
    }

    @Test func foreignKeysAreReadFromTheDefinition() {
        let keys = SourceForeignKey.all(
            in: """
                CREATE TABLE "t" (
                  "foreign" int COMMENT 'FOREIGN KEY (x)', "b\\" int,
                  CONSTRAINT "one" FOREIGN KEY ("foreign", "b\\") REFERENCES "other"."p" ("x", "y") ON DELETE SET NULL,
                  CONSTRAINT "two" FOREIGN KEY ("foreign") REFERENCES "q" ("id") ON DELETE NO ACTION ON UPDATE CASCADE
                ) ENGINE=InnoDB
                """, schema: "s")
        #expect(keys.map(\.columns) == [["foreign", "b\\"], ["foreign"]])
        #expect(keys.map(\.parent) == [["other", "p"], ["s", "q"]])
        #expect(keys.map(\.parentColumns) == [["x", "y"], ["id"]])
        #expect(keys.map(\.onDelete) == [.setNull, .ignore])
        #expect(keys.map(\.onUpdate) == [.ignore, .cascade])
    }
}
