// The reading calls of the AWS Glue Data Catalog: JSON over POST, signed with Signature Version 4.
package import Base
internal import HTTPClient
package import LakeFormats
package import Platform

package final class GlueClient: Metastore {
    private static let title: String = "Glue"
    /// A longer list of partitions is begun again in segments, of which Glue allows ten.
    private static let serialPagesMax: Int = 8
    private static let segments: Int = 8

    private let transport: RESTTransport
    /// Without an id, Glue answers for the caller's own account.
    private let catalog: JSON

    package init(_ settings: [String: String], environment: [String], clock: Clock, wait: RESTTransport.Wait?)
        throws(LeibrixError)
    {
        guard settings["key"] != nil, settings["secret"] != nil else {
            throw LeibrixError(
                .invalidOption, "a catalog of type glue needs AWS credentials",
                hint: "Give key and secret, or credential_chain = true.")
        }
        transport = try RESTTransport(
            settings.merging(["sigv4_service": "glue"]) { $1 }, HTTPEnvironment(environment), clock, title: Self.title,
            wait: wait)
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

    /// Lists one of the disjoint segments into which Glue divides a table's partitions.
    package typealias SegmentListing = @Sendable (_ segment: Int) throws(LeibrixError) -> [HivePartition]

    /// Returns each partition of a Hive-style table once. A table without partition keys is one partition.
    /// `concurrently` maps the segments of a table with many pages.
    package func partitions(
        of table: MetastoreTable, _ path: [String], nowMS: Int64,
        concurrently: ([Int], @escaping SegmentListing) throws(LeibrixError) -> [[HivePartition]]
    ) throws(LeibrixError) -> [HivePartition] {
        guard case .hive(let schema) = table.format, !schema.partitionKeys.isEmpty else {
            return [HivePartition(values: [], location: table.location)]
        }
        if let projection = table.projection { return try projection.partitions(nowMS: nowMS) }
        let request: JSON = [
            "DatabaseName": .string(path[0]), "TableName": .string(path[1]), "ExcludeColumnSchema": true,
            "MaxResults": 1_000,
        ]
        var (pages, isLong): (Int, Bool) = (0, false)
        var found: [HivePartition] = try Listing.all { (token) throws(LeibrixError) in
            let page: (items: [HivePartition], next: String?) = try partitions(request, token, schema, path)
            pages += 1
            isLong = pages == Self.serialPagesMax && page.next?.isEmpty == false
            return isLong ? ([], nil) : page
        }
        if isLong {
            found = try concurrently(Array(0..<Self.segments)) { [self] (number) throws(LeibrixError) in
                let segment: JSON = [
                    "SegmentNumber": .integer(Int64(number)), "TotalSegments": .integer(Int64(Self.segments)),
                ]
                return try Listing.all { (token) throws(LeibrixError) in
                    try partitions(request.merging(["Segment": segment]), token, schema, path)
                }
            }.flatMap { $0 }
        }
        // Values are compared by their bytes, as Glue compares them.
        var seen: Set<[[UInt8]?]> = []
        found = found.filter { seen.insert($0.values.map { $0.map { Array($0.utf8) } }).inserted }
        guard found.count <= Listing.itemsMax else { throw Listing.tooLong }
        return found
    }

    private func partitions(_ request: JSON, _ token: String?, _ schema: HiveSchema, _ path: [String])
        throws(LeibrixError) -> (items: [HivePartition], next: String?)
    {
        let page: JSON = try call("GetPartitions", token.map { request.merging(["NextToken": .string($0)]) } ?? request)
        let items: [HivePartition] = try (page["Partitions"]?.array ?? []).map { (entry) throws(LeibrixError) in
            try GlueTable.partition(entry, of: schema, path)
        }
        return (items, page["NextToken"]?.string)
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
