// The operations of the Iceberg REST catalog specification that datasets, sources and sinks use.
package import Base
internal import Catalog
internal import HTTPClient
package import Platform

/// Keeps the catalog's configuration and its OAuth token. Calls block, and throw `sourceUnavailable`.
package final class IcebergRESTClient: Sendable {
    /// The options that it reads, besides `region` and the AWS keys.
    package static let options = [
        "uri", "warehouse", "token", "client_id", "client_secret", "oauth2_server_uri", "oauth2_scope", "sigv4_service",
        "access_delegation",
    ]
    private static let pagesMax = 10_000
    private static let namespaceDepthMax = 16

    private struct Routes {
        var root: String
        /// Between the parts of a namespace.
        var separator: String
    }

    private let transport: RESTTransport
    private let warehouse: String?
    private let asksForCredentials: Bool
    private let routes = Lock<Routes?>(nil)

    /// `settings` are by the names of a catalog's options. `environment` may name proxies and certificate authorities.
    package init(_ settings: [String: String], environment: [String], clock: Clock) throws(LeibrixError) {
        transport = try RESTTransport(settings, HTTPEnvironment(environment), clock)
        warehouse = settings["warehouse"].flatMap { $0.isEmpty ? nil : $0 }
        asksForCredentials = settings["access_delegation"] != "none"
    }

    /// The namespace's parts and the name of every table. Without `isNested`, only of the top namespaces.
    package func tables(isNested: Bool) throws(LeibrixError) -> [[String]] {
        let routes = try configured()
        var (tables, parents, seen): ([[String]], [[String]], Set<[String]>) = ([], [[]], [])
        while let parent = parents.popLast() {
            let query = parent.isEmpty ? [:] : ["parent": parent.joined(separator: routes.separator)]
            for listed in try list("namespaces", at: routes.root + "/namespaces", query) {
                let namespace = listed.array?.compactMap(\.string) ?? []
                // A catalog without nested namespaces may ignore `parent`.
                guard !namespace.isEmpty, seen.insert(namespace).inserted else { continue }
                let names = try list("identifiers", at: try tablesPath(namespace), [:]).compactMap {
                    $0["name"]?.string
                }
                tables += names.map { namespace + [$0] }
                if isNested, namespace.count < Self.namespaceDepthMax { parents.append(namespace) }
            }
        }
        return tables.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// The response, with `metadata` and what `VendedCredentials` reads; nil where there is no such table.
    package func load(_ table: [String]) throws(LeibrixError) -> JSON? {
        let fields = asksForCredentials ? ["X-Iceberg-Access-Delegation: vended-credentials"] : []
        return try transport.request(try path(of: table), fields: fields, expecting: 404)
    }

    /// Throws for a loaded table whose files may be read only under conditions that the catalog sets.
    package static func requireReadable(_ response: JSON, _ table: [String]) throws(LeibrixError) {
        let restrictions = response["read-restrictions"]?.members ?? []
        let isRestricted = restrictions.contains { !$0.value.isNull && $0.value.array?.isEmpty != true }
        guard isRestricted || response["config"]?["scan-planning-mode"]?.string == "server" else { return }
        let condition = isRestricted ? "with row filters or column masks" : "through its own scan planning"
        throw LeibrixError(
            .notSupported, "the catalog lets \(table.joined(separator: ".")) be read only \(condition)",
            hint: "Sign in as a principal that may read the whole table, and restrict it with grants and row policies.")
    }

    /// Does nothing where the table exists.
    package func create(_ table: [String], _ definition: JSON) throws(LeibrixError) {
        let body = definition.merging(["name": .optional(table.last)])
        _ = try transport.request(try tablesPath(table.dropLast()), post: body, expecting: 409)
    }

    /// False where a requirement does not hold.
    package func commit(_ table: [String], requirements: JSON, updates: JSON) throws(LeibrixError) -> Bool {
        let body: JSON = ["requirements": requirements, "updates": updates]
        return try transport.request(try path(of: table), post: body, expecting: 409) != .none
    }

    private func configured() throws(LeibrixError) -> Routes {
        if let known = routes.withLock({ $0 }) { return known }
        let config = try transport.request("/v1/config", query: warehouse.map { ["warehouse": $0] } ?? [:])
        func value(_ name: String) -> String? { (config?["overrides"]?[name] ?? config?["defaults"]?[name])?.string }
        let prefix = HTTPService.escaped(value("prefix") ?? "", keeping: "/%")
        let found = Routes(
            root: prefix.isEmpty ? "/v1" : "/v1/" + prefix,
            separator: Place.unescaped(value("namespace-separator") ?? "%1F"))
        routes.withLock { $0 = found }
        return found
    }

    private func tablesPath(_ namespace: [String]) throws(LeibrixError) -> String {
        let routes = try configured()
        return "\(routes.root)/namespaces/\(HTTPService.escaped(namespace.joined(separator: routes.separator)))/tables"
    }

    private func path(of table: [String]) throws(LeibrixError) -> String {
        try tablesPath(table.dropLast()) + "/" + HTTPService.escaped(table.last ?? "")
    }

    /// A list's items from all of its pages. A namespace that was dropped meanwhile has none.
    private func list(_ member: String, at path: String, _ query: [String: String]) throws(LeibrixError) -> [JSON] {
        var (items, query) = ([JSON](), query)
        let isRoot = member == "namespaces" && query.isEmpty
        for _ in 0..<Self.pagesMax {
            let page = try transport.request(path, query: query, expecting: isRoot ? nil : 404)
            items += page?[member]?.array ?? []
            guard let token = page?["next-page-token"]?.string, !token.isEmpty else { return items }
            query["pageToken"] = token
        }
        throw LeibrixError(
            .sourceUnavailable, "the Iceberg catalog lists more than \(Self.pagesMax) pages",
            hint: "Check that it accepts its own page tokens.")
    }
}
