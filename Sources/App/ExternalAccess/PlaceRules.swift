// What of the world outside a tenant's catalogs, sources and sinks may name: what CREATE TENANT says, and never the server's own directory. The default
// tenant may name everything, and on a server that somebody has alone the server's directory, too.
//
// Paths are compared as the disk has them: links are followed, `..` is taken back from where a link led to.
package import Base
package import Catalog
package import Confinement
package import ControlStore
package import DatasetEngine
internal import Platform
internal import Workspace

package final class PlaceRules: Sendable {
    private let principals: PrincipalDirectory
    private let directory: String
    /// LEIBRIX_VAR_NAME by NAME.
    private let secrets: Lock<[String: String]>
    /// The server's AWS variables. A tenant's process is told them only while its tenant has the grant.
    private let awsVariables = Lock(ChildEnvironment.aws)
    private let proxies = ChildEnvironment.proxies.map { Place.isURL($0) ? Place($0) : Place.server($0) }

    package init(_ principals: PrincipalDirectory, directory: String, secrets: [String: String]) {
        self.principals = principals
        self.directory = Files.resolved(directory) ?? directory
        self.secrets = Lock(secrets)
    }

    /// In a tenant's process, which is told what its tenant has been given.
    package func adopt(_ grants: TenantGrants) {
        secrets.withLock { $0 = grants.secrets }
        awsVariables.withLock { $0 = grants.awsVariables }
    }

    package func grants(of tenant: String) -> TenantGrants {
        TenantGrants(secrets: secrets(of: tenant), awsVariables: access(of: tenant)?.awsVariables ?? [])
    }

    /// Where the tenant's loaders and connectors may connect; nil: anywhere.
    package func addresses(of tenant: String) -> AddressPolicy? {
        guard let places = places(of: tenant) else { return nil }
        let hosts = (places.hosts.map(Place.server) + proxies).compactMap { place -> AddressPolicy.Host? in
            guard case .host(let name, let port) = place else { return nil }
            return AddressPolicy.Host(name: name, port: port.map { UInt16($0) ?? 0 })
        }
        return AddressPolicy(hosts: hosts, buckets: places.buckets)
    }

    /// What `${NAME}` stands for in secret options of the tenant's sources and sinks.
    package func secrets(of tenant: String) -> [String: String] {
        let secrets = secrets.withLock { $0 }
        guard tenant != TenantRecord.defaultName else { return secrets }
        let own = Set(principals.tenant(tenant)?.places?.variables ?? [])
        return secrets.filter { own.contains($0.key) }
    }

    /// What the tenant's catalogs may reach; nil: everything.
    package func access(of tenant: String) -> SourceAccess? {
        let uploads = Uploads.folder(of: tenant, in: directory)
        let check: PlaceCheck = { [self] (place) throws(LeibrixError) in
            if case .file(let path) = place, let found = Self.resolved(path), TenantPlaces.isBelow(found, uploads) {
                return
            }
            try self.check(place, of: tenant, isTree: true)
        }
        guard let places = places(of: tenant) else { return isShared ? SourceAccess(directories: nil, check: check) : nil }
        // As written and as it is now, whichever the engine compares with.
        let folders = places.folders.flatMap { folder in [folder, Self.resolved(folder) ?? folder].filter { !isOwn($0, isTree: true) } }
        var access = SourceAccess(directories: folders + places.buckets + [uploads], check: check)
        access.mayUseAWSCredentials = places.credentials.contains("aws")
        if access.mayUseAWSCredentials { access.awsVariables = awsVariables.withLock { $0 } }
        access.jdbcDrivers = places.jdbcDrivers
        access.addresses = addresses(of: tenant)
        return access
    }

    /// Throws `permissionDenied` for a place that the tenant may not name. `isTree`: what lies below a folder is read, too.
    package func check(_ place: Place, of tenant: String, isTree: Bool = false) throws(LeibrixError) {
        let places = places(of: tenant)
        guard places != nil || isShared else { return }
        switch place {
        case .file(let path):
            let found = Self.resolved(path)
            if let found, !isOwn(found, isTree: isTree), places?.folders.contains(where: { TenantPlaces.isBelow(found, Self.resolved($0) ?? $0) }) ?? true { return }
            throw Self.denied(tenant, path, "folders")
        case .bucket(let uri): if !(places?.allows(bucket: uri) ?? true) { throw Self.denied(tenant, uri, "buckets") }
        case .host(let host, let port):
            if !(places?.allows(host: host, port: port) ?? true) { throw Self.denied(tenant, port.map { "\(host):\($0)" } ?? host, "hosts") }
        }
    }

    /// Throws for folders that a tenant cannot have because the server's directory is in them, or the other way round.
    package func check(_ tenant: TenantRecord) throws(LeibrixError) {
        for folder in tenant.places?.folders ?? [] where isOwn(Self.resolved(folder) ?? folder, isTree: true) {
            throw LeibrixError(.invalidOption, "option \"folders\" does not take '\(folder)'", hint: "The server's own directory is no tenant's: name folders beside it.")
        }
    }

    private func places(of tenant: String) -> TenantPlaces? {
        tenant == TenantRecord.defaultName ? nil : principals.tenant(tenant)?.places ?? TenantPlaces()
    }

    /// Whether others than the one who runs the server have a part in it.
    private var isShared: Bool { principals.tenants.count > 1 || principals.users.count(where: \.mayLogIn) > 1 }

    private func isOwn(_ path: String, isTree: Bool) -> Bool {
        TenantPlaces.isBelow(path, directory) || (isTree && TenantPlaces.isBelow(directory, path))
    }

    private static func denied(_ tenant: String, _ place: String, _ option: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "tenant \"\(tenant)\" may not use \(place)",
            hint: tenant == TenantRecord.defaultName
                ? "The server's own directory is nobody's to read or write."
                : "Who runs the server allows places: ALTER TENANT \(tenant) SET (\(option) = [\u{2026}]).")
    }

    /// The path without links and `..`, up to its first part with a wildcard; nil where it cannot be told. Parts that are not there yet stand for themselves.
    package static func resolved(_ path: String) -> String? {
        var at = ""
        var parts = Files.absolute(path).parts(between: "/")[...]
        while let part = parts.popFirst() {
            if part == "." { continue }
            if part == ".." {
                at = at.unicodeScalars.lastIndex(of: "/").map { String(at.unicodeScalars[..<$0]) } ?? ""
                continue
            }
            if part.utf8.contains(where: "*?[{".utf8.contains) {
                guard !parts.contains("..") else { return nil }
                break
            }
            let next = "\(at)/\(part)"
            if let real = Files.resolved(next) {
                at = real == "/" ? "" : real
            } else {
                // A link to what is not there yet would be written through.
                if let entries = try? Files.list(at.isEmpty ? "/" : at), entries.contains(where: { $0.name == part }) { return nil }
                at = next
            }
        }
        return at.isEmpty ? "/" : at
    }
}
