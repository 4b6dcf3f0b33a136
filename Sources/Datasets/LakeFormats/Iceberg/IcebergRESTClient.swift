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
    private static let loadedBytesMax = 32 << 20
    /// How long a table's response is reused at most; and one with credentials that do not say when they expire.
    private static let loadedMS: Int64 = 600_000
    private static let undatedCredentialsMS: Int64 = 60_000
    private static let addressSettings: Set = ["s3.endpoint", "s3.region", "client.region", "s3.path-style-access"]

    private struct Routes {
        var root: String
        /// Between the parts of a namespace.
        var separator: String
        /// The object store's settings for all tables.
        var storage: JSON
    }

    private struct Loaded {
        var entityTag: String
        var response: JSON
        var bytes: Int
        /// From then on it is fetched whole, for its vended credentials.
        var staleMS: Int64
    }

    private let transport: RESTTransport
    private let warehouse: String?
    private let asksForCredentials: Bool
    private let hasOwnKeys: Bool
    private let clock: Clock
    private let routes = Lock<Routes?>(nil)
    private let loaded = Lock<[[String]: Loaded]>([:])

    /// `settings` are by the names of a catalog's options. `environment` may name proxies and certificate authorities.
    package init(_ settings: [String: String], environment: [String], clock: Clock, wait: RESTTransport.Wait? = nil)
        throws(LeibrixError)
    {
        transport = try RESTTransport(settings, HTTPEnvironment(environment), clock, wait: wait)
        warehouse = settings["warehouse"].flatMap { $0.isEmpty ? nil : $0 }
        asksForCredentials = settings["access_delegation"] != "none"
        (hasOwnKeys, self.clock) = (settings["key"] != nil, clock)
    }

    /// The namespace's parts and the name of every table in `start`, or else in the top namespaces; with `isNested`
    /// also in those below. Namespaces that the principal may not list are left out. nil if that is true of the first.
    package func tables(in start: [String], isNested: Bool) throws(LeibrixError) -> [[String]]? {
        let routes = try configured()
        var (tables, pending, seen): ([[String]], [[String]], Set<[String]>) = ([], [start], [start])
        while let namespace = pending.popLast() {
            if !namespace.isEmpty {
                let found = try list("identifiers", at: try tablesPath(namespace), [:])
                if found == nil {
                    if namespace == start { return nil }
                    Log.warning("catalog.forbidden", .text("namespace", namespace.joined(separator: ".")))
                }
                tables += (found ?? []).compactMap { $0["name"]?.string }.map { namespace + [$0] }
                guard isNested, namespace.count < Self.namespaceDepthMax else { continue }
            }
            let query = namespace.isEmpty ? [:] : ["parent": namespace.joined(separator: routes.separator)]
            let children = try list("namespaces", at: routes.root + "/namespaces", query)
            if children == nil, namespace.isEmpty { return nil }
            for child in (children ?? []).map({ $0.array?.compactMap(\.string) ?? [] }) {
                // A catalog without nested namespaces may ignore `parent`.
                if child.starts(with: start), seen.insert(child).inserted { pending.append(child) }
            }
        }
        return tables.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// The response, with `metadata` and what `VendedCredentials` reads; nil where there is no such table. Unless
    /// `renewsCredentials`, a catalog that has ETags may answer that the last response still holds.
    package func load(_ table: [String], renewsCredentials: Bool = false) throws(LeibrixError) -> JSON? {
        let nowMS = clock.wallMicros() / 1_000
        let known = loaded.withLock { $0.removeValue(forKey: table) }.flatMap {
            renewsCredentials || nowMS >= $0.staleMS ? nil : $0
        }
        var fields = asksForCredentials ? ["X-Iceberg-Access-Delegation: vended-credentials"] : []
        if let known { fields.append("If-None-Match: " + known.entityTag) }
        let answer = try transport.response(
            try path(of: table), fields: fields, expecting: known == nil ? [404] : [304, 404])
        if answer.status == 404 { return .none }
        if answer.status == 304, let known {
            remember(known, table)
            return known.response
        }
        var response = try JSON.parse(utf8: answer.body)
        response = response.merging(["config": try configured().storage.merging(response["config"] ?? [:])])
        if let tag = answer.entityTag {
            let vended = VendedCredentials(response)
            let undated = vended.hasKeys ? Self.undatedCredentialsMS : Self.loadedMS
            let lifeMS = min(vended.expiryMS.map { ($0 - nowMS) / 2 } ?? undated, Self.loadedMS)
            remember(
                Loaded(entityTag: tag, response: response, bytes: answer.body.count, staleMS: nowMS + lifeMS), table)
        }
        return response
    }

    private func remember(_ response: Loaded, _ table: [String]) {
        loaded.withLock { loaded in
            let bytes = loaded.values.reduce(response.bytes) { $0 + $1.bytes }
            if bytes > Self.loadedBytesMax { loaded = [:] }
            loaded[table] = response
        }
    }

    package func hasView(_ view: [String]) -> Bool {
        guard let tables = try? tablesPath(view.dropLast()) else { return false }
        let path = String(tables.dropLast("tables".count)) + "views/" + PercentEncoding.encoded(view.last ?? "")
        return (try? transport.request(path))?["metadata"]?["view-uuid"]?.string != nil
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
        if let uri = config?["overrides"]?["uri"]?.string { transport.move(to: uri) }
        let prefix = PercentEncoding.encoded(value("prefix") ?? "", keeping: "/%")
        let storage = ((config?["defaults"] ?? [:]).merging(config?["overrides"] ?? [:]).members ?? []).filter {
            Self.addressSettings.contains($0.name) || !hasOwnKeys && $0.name.hasPrefix("s3.")
        }
        let found = Routes(
            root: prefix.isEmpty ? "/v1" : "/v1/" + prefix,
            separator: PercentEncoding.lenientlyDecoded(value("namespace-separator") ?? "%1F"),
            storage: .object(storage))
        routes.withLock { $0 = found }
        return found
    }

    private func tablesPath(_ namespace: [String]) throws(LeibrixError) -> String {
        let routes = try configured()
        return
            "\(routes.root)/namespaces/\(PercentEncoding.encoded(namespace.joined(separator: routes.separator)))/tables"
    }

    private func path(of table: [String]) throws(LeibrixError) -> String {
        try tablesPath(table.dropLast()) + "/" + PercentEncoding.encoded(table.last ?? "")
    }

    /// A list's items from all of its pages. A namespace that was dropped meanwhile has none. nil: forbidden.
    private func list(_ member: String, at path: String, _ query: [String: String]) throws(LeibrixError) -> [JSON]? {
        var (items, query) = ([JSON](), query)
        let isRoot = member == "namespaces" && query.isEmpty
        for _ in 0..<Self.pagesMax {
            let response = try transport.response(path, query: query, expecting: isRoot ? [403] : [403, 404])
            guard response.status == 200 else { return response.status == 403 ? nil : items }
            let page = try JSON.parse(utf8: response.body)
            items += page[member]?.array ?? []
            guard let token = page["next-page-token"]?.string, !token.isEmpty else { return items }
            query["pageToken"] = token
        }
        throw LeibrixError(
            .sourceUnavailable, "the Iceberg catalog lists more than \(Self.pagesMax) pages",
            hint: "Check that it accepts its own page tokens.")
    }
}
