import Base
import Catalog
import Columnar
import Testing

@testable import TableEngine

/// Definitions that several transactions change at a time.
struct DefinitionTests {
    private func table(_ f: Fixture, _ name: String, references: TableID? = nil) -> TableDefinition {
        var table = TableDefinition(
            id: f.engine.makeID(), schema: "public", name: name, columns: [TableColumn(attributeNumber: 1, name: "a", type: .bigInt)], owner: "admin")
        if let references {
            table.foreignKeys = [ForeignKey(id: f.engine.makeID(), name: "\(name)_fkey", columns: [1], referencedTable: references, referencedColumns: [1])]
        }
        return table
    }

    @Test func `Transactions define different tables side by side`() throws {
        let f = try Fixture()
        let (a, b) = (try f.begin(), try f.begin())
        let (one, two) = (table(f, "one"), table(f, "two"))
        #expect(try a.createTable(one) == .done)
        #expect(try b.createTable(two) == .done)
        #expect(try b.insert(two.id, rows: [[7]]) == .done(inserted: 1, skipped: []))
        try b.commitInMemory()
        #expect(a.catalog.table(two.id) == nil)
        a.beginStatement()
        #expect(a.catalog.table(two.id) == two, "READ COMMITTED sees what was committed meanwhile")
        #expect(a.catalog.table(one.id) == one)
        try a.commitInMemory()
        let version = f.engine.catalog
        #expect(version.table(schema: "public", name: "one") == one && version.table(schema: "public", name: "two") == two)
        #expect(version.version == 3, "one for each commit")
    }

    @Test func `A rollback to a mark keeps what others have committed`() throws {
        let f = try Fixture()
        let (a, b) = (try f.begin(), try f.begin())
        let (one, two, three) = (table(f, "one"), table(f, "two"), table(f, "three"))
        #expect(try a.createTable(one) == .done)
        let mark = a.mark()
        #expect(try a.createTable(two) == .done)
        #expect(try b.createTable(three) == .done)
        try b.commitInMemory()
        a.beginStatement()
        a.rollBack(to: mark)
        #expect(a.catalog.table(one.id) != nil && a.catalog.table(two.id) == nil && a.catalog.table(three.id) != nil)
        a.rollBack(to: TableTransaction.Mark(writes: 0, edits: 0, sinks: 0))
        #expect(a.catalog.table(one.id) == nil && a.catalog.table(three.id) != nil)
    }

    @Test func `The same name is one transaction's at a time`() throws {
        let f = try Fixture()
        let (a, b) = (try f.begin(), try f.begin())
        #expect(try a.createTable(table(f, "one")) == .done)
        #expect(try b.createTable(table(f, "ONE")) == .blocked(by: a.id))
        a.rollback()
        #expect(try b.createTable(table(f, "one")) == .done)
    }

    @Test func `A table with a new reference cannot be dropped, nor one that was looked at before`() throws {
        let f = try Fixture()
        let (a, b) = (try f.begin(), try f.begin())
        b.beginDefinition()
        #expect(try a.createTable(table(f, "child", references: f.table)) == .done)
        #expect(try b.drop(f.table) == .blocked(by: a.id))
        try a.commitInMemory()
        b.beginStatement()
        #expect(b.hasNewerDefinitions)
        #expect(try b.drop(f.table) == .changed, "who drops it has not seen the child")
        b.beginDefinition()
        #expect(try b.drop(f.table) == .done)
        b.endDefinition()
    }

    @Test func `Who has looked at an older definition must look again`() throws {
        let f = try Fixture()
        let (a, b, c) = (try f.begin(), try f.begin(), try f.begin(.repeatableRead))
        var definition = try #require(a.catalog.table(f.table))
        definition.checks = [CheckConstraint(id: f.engine.makeID(), name: "c", sql: "n > 0")]
        #expect(try a.alterTable(definition) == .done)
        try a.commitInMemory()
        #expect(try b.drop(f.table) == .changed)
        #expect(try c.drop(f.table) == .changed)
        #expect(c.catalog.table(f.table)?.checks.count == 1, "definitions are the newest at every level")
    }

    @Test func `Privileges and comments wait for no writer`() throws {
        let f = try Fixture()
        let (a, b) = (try f.begin(), try f.begin())
        try f.insert(1, 1, a)
        var definition = try #require(b.catalog.table(f.table))
        definition.comment = "rows"
        #expect(try b.alterTable(definition) == .done)
        definition.columns[1].isNotNull = true
        #expect(try b.alterTable(definition) == .blocked(by: a.id))
    }
}
