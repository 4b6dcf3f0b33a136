// New tables of followed schemas. They are imported by an ordinary statement, so they get their names, and are checked
// against other objects and their owner's privileges, as in the import that asked for it.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform

/// What is known of a catalog's new tables. It is found again after a restart.
struct Discovery {
    struct Refusal {
        var reason: String
        /// Of the table when it was tried.
        var version: String
        var restNanos: UInt64
        var dueNanos: UInt64
    }

    /// Those that a statement is importing now.
    var importing: Set<[String]> = []
    var refusals: [[String]: Refusal] = [:]
}

extension Replication {
    /// Starts the import of new tables, and of refused ones that have changed or rested. The mirrors were checked
    /// when `tables` had these `checkedVersions`.
    func discover(beside mirrors: [MirroredTable], tables: [SourceTable], checkedVersions: [String])
        throws(LeibrixError)
    {
        var following = SchemaFollowing(of: catalog, in: engine)
        guard !following.schemas.isEmpty else { return shared.discovery.withLock { $0.refusals = [:] } }
        let before = following
        following.note(mirrors, importedViews)
        if following != before { try following.store(in: engine) }
        guard shared.discovery.withLock({ $0.importing.isEmpty }), shared.claim.withLock({ $0 == nil }),
            let server = statements.base
        else { return }
        let new = try source.tables().filter(\.isImplied).map(\.path).filter {
            following.known[$0] == nil && following.schema(of: $0) != nil
        }
        let (versions, now) = (Dictionary(zip(new, try source.versions(of: new))) { $1 }, clock.monotonicNanos())
        let refusals = shared.discovery.withLock { discovery in
            discovery.refusals = discovery.refusals.filter { versions[$0.key] != nil }
            return discovery.refusals
        }
        let due = new.filter { path in refusals[path].map { $0.version != versions[path] || $0.dueNanos <= now } ?? true
        }
        guard let schema = due.first.flatMap(following.schema(of:)) else { return }
        // One that was renamed since then is in the listing, but is not new.
        guard try self.versions(of: tables) == checkedVersions else { return }
        let room = min(MirrorLimits.followedMirrorsMax - mirrors.count, MirrorLimits.discoveredTablesMax)
        guard room > 0 else {
            let reason = "the catalog has \(MirrorLimits.followedMirrorsMax) mirrors"
            for path in due { shared.refuse(path, version: versions[path] ?? "", because: reason) }
            return
        }
        let paths = Array(due.filter { following.schema(of: $0) == schema }.prefix(room))
        shared.discovery.withLock { $0.importing = Set(paths) }
        Task { [shared, catalog, engine] in
            defer { shared.discovery.withLock { $0.importing = [] } }
            // Together they share a snapshot. Those that are left then tell why, one by one.
            if paths.count > 1 {
                _ = try? await server.run([schema.statement(importing: paths, from: catalog)], as: schema.owner)
            }
            let known = SchemaFollowing(of: catalog, in: engine).known
            for path in paths where known[path] == nil {
                var reason: String?
                do throws(LeibrixError) {
                    // source, mirror, status, reason
                    let row = try await server.run(
                        [schema.statement(importing: [path], from: catalog)], as: schema.owner)
                    if case .string(let text)? = row.last { reason = text }
                } catch { reason = error.message }
                if let reason { shared.refuse(path, version: versions[path] ?? "", because: reason) }
            }
        }
    }

    /// So that a mirror is remembered even if it is dropped at once. Takes the log.
    func noteMirrors(changing change: ((inout SchemaFollowing) -> Void)? = nil) throws {
        if change == nil, SchemaFollowing(of: catalog, in: engine).schemas.isEmpty { return }
        try shared.log.hold(check: check) {
            var following = SchemaFollowing(of: catalog, in: engine)
            change?(&following)
            following.note(mirrors, importedViews)
            try following.store(in: engine)
        }
    }
}

extension CatalogState {
    fileprivate func refuse(_ path: [String], version: String, because reason: String) {
        let (rests, now) = (MirrorLimits.refusalRestNanos, Clock.system.monotonicNanos())
        discovery.withLock { discovery in
            let rest = discovery.refusals[path].map { min(2 * $0.restNanos, rests.upperBound) } ?? rests.lowerBound
            discovery.refusals[path] = .init(reason: reason, version: version, restNanos: rest, dueNanos: now + rest)
        }
    }
}
