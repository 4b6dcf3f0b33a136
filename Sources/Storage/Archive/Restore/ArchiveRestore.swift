// Makes a data directory of an archive, and takes an archive over.
package import Base
internal import Catalog
package import ControlStore
package import Platform

package struct ArchiveRestore {
    package struct Outcome {
        package let name: DatabaseName
        /// The time of its last commit.
        package var lastMicros: Int64?
        /// Why it was left out.
        package var refusal: LeibrixError?
        /// The number of its last commit.
        package var lastCommit: UInt64 = 0
    }

    /// How far an archive has come. A takeover does not change it.
    package struct End: Equatable {
        package struct Position: Equatable {
            package let commit: UInt64
            package let micros: Int64
        }

        fileprivate var records: [ControlKey: ControlRecord] = [:]
        /// Of those that have been uploaded.
        package fileprivate(set) var databases: [DatabaseName: Position] = [:]
    }

    private let bucket: any Bucket
    private let control: ControlSeries
    private let disk: any Disk

    package init(_ bucket: any Bucket, disk: any Disk = LinuxDisk()) {
        (self.bucket, control, self.disk) = (bucket, ControlSeries(bucket), disk)
    }

    /// Restores everything up to a time, or all that there is. `directory` gives each database's own, which must not
    /// have tables. `cache` is where a follower has files that need no download. Throws `outOfRange` for a time that
    /// the archive does not have; `isPartial` leaves such a database out instead, unless it is a tenant's first.
    /// The files of databases that are not `wanted` are not read. Blocks.
    package func run(
        until micros: Int64?, isPartial: Bool = false, into store: any ControlStore, cache: String? = nil,
        wanted: (DatabaseName) -> Bool = { _ in true }, directory: (DatabaseName) -> String
    ) throws(LeibrixError) -> [Outcome] {
        var snapshot = try definitions(at: micros)
        var streams: [ControlWrite] = []
        var outcomes: [Outcome] = []
        for name in snapshot.databases where wanted(name) {
            var restore = DatabaseRestore(
                Series(bucket, name, disk: disk), name, until: micros, directory: directory(name),
                cache: cache.map { "\($0)/\(name.folder)" })
            do throws(LeibrixError) {
                guard try restore.run() else {
                    if micros != nil { try requireKnownEmpty(name) }
                    continue
                }
            } catch {
                guard name.database != nil, [.outOfRange, .corruptSegment, .notReady].contains(error.code) else {
                    throw error
                }
                guard isPartial else {
                    throw LeibrixError(
                        error.code, error.message, hint: (error.hint ?? "") + " --partial restores the other databases."
                    )
                }
                try Files.removeTree(directory(name))
                snapshot.remove(name)
                outcomes.append(Outcome(name: name, refusal: error))
                continue
            }
            streams += restore.definitions.map { .put(.setting(name: $0.key, value: $0.value)) }
            outcomes.append(Outcome(name: name, lastMicros: restore.lastMicros, lastCommit: restore.lastCommit))
        }
        try store.commit(withEpochs: snapshot.writes(to: try store.load()) + streams)
        return outcomes
    }

    /// Of the newest definitions, and of their databases that are `wanted`. Blocks.
    package func end(of wanted: (DatabaseName) -> Bool) throws(LeibrixError) -> End {
        guard let latest = try control.latest() else { throw control.empty }
        var end = End(records: latest.records)
        for name in latest.databases where wanted(name) {
            let last: Entry? = try unlessDamaged { () throws(LeibrixError) in try Series(bucket, name).last() }
            end.databases[name] = last.map { End.Position(commit: $0.commit, micros: $0.completeMicros) }
        }
        return end
    }

    /// A database that came and went while the bucket was away has no entry either.
    private func requireKnownEmpty(_ name: DatabaseName) throws(LeibrixError) {
        guard name.database != nil, try Series(bucket, name).head() == nil,
            try control.latest()?.databases.contains(name) != true
        else { return }
        throw .outOfReach("\(name.description) was dropped before its first upload")
    }

    private func definitions(at micros: Int64?) throws(LeibrixError) -> ControlSnapshot {
        let last = try control.lastNumber()
        guard last > 0 else { throw control.empty }
        guard let micros else { return try control.snapshot(last) }
        let numbers = try control.numbers()
        guard let found = try control.snapshot(at: micros, among: numbers) else {
            throw .outOfReach("the archive begins at \(timeText(try control.snapshot(numbers.first ?? last).micros))")
        }
        guard found.number < last else {
            let known = try control.completeMicros(of: found)
            if micros <= known { return found }
            // The primary may have gone on meanwhile.
            if try control.lastNumber() > found.number { return try definitions(at: micros) }
            throw .outOfReach("the archive ends at \(timeText(known))")
        }
        // Only its successor says how long a snapshot was current.
        let next = try control.snapshot(found.number + 1)
        if let since = next.sinceMicros, micros > since {
            throw .gap(in: "users and definitions", from: since, to: next.micros)
        }
        return found
    }

    /// Makes `ownership` the archive's owner. When this returns, the previous one can add nothing to the definitions, nor
    /// to the databases that it has uploaded. With `pace`, a primary that runs is first given time to upload its last
    /// commits, and a warning is returned if it has not. May be called again after a failure. Blocks.
    @discardableResult
    package func takeOver(as ownership: Ownership, awaiting pace: ArchiveOptions? = nil) throws(LeibrixError)
        -> LeibrixError?
    {
        let epoch = try ownership.takeOver()
        guard let pace else { return try fence(epoch: epoch, isComplete: true) }
        guard try awaitAnswer(pace) else { return try fence(epoch: epoch, isComplete: false) }
        return try fence(epoch: epoch, isComplete: try awaitDatabases(pace).isEmpty)
    }

    /// As `takeOver`, but throws if the primary has answered and a database's last commits are missing: that primary
    /// can still upload them. Blocks.
    package func promote(_ ownership: Ownership, awaiting pace: ArchiveOptions) throws(LeibrixError) -> LeibrixError? {
        let epoch: Int = try ownership.takeOver()
        let hasAnswered: Bool = try awaitAnswer(pace)
        let missing: [DatabaseName] = hasAnswered ? try awaitDatabases(pace) : []
        // Another follower may have been promoted during those waits.
        try ownership.requireNoSuccessor(of: epoch)
        guard let first = missing.first else { return try fence(epoch: epoch, isComplete: hasAnswered) }
        throw LeibrixError(
            .objectInUse,
            "the follower was not promoted: the primary has not uploaded the last commits of \(first.description)"
                + (missing.count > 1 ? " and \(missing.count - 1) more" : ""),
            detail: "The primary is fenced, and goes on trying while it runs.",
            hint: "See leibrix.archive there, and run pg_promote() again. "
                + "To go on without those commits, use leibrix restore --take-over.")
    }

    /// Ends the previous owner's turn. Returns a warning unless the archive `isComplete`.
    private func fence(epoch: Int, isComplete: Bool) throws(LeibrixError) -> LeibrixError? {
        var warning: LeibrixError?
        if !isComplete {
            Log.warning("archive.handover", .text("error", "the primary has not uploaded its last commits in time"))
            let last = try Head.read(ControlSeries.folder, bucket).map(\.micros).flatMap { $0 > 0 ? timeText($0) : nil }
            warning = LeibrixError(
                .sourceUnavailable, "the primary has not handed over: commits that it had not uploaded are lost",
                detail: last.map { "It last reached the archive at about \($0)." },
                hint: "Stop it: while it is cut off from the archive, it goes on taking writes.", sqlState: "01000")
            warning?.level = .warning
        }
        for name in try control.fence(epoch: epoch)?.databases ?? [] { try Series(bucket, name).fence(epoch: epoch) }
        return warning
    }

    /// The tenants of the newest definitions whose first database has been uploaded. Blocks.
    package func uploadedTenants() throws(LeibrixError) -> [String] {
        var tenants: [String] = []
        for name in try control.latest()?.databases ?? [] where name.database == nil {
            if try Series(bucket, name).head() != nil { tenants.append(name.tenant) }
        }
        return tenants
    }

    /// A primary that finds another owner takes no more writes, uploads the rest, and closes its heads.
    private func awaitAnswer(_ pace: ArchiveOptions) throws(LeibrixError) -> Bool {
        let end: UInt64 = Clock.system.monotonicNanos() + UInt64(pace.handoverMS) * 1_000_000
        return try awaitClosing(ControlSeries.folder, untilNanos: end, pace)
    }

    /// Returns those whose heads are still open.
    private func awaitDatabases(_ pace: ArchiveOptions) throws(LeibrixError) -> [DatabaseName] {
        let end: UInt64 = Clock.system.monotonicNanos() + UInt64(ArchiveLimits.handoverMS) * 1_000_000
        var open: [DatabaseName] = []
        for name in try control.latest()?.databases ?? [] {
            if try !awaitClosing(name.folder, untilNanos: end, pace) { open.append(name) }
        }
        return open
    }

    private func awaitClosing(_ folder: String, untilNanos end: UInt64, _ pace: ArchiveOptions) throws(LeibrixError)
        -> Bool
    {
        while try Head.read(folder, bucket)?.isClosed == false {
            guard Clock.system.monotonicNanos() < end else { return false }
            Pause.milliseconds(min(pace.pollMS, 250))
        }
        return true
    }
}

package func timeText(_ micros: Int64) -> String { MomentText.timestamp(micros, .signed) + " UTC" }

extension LeibrixError {
    package static func outOfReach(_ message: String) -> LeibrixError {
        LeibrixError(
            .outOfRange, message, hint: "Give --to another time, or leave it out to restore all that there is.")
    }

    static func gap(in subject: String, from start: Int64, to end: Int64) -> LeibrixError {
        outOfReach("the archive of \(subject) has a gap from \(timeText(start)) to \(timeText(end))")
    }
}
