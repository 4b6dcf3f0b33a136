import Catalog
import Columnar
import Testing

@Suite struct TableCatalogTests {
    static func table(_ id: UInt32, _ schema: String, _ name: String, index: String? = nil) -> TableDefinition {
        TableDefinition(
            id: TableID(id), schema: schema, name: name,
            columns: [TableColumn(attributeNumber: 1, name: "Id", type: .bigInt, isNotNull: true)],
            indexes: index.map {
                [IndexDefinition(id: TableID(id + 1), name: $0, keys: [.init(.column(1))], isUnique: true)]
            } ?? [], owner: "admin")
    }

    @Test func `Names that differ in case alone are several`() {
        var catalog = TableCatalog()
        catalog.put(Self.table(16_384, "public", "Orders"))
        #expect(catalog.twins.isEmpty && catalog.twins.engineName("Orders") == "Orders")
        #expect(catalog.lookup(schema: "public", name: "orders") == .table(TableID(16_384)) && catalog.lookup(schema: "public", exactly: "orders") == nil)
        catalog.put(Self.table(16_386, "public", "orders"))
        #expect(catalog.lookup(schema: "public", name: "orders") == .table(TableID(16_386)) && catalog.lookup(schema: "public", name: "ORDERS") == nil)
        let name = catalog.twins.engineName("Orders")
        #expect(name != "Orders" && catalog.twins.engineName("orders") == "orders" && TwinNames.shown("relation \"\(name)\" is") == "relation \"Orders\" is")
        #expect(catalog.lookup(schema: "public", engineName: name) == .table(TableID(16_384)) && catalog.lookup(schema: "public", engineName: "ORDERS") == .table(TableID(16_386)))
        #expect(catalog.twins.applied(to: "SELECT \"Orders\", '\"Orders\"', \"x\"") == "SELECT \"\(name)\", '\"Orders\"', \"x\"")
    }

    @Test func `A table and its indexes are found by name, in any case`() {
        var catalog = TableCatalog()
        catalog.put(Self.table(16_384, "public", "Orders", index: "orders_pkey"))
        #expect(catalog.table(schema: "PUBLIC", name: "orders")?.name == "Orders")
        #expect(catalog.lookup(schema: "public", engineName: "ORDERS_pkey") == .index(TableID(16_385), of: TableID(16_384)))
        #expect(catalog.lookup(schema: "other", name: "orders") == nil)
        #expect(catalog.table(ofIndex: TableID(16_385))?.id == TableID(16_384))
        #expect(catalog.table(TableID(16_384))?.position(ofColumn: "ID") == nil)
    }

    @Test func `Renaming a table frees its old name and those of dropped indexes`() {
        var catalog = TableCatalog()
        catalog.put(Self.table(16_384, "public", "a", index: "a_pkey"))
        let before = catalog
        catalog.put(Self.table(16_384, "s", "b"))
        #expect(catalog.lookup(schema: "public", name: "a") == nil)
        #expect(catalog.lookup(schema: "public", name: "a_pkey") == nil)
        #expect(catalog.table(schema: "s", name: "b") != nil)
        #expect(before.table(schema: "public", name: "a") != nil, "a copy is untouched")
    }

    @Test func `Many tables are put and changed, and earlier copies stay as they were`() {
        var catalog = TableCatalog()
        var copies: [TableCatalog] = []
        for number in 0..<UInt32(200) {
            copies.append(catalog)
            catalog.put(Self.table(16_384 + 2 * number, "public", "T\(number)"))
            catalog.put(Self.table(16_384 + 2 * number, "public", "T\(number)", index: "Key\(number)"))
        }
        #expect(copies.map(\.tables.count) == Array(0..<200))
        #expect(catalog.lookup(schema: "public", name: "key7") == .index(TableID(16_399), of: TableID(16_398)))
        #expect(copies[7].lookup(schema: "public", name: "t7") == nil)
        var other = copies[100]
        other.remove(TableID(16_384))
        let merged = catalog.moved(from: copies[100], onto: other)
        #expect(merged.tables == Array(catalog.tables.dropFirst()))
        #expect(
            merged.table(schema: "public", name: "t0") == nil && merged.table(schema: "public", name: "t199") != nil)
    }

    @Test func `Removing leaves others alone`() {
        var catalog = TableCatalog()
        catalog.put(Self.table(16_384, "public", "a", index: "a_pkey"))
        catalog.put(ViewDefinition(id: TableID(16_390), schema: "public", name: "v", sql: "SELECT 1", columns: [], owner: "admin"))
        catalog.put(SequenceDefinition(id: TableID(16_391), schema: "public", name: "q", owner: "admin"))
        catalog.remove(TableID(16_384))
        #expect(catalog.lookup(schema: "public", name: "a_pkey") == nil)
        #expect(catalog.lookup(schema: "public", name: "v") == .view(TableID(16_390)))
        #expect(catalog.tables.isEmpty && !catalog.isEmpty)
        catalog.remove(TableID(16_391))
        catalog.remove(TableID(16_390))
        #expect(catalog.isEmpty)
    }

    @Test func `Schemas are renamed by id, and public is always there`() {
        var catalog = TableCatalog()
        #expect(catalog.hasSchema("Public") && !catalog.hasSchema("s"))
        catalog.put(SchemaDefinition(id: TableID(16_384), name: "s", owner: "admin"))
        catalog.put(SchemaDefinition(id: TableID(16_384), name: "T", owner: "admin"))
        #expect(catalog.schemas.map(\.name) == ["T"])
        catalog.removeSchema("t")
        #expect(catalog.schemas.isEmpty)
    }
}
