// `leibrix cluster restore`: gives homes of a cluster the data of an archive, a backup or a single server.
//
// 1. Stage the source, and ask before anything is abandoned. A source that cannot be restored has changed nothing.
// 2. Fence each home: its record begins a new history whose primary is at no worker. Its holders close, and keep their
//    copies. With --take-over, fence the archive's owner too.
// 3. If the archive has grown meanwhile, stage it again. Nobody can add to it any more.
// 4. Write the definitions, through the leader.
// 5. Send each home's files to a worker, as a primary sends them to a standby, and name that copy as the primary.
//
// Each step may be repeated. `RestoreProgress` keeps a repetition from replacing a home that is served again.
internal import Archive
internal import Backups
package import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import EtcdClient
internal import Platform
package import ServerConfiguration

package final class RestoreRun {
    private struct Plan {
        let staged: StagedServer
        let stored: StoredDefinitions
        let definitions: RestoreDefinitions
        let targets: [RestoreTarget]
        let rights: RestoredRights
    }

    package static let declined = LeibrixError(
        .cancelled, "nothing was changed", hint: "To agree, type yes on a terminal, or give --yes.")
    private static let masterWaitMS: Int = 60_000
    private static let pollMS: Int = 200

    private let request: RestoreRequest
    private let configuration: Configuration
    private let output: RestoreOutput
    private let client: EtcdClient
    private let source: RestoreSource
    private let saved: ControlState?
    private var progress: RestoreProgress
    private var fenced: [HomeID: HomeReplacement] = [:]
    /// The server or cluster whose data this is may go on running: nothing here locks or fences it.
    private var mayHaveOriginal: Bool = false
    private var isOwnArchive: Bool = false

    package init(_ request: RestoreRequest, _ configuration: Configuration, _ output: RestoreOutput)
        throws(LeibrixError)
    {
        try request.validate()
        (self.request, self.configuration, self.output) = (request, configuration, output)
        client = try configuration.cluster.client()
        saved = if let path = request.savedFile { try Self.definitions(savedAt: path) } else { nil }
        progress = RestoreProgress(
            source: request.sourceDigest, request: request.digest, partID: HomeFolder.makeID(), definitions: .kept)
        source = try RestoreSource(request, configuration.integrations.archive)
    }

    private static func definitions(savedAt path: String) throws(LeibrixError) -> ControlState {
        let text = String(decoding: try Files.read(Files.absolute(path)), as: UTF8.self)
        guard let state = ClusterKeys.definitions(saved: text) else {
            throw LeibrixError(
                .configuration, "\(path) is no copy of a cluster", hint: "Give a file of leibrix cluster save.")
        }
        return state
    }

    /// Blocks.
    package func run() throws(LeibrixError) {
        defer { source.removeScratch() }
        let secret: String = try awaitSecret()
        let view: ClusterView = try ClusterReport.read(client)
        try begin(in: view, secret: secret)
        let selection = RestoreSelection(request: request, progress: progress, view: view)
        var plan: Plan = try makePlan(selection)
        let earlier: [HomeID] = view.homes.map(\.home).filter(selection.isRestored)
        guard !plan.targets.isEmpty || !earlier.isEmpty || progress.definitions != .kept else {
            return output.say(
                "Nothing was restored: no home is lost. To replace one, give --to, or --tenant and --database.")
        }
        try fence(plan, selection)
        try takeOver(secret: secret)
        if let bucket = source.bucket, request.untilMicros == nil,
            try ArchiveRestore(bucket).end(of: selection.wants) != plan.staged.end
        {
            plan = try makePlan(selection)
            try fence(plan, selection)
        }
        fault("restore-fenced")
        try plan.stored.write(plan.definitions.writes, secret: secret)
        fault("restore-defined")
        if progress.definitions == .pending { progress.definitions = .written }
        try progress.write(client)
        try replaceHomes(plan)
        try finish(plan, homes: earlier + plan.targets.map(\.home), before: view)
    }

    /// A new cluster's first leader makes it.
    private func awaitSecret() throws(LeibrixError) -> String {
        let deadline: UInt64 = Clock.system.monotonicNanos() + UInt64(Self.masterWaitMS) * 1_000_000
        while Clock.system.monotonicNanos() < deadline {
            if let secret = try? ClusterReport.read(client).secret { return secret }
            output.status("Waiting for a master that leads")
            Pause.milliseconds(Self.pollMS)
        }
        // Throws why the store does not answer, if that is the reason.
        _ = try ClusterReport.read(client)
        throw LeibrixError(.notReady, "no master leads the cluster", hint: "Start the masters.")
    }

    /// Goes on with an interrupted restore, or decides whether the source's definitions come too.
    private func begin(in view: ClusterView, secret: String) throws(LeibrixError) {
        let earlier: RestoreProgress? = try RestoreProgress.read(client)
        isOwnArchive =
            if let bucket = source.bucket {
                try Ownership(bucket, name: Ownership.name(ofCluster: secret)).isAmongOwners()
            } else { false }
        mayHaveOriginal = request.isArchive ? !isOwnArchive && !request.takesOver : DataLayout.isBackup(request.source)
        if let earlier, earlier.request == progress.request {
            progress = earlier
        } else if let earlier, earlier.definitions != .kept, request.tenant == nil, earlier.source == progress.source,
            view.homes.allSatisfy(\.record.isFence)
        {
            // Nothing of it was served, so its arguments may still be corrected.
            (progress.partID, progress.definitions) = (earlier.partID, .pending)
        } else if earlier?.definitions == .pending {
            throw LeibrixError(
                .objectInUse, "another restore has written only a part of its definitions",
                hint: "Run that command again.")
        } else if request.tenant == nil, !isOwnArchive {
            guard RestoreDefinitions.isNew(try StoredDefinitions(client).state) else {
                throw LeibrixError(
                    .objectInUse, "the cluster has tenants, users, databases or catalogs already",
                    hint:
                        "Restore into a new cluster. With --tenant, only that tenant's tables and streams are restored."
                )
            }
            progress.definitions = .pending
        }
        guard progress.definitions != .kept || !request.takesOver && saved == nil else {
            throw LeibrixError(
                .configuration, "--take-over and --saved are for a new cluster, and this one has written the archive",
                hint: "Leave them out.")
        }
    }

    private func makePlan(_ selection: RestoreSelection) throws(LeibrixError) -> Plan {
        output.say("Reading \(request.source)" + (request.untilMicros.map { ", up to \(timeText($0))" } ?? ""))
        var staged: StagedServer = try output.showingGrowth(of: source.folder) { () throws(LeibrixError) in
            try source.stage(wanted: selection.wants)
        }
        fault("restore-staged")
        let stored = try StoredDefinitions(client)
        try requireChosen(in: staged.state, stored.state)
        let roles = RoleMapping(from: staged.state, to: stored.state, isOwnArchive: isOwnArchive)
        let definitions: RestoreDefinitions =
            if progress.definitions == .pending {
                RestoreDefinitions(replacing: stored.state, with: staged.state, saved: saved, partID: progress.partID)
            } else {
                try RestoreDefinitions(
                    keeping: stored.state, adding: staged.state, roles, partID: progress.partID, wanted: selection.wants
                )
            }
        // Without a home, the archive would keep the rows that a tenant got later, and nobody would go on for `up`.
        let archived: Set<String> = Set(staged.end?.databases.keys.filter { $0.database == nil }.map(\.tenant) ?? [])
        let isUp: Bool = UpRecord.source.text(in: staged.state) != nil
        let targets: [RestoreTarget] = selection.targets(of: staged.state, in: definitions.state) { tenant in
            staged.hasFiles(of: tenant) || archived.contains(tenant) || isUp && tenant == TenantRecord.defaultName
        }
        if let target = targets.first(where: { $0.home.part?.isValid == false }) {
            throw LeibrixError(.invalidValue, "\(target.home) cannot have a home", hint: "Its name is too long.")
        }
        var rights = RestoredRights(roles)
        for target in targets where progress.definitions == .kept {
            try rights.map(target, in: &staged, beside: definitions.state)
        }
        return Plan(staged: staged, stored: stored, definitions: definitions, targets: targets, rights: rights)
    }

    private func requireChosen(in staged: ControlState, _ cluster: ControlState) throws(LeibrixError) {
        guard let name = request.tenant else { return }
        guard let tenant = staged.tenants[name] else {
            let names: String = staged.tenants.keys.sorted().joined(separator: ", ")
            throw LeibrixError(.undefinedObject, "\(request.source) has no tenant \(name)", hint: "It has: \(names).")
        }
        guard let own = cluster.tenants[name] else {
            throw LeibrixError(
                .undefinedObject, "the cluster has no tenant \(name)", hint: "Create it and its users first.")
        }
        guard let database = request.database, database != RestoreRequest.firstDatabase else { return }
        guard tenant.database(database) != nil else {
            throw LeibrixError(
                .undefinedDatabase, "\(request.source) has no database \(database) of tenant \(name)",
                hint: "For one that was dropped, give --to a time before that.")
        }
        guard own.database(database).map({ $0.homeID != nil }) ?? true else {
            throw LeibrixError(
                .invalidValue, "database \(database) is in its tenant's home",
                hint: "Write --database leibrix for all of that home.")
        }
    }

    private func fence(_ plan: Plan, _ selection: RestoreSelection) throws(LeibrixError) {
        let targets: [RestoreTarget] = plan.targets.filter { fenced[$0.home] == nil }
        let losses: [String] = targets.compactMap { target in
            if let sign = selection.signOfLife(of: target.home) {
                return "\(target.home) \(sign). This abandons \(loss(of: target, plan.staged))."
            }
            guard request.isArchive, selection.view.record(of: target.home)?.workers.isEmpty == false,
                plan.staged.outcome(of: target.home) == nil
            else { return nil }
            return "The archive has nothing of \(target.home). This abandons all its tables and streams."
        }
        guard losses.isEmpty || !HomeReplacement.candidates(in: selection.view).isEmpty else {
            throw LeibrixError(.notReady, "no running worker can take a home", hint: "Start one of this release.")
        }
        let notes = RestoreNotes(request: request, staged: plan.staged, cluster: plan.definitions.state)
        let risks: [String] = losses + (mayHaveOriginal ? notes.ofSharedSystems(targets) : [])
        guard risks.isEmpty || output.confirm(risks + notes.ofDroppedRoles(targets, plan.rights)) else {
            throw Self.declined
        }
        try progress.write(client)
        for target in targets {
            let seen: HomeRecord? = selection.view.record(of: target.home)
            fenced[target.home] = try HomeReplacement(fencing: target.home, seen: seen, client, output) {
                (origin) throws(LeibrixError) in
                if !progress.origins.contains(origin) { progress.origins.append(origin) }
                try progress.write(client)
            }
        }
        for target in targets { try fenced[target.home]?.awaitFence() }
    }

    private func loss(of target: RestoreTarget, _ staged: StagedServer) -> String {
        func isInside(_ name: DatabaseName) -> Bool {
            name.tenant == target.home.tenant && target.databases.contains(name.database)
        }
        guard let end = staged.end, progress.definitions == .kept else { return "all its tables and streams" }
        guard let until = request.untilMicros else { return "the commits that it has not uploaded" }
        let newest: UInt64 = end.databases.filter { isInside($0.key) }.values.reduce(0) { $0 + $1.commit }
        let restored: UInt64 = staged.outcomes.filter { isInside($0.name) }.reduce(0) { $0 + $1.lastCommit }
        // Commits are numbered anew after each restore, and the archive is a second behind.
        let count: String = newest > restored ? ", about \(newest - restored)" : ""
        return "its commits of the last \(max(0, Clock.system.wallMicros() - until) / 1_000_000) s" + count
    }

    private func takeOver(secret: String) throws(LeibrixError) {
        guard request.takesOver, let bucket = source.bucket else { return }
        let ownership = Ownership(bucket, name: Ownership.name(ofCluster: secret))
        output.say("Taking \(bucket.location) over")
        // Only the first attempt can meet an owner that still runs.
        let pace: ArchiveOptions? = try ownership.isAmongOwners() ? nil : configuration.integrations.archive.options
        if let warning = try ArchiveRestore(bucket).takeOver(as: ownership, awaiting: pace) {
            output.say(
                "Its last owner has not answered. " + (warning.detail.map { $0 + " " } ?? "")
                    + "Later commits are lost.")
        }
    }

    private func replaceHomes(_ plan: Plan) throws(LeibrixError) {
        let sender = try HomeClient(tls: try configuration.cluster.tls())
        for target in plan.targets {
            guard var replacement = fenced.removeValue(forKey: target.home) else {
                throw Invariant.failed("a home is fenced before it is replaced", at: #fileID)
            }
            let copy: HomeRecord.Copy = try replacement.send(try plan.staged.files(of: target), by: sender)
            fault("restore-sent")
            try replacement.serve(copy)
            fault("restore-served")
        }
        // A database that was dropped between the two readings of the archive.
        for home in fenced.keys { try StoredHome.drop(home, client, keys: ClusterKeys()) }
    }

    private func finish(_ plan: Plan, homes: [HomeID], before: ClusterView) throws(LeibrixError) {
        for home in homes {
            let place: String = try HomeReplacement.awaitService(of: home, client, output)
            let last: String? = plan.staged.outcome(of: home)?.lastMicros.map { " up to its commit at \(timeText($0))" }
            output.say("\(home): restored\(last ?? ""), and \(place)")
        }
        let notes = RestoreNotes(request: request, staged: plan.staged, cluster: plan.definitions.state)
        var lines: [String] = notes.ofHomes(plan.targets)
        if progress.definitions != .kept {
            let state: ControlState = plan.definitions.state
            output.say(
                "Definitions: \(state.tenants.count) tenants, \(state.users.count) users, \(state.catalogs.count) catalogs, "
                    + "and \(state.datasets.values.count(where: \.spec.isNamed)) datasets, which are loaded again")
            lines += notes.ofDefinitions(saved: saved)
        } else if homes.contains(where: { before.record(of: $0)?.isRestored == true }) {
            lines.append("Users, grants on datasets and the list of databases are still those of the loaded file.")
        }
        if progress.definitions == .kept { lines += notes.ofEarlierTime(plan.targets, plan.rights) }
        if try ClusterReport.read(client).keptCopies.contains(where: { homes.contains($0.home) }) {
            lines.append("The replaced copies stay on their disks: leibrix status lists them under kept copies.")
        }
        for line in lines { output.say("  " + line) }
        try progress.remove(client)
    }

    private func fault(_ point: String) { if Environment.variables["LEIBRIX_FAULT"] == point { ProcessEnd.now(137) } }
}
