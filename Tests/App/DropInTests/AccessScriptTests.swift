import Catalog
import Testing

@testable import DropIn

struct AccessScriptTests {
    private let orders: DatasetName = DatasetName(schema: "public", name: "orders")

    private func script(
        _ relation: SourceRights.Relation, as kind: ImportedObjects.Kind = .dataset,
        functions: [SourceRights.Function] = []
    ) -> [Substring] {
        var (rights, imported): (SourceRights, ImportedObjects) = (SourceRights(), ImportedObjects())
        rights.roles = [.init(name: "admin"), .init(name: "ana", inherited: ["admin", "pg_monitor"])]
        (rights.relations, rights.functions, imported.relations) = ([relation], functions, [relation.name: kind])
        let session: SourceSession = SourceSession(
            user: "bi", database: "shop", stored: [], current: [])
        return AccessScript(rights, session, imported, login: "bi").text.split(separator: "\n")
    }

    @Test func nobodyBecomesAnAdministrator() {
        let grants: [Substring] = script(.init(name: orders)).filter { $0.hasPrefix("GRANT") }
        #expect(grants == [#"GRANT "admin at the source" TO "ana";"#])
    }

    @Test func rulesThatCannotBeRepeatedGiveNoGrant() {
        func isGranted(_ lines: [Substring]) -> Bool { lines.contains { $0.hasPrefix("GRANT SELECT") } }
        var relation: SourceRights.Relation = .init(name: orders, readers: ["ana"], hasRowSecurity: true)
        #expect(isGranted(script(relation)))
        #expect(!isGranted(script(relation, as: .view)))
        #expect(!isGranted(script(.init(name: orders, readers: ["ana"], isInvoker: true))))
        #expect(!isGranted(script(.init(name: orders, columnReaders: [["ana", "id"]]), as: .mirror)))
        let missing: DatasetName = DatasetName(schema: "public", name: "two\nGRANT SELECT")
        relation.policies = [.init(name: "own", condition: "true", reads: [missing])]
        #expect(!isGranted(script(relation)))
    }

    @Test func grantsToPredefinedRolesAreListed() {
        let lines = script(.init(name: orders, readers: ["ana", "pg_monitor"], columnReaders: [["pg_signal", "id"]]))
        let leftOut = ["pg_monitor", "pg_signal"].map {
            #"-- Left out, since \#($0) is a predefined role: SELECT ON "public"."orders""#
        }
        #expect(
            lines.filter { $0.contains("SELECT") }.map(String.init) == leftOut + [
                #"GRANT SELECT ON "public"."orders" TO "ana";"#
            ])
    }

    @Test func functionsOfPoliciesComeBeforeTheirCallers() {
        let functions: [SourceRights.Function] = [("a", "b()"), ("b", "1"), ("c", "1")].map { name, value in
            .init(name: DatasetName(schema: "s", name: name), definition: "FUNCTION s.\(name)() AS $$SELECT \(value)$$")
        }
        let relation: SourceRights.Relation = .init(
            name: orders, hasRowSecurity: true, policies: [.init(name: "own", condition: "id = s.a()")])
        let created: [Substring] = script(relation, functions: functions).filter { $0.hasPrefix("FUNCTION") }
        #expect(created.map { $0.prefix(12) } == ["FUNCTION s.b", "FUNCTION s.a"])
    }
}
