// The calls of Unity Catalog's REST API that find a Delta table and vend credentials for it. Databricks and the open
// source server share them.
package import Base
internal import HTTPClient
package import LakeFormats
package import Platform

package final class UnityClient: Metastore {
    private static let title: String = "Unity Catalog"
    private static let root: String = "/api/2.1/unity-catalog"
    /// The specification allows no larger page of tables.
    private static let pageSize: String = "50"
    /// Credentials are reused for half of their life, and at most this long, so that a withdrawn grant is noticed.
    private static let reuseMS: Int64 = 60_000

    private let transport: RESTTransport
    private let clock: Clock
    /// The part of each table's name that the option catalog_name gives.
    private let prefix: [String]
    private let vended: Lock<[[String]: (response: JSON, untilMS: Int64)]> = Lock([:])

    package init(_ settings: [String: String], environment: [String], clock: Clock, wait: RESTTransport.Wait?)
        throws(LeibrixError)
    {
        let service: HTTPService = try HTTPService(settings["uri"] ?? "")
        var settings: [String: String] = settings
        settings["uri"] =
            service.origin + service.basePath + (service.basePath.hasSuffix("/unity-catalog") ? "" : Self.root)
        settings.merge(["oauth2_server_uri": service.origin + "/oidc/v1/token", "oauth2_scope": "all-apis"]) {
            given, _ in given
        }
        transport = try RESTTransport(settings, HTTPEnvironment(environment), clock, title: Self.title, wait: wait)
        prefix = settings["catalog_name"].map { [$0] } ?? []
        self.clock = clock
    }

    package func probe() throws(LeibrixError) { _ = try page(below: prefix, token: nil) }

    package func tables(in namespace: [String]) throws(LeibrixError) -> [[String]] {
        let parent: [String] = prefix + namespace
        guard parent.count <= 2 else { return [] }
        let names: [String] = try Listing.all { (token) throws(LeibrixError) in try page(below: parent, token: token) }
        let paths: [[String]] = Set(names).sorted().map { namespace + [$0] }
        return parent.count == 2
            ? paths : try Listing.tables(in: paths.filter { $0.last != "information_schema" }, of: self)
    }

    private func page(below parent: [String], token: String?) throws(LeibrixError) -> (items: [String], next: String?) {
        let kind: String = ["catalogs", "schemas", "tables"][parent.count]
        var query: [String: String] = Dictionary(uniqueKeysWithValues: zip(["catalog_name", "schema_name"], parent))
        (query["max_results"], query["page_token"]) = (Self.pageSize, token)
        let page: JSON = try call("/" + kind, query: query)
        let entries: [JSON] = (page[kind]?.array ?? []).filter { !UnityTable.isView($0) }
        return (entries.compactMap { $0["name"]?.string }, page["next_page_token"]?.string)
    }

    package func table(_ path: [String]) throws(LeibrixError) -> MetastoreTable? {
        guard prefix.count + path.count == 3, !path.contains(where: { $0.contains(".") }) else { return nil }
        let name: String = PercentEncoding.encoded((prefix + path).joined(separator: "."))
        do throws(LeibrixError) { return try UnityTable.read(try call("/tables/" + name), path) } catch {
            guard error.code == .undefinedSourceTable else { throw error }
            return nil
        }
    }

    /// Returns temporary credentials for reading a table, in the form that `VendedCredentials` reads.
    package func credentials(for table: MetastoreTable, renews: Bool) throws(LeibrixError) -> JSON {
        let (key, nowMS): ([String], Int64) = ([table.id, table.location], clock.wallMicros() / 1_000)
        if !renews, let known = vended.withLock({ $0[key] }), nowMS < known.untilMS { return known.response }
        let answer: JSON = try call(
            "/temporary-table-credentials", post: ["table_id": .string(table.id), "operation": "READ"])
        let response: JSON = try UnityTable.storage(answer, at: table.location)
        let lifeMS: Int64 =
            VendedCredentials(response).expiryMS.map { min(($0 - nowMS) / 2, Self.reuseMS) } ?? Self.reuseMS
        vended.withLock { vended in
            vended = vended.filter { $0.value.untilMS > nowMS }
            vended[key] = (response, nowMS + lifeMS)
        }
        return response
    }

    /// The next call of `credentials` asks the catalog again.
    package func forgetCredentials(for table: MetastoreTable) {
        vended.withLock { $0[[table.id, table.location]] = nil }
    }

    private func call(_ path: String, query: [String: String] = [:], post: JSON = .null) throws(LeibrixError) -> JSON {
        let response: HTTPService.Response = try transport.response(
            path, query: query, post: post, isRead: true, expecting: [403, 404])
        guard response.status != 200 else { return try Listing.object(response.body, from: Self.title) }
        var error: LeibrixError = RESTTransport.refusal(Self.title, response)
        error.code = response.status == 403 ? .permissionDenied : .undefinedSourceTable
        if response.status == 403 {
            error.hint =
                "Check the login. It needs USE CATALOG, USE SCHEMA and SELECT, and at Databricks EXTERNAL USE SCHEMA."
        }
        throw error
    }
}
