// The reading calls of the AWS Glue Data Catalog: JSON over POST, signed with Signature Version 4.
package import Base
internal import HTTPClient
internal import LakeFormats
package import Platform

package final class GlueClient: Metastore {
    private static let title: String = "Glue"

    private let transport: RESTTransport
    /// Without an id, Glue answers for the caller's own account.
    private let catalog: JSON

    package init(_ settings: [String: String], environment: [String], clock: Clock) throws(LeibrixError) {
        guard settings["key"] != nil, settings["secret"] != nil else {
            throw LeibrixError(
                .invalidOption, "a catalog of type glue needs AWS credentials",
                hint: "Give key and secret, or credential_chain = true.")
        }
        transport = try RESTTransport(
            settings.merging(["sigv4_service": "glue"]) { $1 }, HTTPEnvironment(environment), clock, title: Self.title)
        catalog = settings["catalog_id"].map { ["CatalogId": .string($0)] } ?? [:]
    }

    package func probe() throws(LeibrixError) {
        do throws(LeibrixError) { _ = try call("GetDatabases", ["MaxResults": 1]) } catch {
            // The keys are valid, and may still read single tables.
            guard error.code == .permissionDenied else { throw error }
        }
    }

    package func tables(in namespace: [String]) throws(LeibrixError) -> [[String]] {
        guard let database = namespace.first else {
            let names: [String] = try list("GetDatabases", [:], "DatabaseList") { $0["Name"]?.string }
            return try Listing.tables(in: Set(names).sorted().map { [$0] }, of: self)
        }
        guard namespace.count == 1 else { return [] }
        let names: [String] = try list("GetTables", ["DatabaseName": .string(database)], "TableList") {
            GlueTable.isView($0) ? nil : $0["Name"]?.string
        }
        return Set(names).sorted().map { [database, $0] }
    }

    package func table(_ path: [String]) throws(LeibrixError) -> MetastoreTable? {
        guard path.count == 2 else { return nil }
        do throws(LeibrixError) {
            let answer: JSON = try call("GetTable", ["DatabaseName": .string(path[0]), "Name": .string(path[1])])
            return try GlueTable.read(answer["Table"] ?? .null, path)
        } catch {
            guard error.code == .undefinedSourceTable else { throw error }
            return nil
        }
    }

    /// Returns each partition of a Hive-style table once. A table without partition keys is one partition.
    package func partitions(of table: MetastoreTable, _ path: [String]) throws(LeibrixError) -> [HivePartition] {
        guard case .hive(let schema) = table.format, !schema.partitionKeys.isEmpty else {
            return [HivePartition(values: [], location: table.location)]
        }
        let request: JSON = [
            "DatabaseName": .string(path[0]), "TableName": .string(path[1]), "ExcludeColumnSchema": true,
            "MaxResults": 1_000,
        ]
        // Values are compared by their bytes, as Glue compares them.
        var seen: Set<[UInt8]> = []
        return try list("GetPartitions", request, "Partitions") { (entry) throws(LeibrixError) in
            guard seen.insert(Array((entry["Values"]?.text() ?? "").utf8)).inserted else { return nil }
            return try GlueTable.partition(entry, of: schema, path)
        }
    }

    private func list<Item>(
        _ operation: String, _ request: JSON, _ member: String, _ read: (JSON) throws(LeibrixError) -> Item?
    ) throws(LeibrixError) -> [Item] {
        try Listing.all { (token) throws(LeibrixError) in
            let page: JSON = try call(operation, token.map { request.merging(["NextToken": .string($0)]) } ?? request)
            return (try (page[member]?.array ?? []).map(read).compactMap { $0 }, page["NextToken"]?.string)
        }
    }

    private func call(_ operation: String, _ request: JSON) throws(LeibrixError) -> JSON {
        let response: HTTPService.Response = try transport.response(
            "/", post: request.merging(catalog), isRead: true, operation: "AWSGlue." + operation, expecting: [400, 403])
        guard response.status != 200 else { return try Listing.object(response.body, from: Self.title) }
        var error: LeibrixError = RESTTransport.refusal(Self.title, response)
        switch RESTTransport.errorType(of: response) {
        case "EntityNotFoundException": error.code = .undefinedSourceTable
        case "AccessDeniedException": (error.code, error.hint) = (.permissionDenied, "The keys need glue:\(operation).")
        default: break
        }
        throw error
    }
}
