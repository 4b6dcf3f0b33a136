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

    @Test func aViewThatCallsAFunctionWaitsForItsDataset() throws {
        let files = base + "CREATE FUNCTION f(n int) RETURNS int RETURN n; CREATE VIEW v AS SELECT f(n) FROM d"
        #expect(
            try plan(from: "", to: files).outline.prefix(6) == [
                "BEGIN", "CREATE CATALOG c", "CREATE DATASET d", "COMMIT", "REFRESH DATASET public.d", "BEGIN",
            ])
    }

    @Test func aSchemaFollowsItsOwner() throws {
        let steps = try plan(from: "", to: "CREATE SCHEMA s AUTHORIZATION dbt; CREATE ROLE dbt").outline
        #expect(steps.prefix(3) == ["BEGIN", "CREATE ROLE dbt", "CREATE SCHEMA s"])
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
