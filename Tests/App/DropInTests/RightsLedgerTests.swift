import Base
import Catalog
import Testing

@testable import DropIn

struct RightsLedgerTests {
    private let orders = DatasetName(schema: "public", name: "orders")

    private func rules(_ relation: SourceRights.Relation?) -> SourceRules {
        var (rights, imported) = (SourceRights(), ImportedObjects())
        rights.roles = [.init(name: "ana", inherited: ["owners"]), .init(name: "bo"), .init(name: "owners")]
        (rights.relations, imported.relations) = (relation.map { [$0] } ?? [], [orders: .dataset])
        let session = SourceSession(user: "bi", database: "shop", stored: [], current: [])
        return SourceRules(AccessScript(rights, session, imported, login: "bi"), readWhole: [])
    }

    /// The roles that lose `orders` when the source goes through these states, with a restart after each.
    private func closed(after states: SourceRights.Relation?..., isRenamed: Bool = false) throws -> [String] {
        let readers = ["ana", "bo", "local", "owners"]
        var (ledger, local) = (RightsLedger(), LocalRights())
        local.held = Set(readers.map { Permission(.relation, on: orders, $0) })
        local.renamed = isRenamed ? [orders] : []
        for state in states {
            ledger = try #require(RightsLedger(json: ledger.json))
            ledger.record(rules(state))
        }
        let statements = ledger.revocations(rules(states.last ?? nil), local).flatMap(\.statements)
        return readers.filter { role in statements.contains { $0.contains("FROM \"\(role)\"") } }
    }

    @Test func onlyWhatTheSourceOnceGaveIsRevoked() throws {
        #expect(try closed(after: .init(name: orders, readers: ["ana"]), .init(name: orders)) == ["ana"])
    }

    @Test func aMissingTableKeepsItsGrantsUnlessItsRowsComeUnderAnotherName() throws {
        #expect(try closed(after: .init(name: orders, readers: ["ana"]), nil) == [])
        #expect(try closed(after: .init(name: orders, readers: ["ana"]), nil, isRenamed: true) == ["ana"])
    }

    @Test func anExemptRoleIsClosedIfItsMembersAreNotExempt() throws {
        let secured = SourceRights.Relation(name: orders, hasRowSecurity: true, exempt: ["bo", "owners"])
        #expect(try closed(after: secured) == [])
        #expect(try closed(after: .init(name: orders), secured) == ["ana", "owners"])
    }

    @Test func anEarlierReleasesGrantUnderACollationIsRevokedAtOnce() throws {
        let policy = SourceRights.Policy(name: "own", condition: "town >= 'N'", collationUse: "orders text")
        let secured = SourceRights.Relation(name: orders, readers: ["bo"], hasRowSecurity: true, policies: [policy])
        #expect(try closed(after: secured) == ["bo"])
    }

    @Test func aDamagedLedgerIsNotRead() throws {
        let text = RightsLedger().json.text().replacing("creation", with: "column")
        #expect(RightsLedger(json: try JSON.parse(text)) == nil)
    }
}
