internal import Base
package import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

extension MirrorEngine {
    package func systemTables(tenant: String) -> [SystemTable] {
        [mirrorsTable(tenant: tenant), unmirroredTable(tenant: tenant)]
    }

    /// leibrix.unmirrored: the tables and views that are left out, the columns and types that mirrors lack, and what
    /// can differ from the source because of a collation.
    private func unmirroredTable(tenant: String) -> SystemTable {
        let columns = ["tenant", "catalog", "source", "column_name", "reason"].map { DataType.Field($0, .varchar) }
        return SystemTable(schema: "leibrix", name: "unmirrored", columns: columns) {
            [weak self] () throws(LeibrixError) in
            guard let self else { return [] }
            var rows: [[String?]] = []
            let local = tables.catalog
            for following in SchemaFollowing.all(in: tables) {
                var reasons =
                    state(of: following.catalog)?.discovery.withLock { $0.refusals.mapValues(\.reason) } ?? [:]
                for (path, id) in following.known {
                    let reason = id == SchemaFollowing.excepted ? "EXCEPT named it" : "its mirror was dropped"
                    let exists = local.table(TableID(id))?.mirror != nil || local.view(TableID(id)) != nil
                    reasons[path] = exists ? nil : reason
                }
                let views = state(of: following.catalog)?.views.withLock { $0.failures } ?? [:]
                for (path, failure) in views where following.known[path] == nil && following.schema(of: path) != nil {
                    reasons[path] = failure.reason
                }
                rows += reasons.map { [following.catalog, $0.key.joined(separator: "."), nil, $0.value] }
            }
            for view in local.views.compactMap({ ImportedView($0) }) {
                let caveat = state(of: view.origin.catalog)?.withViews(overDatasets: view.base == .datasets) {
                    $0.caveats[view.path]
                }
                guard let reason = view.origin.failure ?? caveat else { continue }
                rows.append([view.origin.catalog, view.path.joined(separator: "."), nil, reason])
            }
            for catalog in Set((local.importOrigins + local.tables.compactMap(\.mirror)).map(\.catalog)) {
                for isOverDatasets in [false, true] {
                    let notes = state(of: catalog)?.withViews(overDatasets: isOverDatasets) { $0.functionNotes } ?? [:]
                    rows += notes.map { [catalog, $0.key.joined(separator: ".") + "()", nil, $0.value] }
                }
            }
            for mirror in MirroredTable.all(in: local) {
                let (catalog, source) = (mirror.origin.catalog, mirror.source.text)
                for column in mirror.omittedColumns {
                    rows.append([catalog, source, column.name, "it is generated, and \(column.reason)"])
                }
                for column in mirror.source.mirroredColumns {
                    if let use = column.collations.rows {
                        rows.append([catalog, source, column.name, "its values can differ: its expression \(use)"])
                    }
                    guard let type = column.lostType else { continue }
                    rows.append([catalog, source, column.name, "its type \(type) is mirrored as text"])
                }
            }
            return rows.map { row in [Value.string(tenant)] + row.map { Value.optional($0) } }
        }
    }

    /// leibrix.mirrors
    private func mirrorsTable(tenant: String) -> SystemTable {
        let texts = ["tenant", "schema", "mirror", "catalog", "source", "slot", "state", "error"].map {
            DataType.Field($0, .varchar)
        }
        let numbers = ["position", "lag_bytes", "lag_ms"].map { DataType.Field($0, .bigInt) }
        let verification = [
            DataType.Field("verify_interval", .varchar), DataType.Field("verified_at", .timestampTZ),
            DataType.Field("verify_result", .varchar), DataType.Field("verify_error", .varchar),
            DataType.Field("verify_repair", .boolean), DataType.Field("repairs", .bigInt),
        ]
        let capture = [
            DataType.Field("publication", .varchar), DataType.Field("failover", .boolean),
            DataType.Field("owner_action", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "mirrors", columns: texts + numbers + verification + capture) {
            [weak self] () throws(LeibrixError) in
            guard let self else { return [] }
            let all = MirroredTable.all(in: tables.catalog)
            let paused = Dictionary(grouping: all, by: \.origin.catalog).mapValues(tables.isPaused)
            return all.map { mirror in
                let names = [tenant, mirror.table.schema, mirror.table.name, mirror.origin.catalog, mirror.source.text]
                let isPaused = paused[mirror.origin.catalog] == true
                let slot = mirror.state.settings.slot
                let capture: [Value] = [
                    .optional(slot.publication), .boolean(slot.followsFailover == true),
                    .optional(mirror.state.ownerAction),
                ]
                return names.map(Value.string) + self.progress(of: mirror, isPaused: isPaused)
                    + self.verification(of: mirror) + capture
            }
        }
    }

    private func progress(of mirror: MirroredTable, isPaused: Bool) -> [Value] {
        let status = isPaused && mirror.isRunning ? MirrorStatus(state: .paused) : status(of: mirror)
        let position = mirror.isFollowed ? tables.sinkEpoch(mirror.mark.name) : nil
        return [
            .optional(mirror.isRunning ? mirror.origin.slot : nil), .string(status.state.rawValue.uppercased()),
            .optional(status.error), .optional(position.map { Int64(clamping: $0) }), .optional(status.lagBytes),
            .optional(status.lagMicros.map { $0 / 1_000 }),
        ]
    }

    /// Every read of a mirror asks this, so the healthy case returns before any search. A source that is back within
    /// seconds has caused no outage.
    package func outage(of table: TableDefinition) -> String? {
        guard let origin = table.mirror else { return nil }
        if let failure = origin.failure { return failure }
        guard let shared = state(of: origin.catalog) else { return nil }
        let followed: UInt64 = shared.followedNanos.withLock { $0 }
        let isRecent: Bool = Clock.system.monotonicNanos() - followed <= MirrorLimits.silenceNanos
        if isRecent, shared.failures.withLock({ $0.isEmpty }) { return nil }
        let mirrors: [MirroredTable] = shared.mirrors(of: origin.catalog, in: tables.catalog)
        guard let mirror = mirrors.first(where: { $0.id == table.id }), !tables.isPaused(mirrors) else { return nil }
        let current: MirrorStatus = status(of: mirror)
        let cause: String = current.error ?? "its source does not answer"
        if mirror.state.staleReason != nil { return current.state == .retrying ? cause : nil }
        return !isRecent && [.retrying, .connecting].contains(current.state) ? cause : nil
    }

    private func status(of mirror: MirroredTable) -> MirrorStatus {
        if let failure = mirror.origin.failure {
            let isDropped =
                mirror.isDroppedAtSource
                && SchemaFollowing(of: mirror.origin.catalog, in: tables).schema(of: mirror.source.path) != nil
            return MirrorStatus(state: isDropped ? .dropped : .stopped, error: failure)
        }
        if suspension.withLock({ $0 }) != nil { return MirrorStatus(state: .paused) }
        if let reason = mirror.state.staleReason {
            guard let failure = taskFailure(of: mirror) else {
                return MirrorStatus(state: .snapshotting, error: "it waits for a snapshot: \(reason)")
            }
            return MirrorStatus(state: .retrying, error: failure)
        }
        var status = state(of: mirror.origin.catalog)?.status.withLock { $0 } ?? MirrorStatus()
        guard status.state == .streaming else { return status }
        let silence = Clock.system.monotonicNanos() - status.heardNanos
        if silence > MirrorLimits.silenceNanos {
            return MirrorStatus(
                state: .retrying, error: "the source has not been heard from for \(silence / 1_000_000_000) s")
        }
        status.error = mirror.state.unverifiedReason.map { "it may differ from its source until it is verified: \($0)" }
        return status
    }

    private func taskFailure(of mirror: MirroredTable) -> String? {
        state(of: mirror.origin.catalog)?.failures.withLock { $0[mirror.id] }
    }

    private func verification(of mirror: MirroredTable) -> [Value] {
        let last = mirror.state.verification
        var error = mirror.isFollowed ? taskFailure(of: mirror).map { "it could not be verified: \($0)" } : nil
        if let last, last.result == .different {
            error =
                "it differs from its source in \(last.differentRanges) key ranges. VERIFY MIRROR … REPAIR reloads them."
        }
        return [
            .optional(mirror.state.settings.verifyIntervalMS.map { CalendarDuration(milliseconds: $0).description }),
            .optional(micros: last?.micros), .optional(last?.result.rawValue.uppercased()), .optional(error),
            .boolean(mirror.state.settings.repairsDifferences), .integer(mirror.state.repairCount),
        ]
    }
}
