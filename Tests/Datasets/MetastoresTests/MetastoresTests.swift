import Base
import Columnar
import Testing

@testable import Metastores

@Suite struct MetastoresTests {
    @Test func nestedTypesAreParsed() {
        let fields: [DataType.Field] = [.init("a:b", .decimal(width: 9, scale: 2)), .init("Tags", .list(.varchar))]
        #expect(
            HiveType.parse("MAP<int, struct<`a:b`:decimal(9, 2), Tags : array<varchar(5)>>>")
                == .map(key: .integer, value: .structure(fields)))
        #expect(HiveType.parse("decimal") == .decimal(width: 10, scale: 0))
    }

    @Test(arguments: [
        "", "int)", "array<int", "struct<>", "struct<`a", "decimal(39,0)", "decimal(2,3)", "uniontype<int>",
        String(repeating: "array<", count: 99),
    ])
    func otherTypesAreNotRead(name: String) { #expect(HiveType.parse(name) == nil) }

    @Test func anEmptyPageDoesNotEndAListing() throws {
        #expect(try Listing.all { $0 == nil ? ([], "next") : ([1], "") } == [1])
    }

    @Test func aListingThatRepeatsItselfFails() {
        #expect(throws: LeibrixError.self) { try Listing.all { _ in ([1], "again") } }
    }

    @Test func sparksPlaceholderIsNotTheLocation() throws {
        let storage: JSON = [
            "Location": "s3://b/t-__PLACEHOLDER__", "SerdeInfo": ["Parameters": ["path": "s3a://b/t/"]],
        ]
        let table = try GlueTable.read(
            ["Parameters": ["spark.sql.sources.provider": "DELTA"], "StorageDescriptor": storage], ["t"])
        #expect(table.format == .delta && table.location == "s3://b/t")
    }

    @Test func aSASTokenIsForTheTablesAccount() throws {
        let storage = try UnityTable.storage(
            ["azure_user_delegation_sas": ["sas_token": "sig"]], at: "abfss://box@shop.dfs.core.windows.net/t")
        #expect(storage["config"]?["adls.sas-token.shop.dfs.core.windows.net"]?.string == "sig")
    }
}
