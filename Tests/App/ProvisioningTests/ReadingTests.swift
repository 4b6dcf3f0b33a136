import Base
import Definitions
import Testing

@testable import Provisioning

@Suite struct ReadingTests {
    @Test func theOrderOfFilesDoesNotMatter() throws {
        let texts = [
            "GRANT SELECT ON ALL TABLES IN SCHEMA public TO bi", "CREATE VIEW v AS SELECT 1", "CREATE ROLE bi",
        ]
        let objects = try configuration(texts[0], texts[1], texts[2]).objects
        #expect(objects == (try configuration(texts[2], texts[1], texts[0]).objects))
        #expect(objects[DefinitionKey(.view, schema: "public", name: "v")]?.grants == [Grant("SELECT", to: "bi")])
    }

    @Test func aGrantAndARevokeInTwoFilesAreRefused() {
        #expect(throws: LeibrixError.self) { try configuration("GRANT SELECT ON t TO a", "REVOKE ALL ON t FROM a") }
    }

    @Test(arguments: [
        "CREATE DATASET d FROM c.t; GRANT SELECT (a, b) ON d TO x; GRANT SELECT ON d TO y",
        "CREATE DATASET d FROM c.t; COMMENT ON COLUMN d.a IS 'it''s'",
        "CREATE DATASET d FROM c.t WITH (private = false); REVOKE SELECT ON d FROM guest",
        "CREATE FUNCTION f(int) RETURNS int RETURN 1; REVOKE ALL ON FUNCTION f FROM PUBLIC",
        "CREATE FUNCTION f(int) RETURNS int RETURN 1; ALTER FUNCTION f(int4) OWNER TO x",
        "CREATE USER u IN ROLE r; GRANT admin TO u; ALTER ROLE u SET search_path = a, \"B c\"",
        "CREATE ROLE u; GRANT CREATE ON DATABASE leibrix TO u",
        "GRANT ALL ON t TO x WITH GRANT OPTION; ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
        "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    ]) func whatIsWrittenReadsTheSame(sql: String) throws {
        let objects = try configuration(sql).objects
        #expect(try configuration(objects.values.map { $0.text() }.joined()).objects == objects)
    }

    @Test func aVariableStaysText() throws {
        let read = try configuration("CREATE VIEW v AS SELECT '${A}', '$${A}'", variables: ["A": "'; DROP"])
        let view = read.objects[DefinitionKey(.view, schema: "public", name: "v")]
        #expect(view?.statements == ["CREATE VIEW v AS SELECT '''; DROP', '${A}'"])
    }

    @Test func anExportNamesSecretsAndKeepsVariables() throws {
        let text = "CREATE CATALOG c WITH (host = 'db', password = '***', port = '5432', user = '${X}');\n"
        let earlier = try configuration("CREATE CATALOG c WITH (host = '${HOST}')", variables: ["HOST": "db"])
        let export = try Export([try #require(DefinitionRow(["acme", "catalog", "", "c", text]))], earlier: earlier)
        let wanted =
            "CREATE CATALOG c WITH (host = '${HOST}', password = '${ACME_CATALOG_C_PASSWORD}', "
            + "port = '5432', user = '$${X}');\n"
        #expect(export.files == [SourceFile(path: "catalogs/c.sql", text: wanted)])
    }

    @Test func aNameCannotLeaveItsFolder() {
        let path = SourceFile.path(of: .page, schema: "", name: "../a b")
        #expect(path == "pages/%2E%2E%2Fa%20b.txt")
        #expect(SourceFile(path: path, text: "").savedKey?.name == "../a b")
    }
}
