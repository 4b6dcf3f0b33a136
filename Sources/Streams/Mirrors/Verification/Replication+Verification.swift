// A verification compares a mirror with its source at one position S of the log, while both are being written:
//
// 1. With the log held, the source opens a snapshot. Its position S is at or after the mirrors'.
// 2. The log is applied up to exactly S, and a snapshot of the mirror is opened. Then the log is released.
// 3. Both snapshots are read once, into checksums of key ranges.
//
// Rows are hashed here, after the conversion that snapshots use: the source does one scan, and writes nothing.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

extension Replication {
    /// `isBackground` reads slowly, and holds the log only briefly.
    func verify(_ id: TableID, isBackground: Bool) throws -> RangeChecksums {
        let waits = MirrorLimits.verifyWaitsMS.prefix(isBackground ? 2 : .max)
        var obstacle = LeibrixError(.lockNotAvailable, "the source table keeps changing", hint: "Try again later.")
        for waitMS in waits {
            defer { source.endSnapshot() }
            do {
                guard let (mirror, local) = try withLog({ try align(id, waitMS: waitMS) }) else { continue }
                defer { local.rollback() }
                let checksums = try compare(mirror, with: local, isPaced: isBackground)
                source.endSnapshot()
                // TRUNCATE and rewrites ignore the source's snapshots.
                if checksums.differentRanges > 0, try !isUnchanged(mirror) { continue }
                try record(checksums, of: id, isBackground: isBackground)
                return checksums
            } catch let error as LeibrixError
                where [.lockNotAvailable, LeibrixError.scanYielded.code].contains(error.code)
            {
                obstacle = error
                // The mirrors catch up for as long as they have waited.
                try pause(milliseconds: waitMS)
            }
        }
        throw obstacle
    }

    /// Returns the statement's notice.
    func verifyOnRequest(_ id: TableID, repairs: Bool) throws -> LeibrixError {
        let mirror = try stored(id)
        let subject = "mirror \"\(mirror.table.name)\""
        if !repairs || mirror.isFollowed {
            let checksums = try verify(id, isBackground: false)
            if checksums.differentRanges == 0 {
                return LeibrixError(
                    .validationFailed, "\(subject) equals \(mirror.source.text): \(checksums.sourceRows) rows",
                    sqlState: "00000")
            }
            guard repairs else {
                throw LeibrixError(
                    .validationFailed,
                    "\(subject) differs from \(mirror.source.text) in \(checksums.differentRanges) key ranges",
                    detail: "It has \(checksums.mirrorRows) rows, and its source \(checksums.sourceRows).",
                    hint: "VERIFY MIRROR … REPAIR reloads those ranges.")
            }
        }
        try snapshot(SnapshotRequest(ids: [id], requested: id, repairs: true))
        let ranges = try stored(id).state.verification?.differentRanges
        let extent = ranges.map { "\($0) of \(MirrorLimits.verifyRanges) key ranges" } ?? "all rows"
        return LeibrixError(.validationFailed, "\(subject) was repaired: \(extent) were reloaded", sqlState: "00000")
    }

    /// A difference is repaired where the mirror is in doubt, which `verify_repair` makes it.
    func verifyInBackground(_ id: TableID) throws {
        guard try stored(id).state.newPartitions.isEmpty else { return try loadNewPartitions(of: id) }
        guard try verify(id, isBackground: true).differentRanges > 0, try stored(id).state.doubt != nil else { return }
        try snapshot(SnapshotRequest(ids: [id], repairs: true))
    }

    /// Steps 1 and 2. nil where they have to be repeated.
    func align(_ id: TableID, waitMS: Int) throws -> (MirroredTable, TableTransaction)? {
        var mirror = try followedMirror(id)
        guard try isUnchanged(mirror) else {
            if let horizon = try source.schemaHorizon() { try advance(to: horizon) }
            var schemas = SchemaCheck()
            shared.checks.withLock { $0[id] = TableCheck(version: "", outcome: .harmless, nanos: 0) }
            try handlingInterruptions { try inspect(&schemas, at: .max) }
            return nil
        }
        // The source has to know which tables' changes may cascade to it.
        let tables = mirror.source.cascades.isEmpty ? [mirror.source] : followed.map(\.source)
        let position = try source.beginSnapshot(of: tables, slot: mirror.origin.slot, isNew: false, waitMS: waitMS)
        try advance(to: position)
        let before = mirror.source
        mirror = try followedMirror(id)
        guard mirror.mark.position(in: engine) == position, mirror.source == before else { return nil }
        if mirror.state.doubt != nil { try update([id]) { $0.state.isDoubtInCheck = true } }
        return (mirror, try engine.begin(.repeatableRead, readOnly: true))
    }

    private func followedMirror(_ id: TableID) throws(LeibrixError) -> MirroredTable {
        let mirror = try stored(id)
        guard let reason = mirror.origin.failure ?? mirror.state.staleReason else { return mirror }
        throw LeibrixError(
            .objectInUse, "mirror \"\(mirror.table.name)\" does not follow its source", detail: reason,
            hint: "VERIFY MIRROR … REPAIR or REFRESH MIRROR restarts it.", sqlState: "55000")
    }

    /// Step 3: the source's open snapshot against what a transaction sees.
    func compare(_ mirror: MirroredTable, with local: TableTransaction, isPaced: Bool) throws(LeibrixError)
        -> RangeChecksums
    {
        let mapping = try RowMapping(mirror)
        var checksums = RangeChecksums(mapping)
        // The source comes last: from its scan on, DDL there has to wait.
        try local.forEachRow(of: mirror.id, check: check) { checksums.add(mirror: $1) }
        var (rows, start) = (UInt64(0), clock.monotonicNanos())
        try source.scan(mirror.source) { (values) throws(LeibrixError) in
            if let row = try mapping.row(values) { checksums.add(source: row) }
            rows += 1
            guard rows % 1_024 == 0 else { return }
            try check()
            let due = start + rows * (1_000_000_000 / MirrorLimits.backgroundRowsPerSecond)
            let now = clock.monotonicNanos()
            if isPaced, now < due { Pause.milliseconds(Int((due - now) / 1_000_000)) } else { (rows, start) = (0, now) }
        }
        return checksums
    }

    private func record(_ checksums: RangeChecksums, of id: TableID, isBackground: Bool) throws {
        let (ranges, now) = (Int64(checksums.differentRanges), clock.wallMicros())
        try withLog {
            try update([id]) { mirror in
                if ranges > 0 { Log.warning("mirrors.different", .text("mirror", mirror.table.name)) }
                mirror.state.provenMicros = now
                mirror.state.verification = Verification(
                    result: ranges == 0 ? .equal : .different, micros: now, differentRanges: ranges)
                if ranges == 0, mirror.state.isDoubtInCheck { mirror.state.doubt = nil }
                guard ranges > 0, isBackground, mirror.state.settings.repairsDifferences,
                    mirror.state.unverifiedReason == nil
                else { return }
                // As a doubt, the repair is tried again after a failure or a crash.
                mirror.state.raiseDoubt("a scheduled verification has found a difference")
                mirror.state.repairCount += 1
            }
        }
        shared.failures.withLock { $0[id] = nil }
    }
}
