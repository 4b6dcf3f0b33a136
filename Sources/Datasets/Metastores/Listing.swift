internal import Base
internal import Platform

enum Listing {
    static let pagesMax: Int = 10_000
    static let itemsMax: Int = 200_000

    /// Collects the items of all pages. A page may be empty and still have a successor.
    static func all<Item>(
        _ page: (_ token: String?) throws(LeibrixError) -> (items: [Item], next: String?)
    ) throws(LeibrixError) -> [Item] {
        var (items, token, seen): ([Item], String?, Set<String>) = ([], nil, [])
        while seen.count < pagesMax {
            let found: (items: [Item], next: String?) = try page(token)
            items += found.items
            guard items.count <= itemsMax else { break }
            guard let next = found.next, !next.isEmpty else { return items }
            guard seen.insert(next).inserted else {
                throw LeibrixError(
                    .sourceUnavailable, "the catalog's listing does not advance",
                    hint: "Check that it accepts its own page tokens.")
            }
            token = next
        }
        throw tooLong
    }

    static var tooLong: LeibrixError {
        LeibrixError(
            .limitExceeded, "the catalog lists more than \(itemsMax) entries or \(pagesMax) pages",
            hint: "Read a table with so many partitions through Trino, or as Iceberg or Delta.")
    }

    /// Collects the tables of several namespaces, without those that are forbidden or were dropped meanwhile.
    static func tables(in namespaces: [[String]], of store: some Metastore) throws(LeibrixError) -> [[String]] {
        var (tables, denials): ([[String]], [LeibrixError]) = ([], [])
        for namespace in namespaces {
            do throws(LeibrixError) { tables += try store.tables(in: namespace) } catch {
                if error.code == .undefinedSourceTable { continue }
                guard error.code == .permissionDenied else { throw error }
                denials.append(error)
                Log.warning("catalog.forbidden", .text("namespace", namespace.joined(separator: ".")))
            }
        }
        // An empty list would pass for a catalog without tables.
        if tables.isEmpty, let denial = denials.first { throw denial }
        return tables
    }

    /// Parses an answer. A proxy's login page must not pass for an empty listing.
    static func object(_ body: [UInt8], from server: String) throws(LeibrixError) -> JSON {
        guard let json = try? JSON.parse(utf8: body), json.members != nil else {
            throw LeibrixError(
                .sourceUnavailable, "the answer of \(server) is not a JSON object", hint: "Check the catalog's uri.")
        }
        return json
    }
}
