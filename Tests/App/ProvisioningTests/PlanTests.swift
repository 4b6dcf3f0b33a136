import Base
import Definitions
import Testing

@testable import Provisioning

@Suite struct PlanTests {
    let base = "CREATE ROLE bi; CREATE CATALOG c WITH (type = 'parquet'); CREATE DATASET d FROM c.t;"

    @Test func objectsFollowWhatTheyReadInOneTransaction() throws {
        let files =
            "CREATE VIEW a AS SELECT f(n) FROM z; CREATE VIEW z AS SELECT 1 AS n;"
            + "CREATE VIEW y AS TABLE d; GRANT SELECT ON a TO bi;"
        let steps = try plan(from: "", to: files + base + "CREATE FUNCTION f(n int) RETURNS int RETURN n").outline
        #expect(steps.first == "BEGIN" && steps.last == "COMMIT" && steps.count == 10)
        for pair in [
            ["CATALOG c", "DATASET d"], ["DATASET d", "VIEW y"], ["VIEW z", "VIEW a"], ["FUNCTION f(n", "VIEW a"],
        ] {
            #expect(steps.filter { step in pair.contains { step.hasSuffix($0) } } == pair.map { "CREATE " + $0 })
        }
    }

    @Test func onlyAStreamWaitsForItsDataset() throws {
        let files = base + "CREATE FUNCTION f(n int) RETURNS int RETURN n; CREATE VIEW v AS SELECT f(n) FROM d;"
        let parts = "CREATE INDEX i ON d (n); CREATE ROLLUP r ON d AS SELECT count(*) FROM d"
        for steps in [try plan(from: "", to: files + parts).outline, try plan(from: files + parts, to: "").outline] {
            #expect(steps.first == "BEGIN" && steps.firstIndex(of: "COMMIT") == steps.count - 1)
        }
        #expect(
            try plan(from: "", to: base + "CREATE MATERIALIZED VIEW m AS SELECT count(*) FROM d").outline.suffix(3) == [
                "COMMIT", "REFRESH DATASET public.d", "CREATE MATERIALIZED VIEW",
            ])
    }

    /// Ana reads the dataset through a view, by a membership.
    let shared = """
        CREATE ROLE bi; CREATE ROLE ana; GRANT bi TO ana; CREATE CATALOG c WITH (type = 'parquet');
        CREATE DATASET d FROM c.t WHERE n < 1; CREATE POLICY p ON d USING (n < 2);
        CREATE VIEW v AS SELECT n FROM d WHERE n < 3; GRANT SELECT ON v TO bi;
        """

    @Test func aReloadPrecedesWiderRights() throws {
        let files = shared.replacing("n < 1", with: "true") + "CREATE ROLE bo; GRANT bi TO bo"
        #expect(try plan(from: shared, to: files).outline.prefix(2) == ["CREATE OR REPLACE", "BEGIN"])
    }

    @Test(arguments: [
        ("n < 2", "false"), ("n < 3", "false"), ("GRANT bi TO ana;", ""), ("GRANT SELECT ON v TO bi;", ""),
        ("CREATE ROLE ana; GRANT bi TO ana;", ""),
    ]) func aReloadCommitsWithNarrowerRights(old: String, new: String) throws {
        let files = shared.replacing("n < 1", with: "true").replacing(old, with: new)
        for more in ["", "CREATE MATERIALIZED VIEW m AS SELECT count(*) FROM d; GRANT SELECT ON m TO bi"] {
            let made = try plan(from: shared, to: files + more)
            let rest = made.outline.drop { $0 != "COMMIT" }.dropFirst()
            #expect(made.outline.first == "BEGIN" && made.changes.contains(where: \.interruptsServing))
            #expect(
                Array(rest) == ["REFRESH DATASET public.d"]
                    + (more.isEmpty ? [] : ["CREATE MATERIALIZED VIEW", "GRANT SELECT ON"]))
        }
    }

    @Test func aViewThatChangesEarlyTakesNarrowerRightsAlong() throws {
        let files =
            shared.replacing("n < 3", with: "true").replacing("GRANT bi TO ana;", with: "")
            + "CREATE MATERIALIZED VIEW m AS SELECT max(n) AS n FROM v; CREATE POLICY q ON m USING (true)"
        let steps = try plan(from: shared, to: files, replacing: "v").outline
        #expect(Set(steps.prefix { $0 != "COMMIT" }) == ["BEGIN", "CREATE OR REPLACE", "REVOKE bi FROM"])
    }

    @Test func rightsThatCannotCommitWithAReloadAreRefused() {
        let files = shared.replacing("n < 1", with: "true").replacing("n < 2", with: "n IN (SELECT n FROM m)")
        #expect(throws: LeibrixError.self) {
            try plan(from: shared, to: files + "CREATE MATERIALIZED VIEW m AS SELECT max(n) AS n FROM d")
        }
    }

    @Test func readersOfAViewAreToldOfAChangeBelowIt() throws {
        #expect(
            try plan(from: shared, to: shared.replacing("n < 2", with: "true")).accessLines
                == ["ana", "bi"].map { "\($0) differs policy p on public.d changes, through view public.v" })
    }

    @Test(arguments: [("a", "b"), ("b", "a")]) func aRollupMovesAfterItsOldDatasetHasGone(old: String, new: String)
        throws
    {
        let files = "CREATE DATASET @ FROM c.t; CREATE ROLLUP r ON @ AS SELECT count(*) FROM @"
        let made = try plan(from: base + files.replacing("@", with: old), to: base + files.replacing("@", with: new))
        #expect(made.outline.suffix(2) == ["CREATE ROLLUP r", "COMMIT"])
    }

    @Test func foreignKeysFollowTheirDatasets() throws {
        let files = """
            CREATE DATASET a (n, CONSTRAINT k FOREIGN KEY (n) REFERENCES b (n), PRIMARY KEY (n)) FROM c.t;
            CREATE DATASET b (FOREIGN KEY (n, m) REFERENCES a) FROM c.t
            """
        #expect(
            try plan(from: base, to: base + files).changes.map { $0.put + $0.attach } == [
                [
                    "CREATE DATASET a (n, PRIMARY KEY (n)) FROM c.t",
                    "ALTER DATASET public.a ADD CONSTRAINT k FOREIGN KEY (n) REFERENCES b (n)",
                ],
                ["CREATE DATASET b  FROM c.t", "ALTER DATASET public.b ADD FOREIGN KEY (n, m) REFERENCES a"],
            ])
    }

    @Test func aSchemaFollowsItsOwner() throws {
        let steps = try plan(from: "", to: "CREATE SCHEMA s AUTHORIZATION dbt; CREATE ROLE dbt").outline
        #expect(steps.prefix(3) == ["BEGIN", "CREATE ROLE dbt", "CREATE SCHEMA s"])
    }

    @Test func aViewsReadersShareWhatItsOwnerGains() throws {
        let old = """
            CREATE ROLE o; CREATE ROLE ana; CREATE VIEW pay AS SELECT 1 AS n;
            CREATE VIEW v AS SELECT n FROM pay; ALTER VIEW v OWNER TO o; GRANT SELECT ON v TO ana;
            """
        let lines: [String] = try plan(from: old, to: old + "GRANT SELECT ON pay TO o").accessLines
        #expect(lines.contains("ana differs the owner of view public.v, o, gets other rights"))
    }

    @Test func readersAreToldOfAChangedCatalog() throws {
        let files = shared.replacing("'parquet'", with: "'parquet', uri = '/hr'")
        let cause = "catalog c, the source of dataset public.d, changes, through view public.v"
        #expect(try plan(from: shared, to: files).accessLines == ["ana differs " + cause, "bi differs " + cause])
    }

    @Test(arguments: [
        ("current_setting('App.N', true)", ["policy p on public.d"]), ("current_setting('app.other')", []),
        ("current_setting('app.' || 'n')", ["policy p on public.d"]), ("f()", ["function public.f()"]),
    ]) func aRoleIsToldOfAChangedSettingThatAPolicyReads(value: String, readers: [String]) throws {
        let old =
            shared.replacing("n < 2", with: "n::text = \(value)")
            + "CREATE FUNCTION f() RETURNS text LANGUAGE sql AS 'SELECT current_setting(''app.n'')';"
        let lines: [String] = try plan(from: old, to: old + "ALTER ROLE ana SET app.n = 1").accessLines
        #expect(
            lines.filter { $0.hasSuffix("view public.v") }
                == readers.map { "ana differs \($0) reads app.n, which changes, through view public.v" })
    }

    @Test func aGrantToTheOwnerIsNoChange() throws {
        let owned = "CREATE ROLE dbt; CREATE SCHEMA s AUTHORIZATION dbt;"
        #expect(try plan(from: owned, to: owned + "GRANT USAGE ON SCHEMA s TO dbt").changes.isEmpty)
    }

    @Test func rightsWaitForTheLastTransaction() throws {
        let files = base + "GRANT SELECT ON d TO bi; CREATE MIRROR m FROM c.t; CREATE POLICY p ON m USING (true)"
        let steps = try plan(from: "", to: files).outline
        #expect(steps.prefix(5) == ["BEGIN", "CREATE CATALOG c", "COMMIT", "CREATE MIRROR m", "BEGIN"])
        #expect(steps.count { $0 == "BEGIN" } == 2 && steps.contains("GRANT SELECT ON"))
    }

    @Test func readersOfARecreatedViewGetTheirGrantsBack() throws {
        let reader = "CREATE VIEW w AS SELECT * FROM v; GRANT SELECT ON w TO bi;" + base
        let made = try plan(from: reader + "CREATE VIEW v AS SELECT 1", to: reader + "CREATE VIEW v AS SELECT 2")
        #expect(
            made.outline == [
                "BEGIN", "DROP VIEW public.w", "DROP VIEW public.v", "CREATE VIEW v", "CREATE VIEW w",
                "GRANT SELECT ON", "COMMIT",
            ])
    }

    @Test func nothingIsDroppedWithoutPruning() throws {
        let made = try plan(
            from: base + "CREATE POLICY p ON d USING (true); CREATE SOURCE s (n int)", to: base, prunes: false)
        #expect(made.changes.isEmpty && made.hasDrift)
        #expect(made.kept == ["source public.s", "policy p on public.d", "the row security of dataset public.d"])
    }

    @Test func onlyWhatNoSourceHasIsState() throws {
        let views =
            "CREATE MATERIALIZED VIEW a AS SELECT count(*) FROM s; CREATE MATERIALIZED VIEW b AS SELECT count(*) FROM d"
        let made = try plan(from: base + "CREATE SOURCE s (n int);" + views, to: "")
        #expect(made.changes.filter(\.discardsState).map(\.key.name) == ["a", "s"])
    }

    @Test func anObjectThatIsStillReadIsNotDropped() {
        #expect(throws: LeibrixError.self) {
            try plan(from: base + "CREATE VIEW v AS TABLE d", to: "CREATE VIEW v AS TABLE d")
        }
    }

    @Test func accessFollowsMembershipsAndSchemas() throws {
        let old =
            "CREATE ROLE bi; CREATE ROLE ana; CREATE SCHEMA s; CREATE VIEW s.v AS SELECT 1; GRANT SELECT ON s.v TO bi;"
        #expect(try plan(from: old, to: old + "GRANT bi TO ana").accessLines.isEmpty)
        #expect(
            try plan(from: old + "GRANT bi TO ana", to: old + "GRANT bi TO ana; GRANT USAGE ON SCHEMA s TO ana")
                .accessLines == [
                    "ana gains SELECT on view s.v", "ana gains USAGE on schema s",
                ])
    }

    @Test func aDroppedPolicyIsShownToItsReaders() throws {
        let granted = base + "CREATE ROLE other; GRANT SELECT ON d TO bi;"
        #expect(
            try plan(from: granted + "CREATE POLICY p ON d USING (false)", to: granted).accessLines == [
                "bi differs the row security of dataset public.d is turned off",
                "bi differs policy p on public.d is dropped",
            ])
    }

    @Test func aCycleIsCut() {
        let layers = Layering.layers([true, true, false], [(0, 1), (1, 0), (1, 2)])
        #expect(layers.map(\.isTransaction) == [true, false] && layers.flatMap(\.nodes).sorted() == [0, 1, 2])
    }
}
