// Tenants of a release that had no bounds on places keep those that their catalogs, sources and sinks name when the server is first started anew.
package import Base
internal import Catalog
package import ControlStore
internal import Platform
internal import StreamHost

extension PlaceRules {
    /// Blocks. Once a tenant: its record has places afterwards.
    package func keepEarlierPlaces(_ principals: PrincipalDirectory, variables: [String: String]) throws(LeibrixError) {
        let earlier = principals.tenants.filter { $0.places == nil && $0.name != TenantRecord.defaultName }
        guard !earlier.isEmpty else { return }
        let stored = try principals.store.load()
        for tenant in earlier {
            let streams = StreamHost.places(of: tenant.name, in: stored, variables: variables)
            var named = streams.places
            for catalog in stored.catalogs.values where catalog.tenant == tenant.name { named += (try? catalog.places()) ?? [] }
            var places = TenantPlaces()
            places.variables = streams.variables
            for place in named { add(place, to: &places) }
            try principals.setPlaces(of: tenant.name, places)
            Log.info(
                "tenant.places", .text("tenant", tenant.name), .number("folders", places.folders.count), .number("buckets", places.buckets.count),
                .number("hosts", places.hosts.count))
        }
    }

    private func add(_ place: Place, to places: inout TenantPlaces) {
        func add(_ text: String, _ path: WritableKeyPath<TenantPlaces, [String]>) { if !places[keyPath: path].contains(text) { places[keyPath: path].append(text) } }
        switch place {
        case .file(let path):
            guard var folder = Self.resolved(path) else { return }
            // A warehouse may be given by its catalog's file.
            if [".db", ".sqlite", ".sqlite3"].contains(where: folder.hasSuffix), Files.status(folder)?.isDirectory == false {
                folder = String(folder[..<(folder.lastIndex(of: "/") ?? folder.endIndex)])
            }
            var trial = TenantRecord(name: "")
            trial.places = TenantPlaces()
            trial.places?.folders = [folder]
            if (try? check(trial)) != nil { add(folder, \.folders) }
        case .bucket(let uri): add(uri, \.buckets)
        case .host(let host, let port): add(port.map { "\(host):\($0)" } ?? host, \.hosts)
        }
    }
}
