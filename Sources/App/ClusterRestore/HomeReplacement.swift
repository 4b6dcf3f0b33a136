// The steps of a restore for one home. Each changes the home's record by compare-and-set, and may be repeated.
internal import Base
internal import ClusterAdministration
internal import ClusterStore
internal import Coordination
internal import EtcdClient
internal import Platform
internal import ServerConfiguration

struct HomeReplacement {
    private static let pollMS: Int = 100
    /// A worker may not have heard of a new tenant yet.
    private static let attemptsMax: Int = 20
    private static let retryMS: Int = 1_000
    /// A home that does not open for so long has failed to, or is large enough to be watched with `leibrix status`.
    private static let openMS: Int = 1_800_000
    /// For so long the worker's report may be older than the record.
    private static let quietMS: Int = 2_000
    private static let absentMS: Int = 60_000
    private static let standbyMS: Int = 15_000

    let home: HomeID
    private let client: EtcdClient
    private let output: RestoreOutput
    private var stored: StoredHome
    private let formerWorker: String?

    /// Ends the home's history in the store. `seen` is the record by which the operator was asked, or not asked.
    /// `willBegin` gets the origin of the next history before that is written.
    init(
        fencing home: HomeID, seen: HomeRecord?, _ client: EtcdClient, _ output: RestoreOutput,
        willBegin: (String) throws(LeibrixError) -> Void
    )
        throws(LeibrixError)
    {
        (self.home, self.client, self.output) = (home, client, output)
        let origin: String = HomeFolder.makeID()
        while true {
            var stored = try StoredHome(home, client, keys: ClusterKeys())
            let old: HomeRecord? = stored.record
            guard old?.isDropped != true else {
                throw LeibrixError(.undefinedDatabase, "\(home) is being dropped", hint: "Run DROP DATABASE again.")
            }
            guard Self.isSameHistory(old, as: seen) else { throw Self.overtaken(home) }
            let fence: HomeRecord = Self.fence(after: old, origin: origin)
            try willBegin(fence.origin)
            do throws(LeibrixError) { try stored.replace(with: fence) } catch {
                guard error.code == .serializationFailure else { throw error }
                continue
            }
            (self.stored, formerWorker) = (stored, old?.workers.first)
            return
        }
    }

    /// Reading a source may take hours, in which another command may restore the home, or a first table may claim it.
    static func isSameHistory(_ record: HomeRecord?, as seen: HomeRecord?) -> Bool {
        guard let seen, seen.primary != nil else { return record?.primary == nil && record?.views == seen?.views }
        return record?.origin == seen.origin && record?.isFence == seen.isFence
    }

    static func fence(after old: HomeRecord?, origin: String) -> HomeRecord {
        // An earlier attempt's history goes on, so that the workers delete the copies which that has left.
        if let old, old.isFence { return old.with(standby: nil) }
        var fence: HomeRecord = .fence(origin: origin)
        // Operators choose among kept copies by their terms, and gateways tell a move by them.
        fence.term += old?.term ?? 0
        return fence
    }

    /// Returns when no running worker serves the old history. One that hangs loses its lease.
    func awaitFence() throws(LeibrixError) {
        while let holder = try ClusterReport.read(client).workers.first(where: { $0.serves(home) }) {
            try requireFence()
            output.status("\(home): waiting until \(holder.name) has closed it")
            Pause.milliseconds(Self.pollMS)
        }
    }

    private func requireFence() throws(LeibrixError) {
        guard try StoredHome(home, client, keys: ClusterKeys()).record == stored.record else {
            throw Self.overtaken(home)
        }
    }

    private static func overtaken(_ home: HomeID) -> LeibrixError {
        LeibrixError(
            .objectInUse, "another command has changed \(home) meanwhile",
            hint: "leibrix status shows its state. To replace it all the same, run this command again.")
    }

    /// Those that take a copy and can read this release's files, the best first.
    static func candidates(in view: ClusterView, preferring former: String? = nil) -> [WorkerReport] {
        func release(_ version: String) -> [Int] { version.split(separator: ".").prefix(2).compactMap { Int($0) } }
        func rank(_ worker: WorkerReport) -> (Int, Int, String) {
            // The former home has the tenant's datasets in memory.
            (worker.name == former ? 0 : 1, view.homes.count { $0.record.primary?.worker == worker.name }, worker.name)
        }
        return view.workers.filter {
            !$0.isDraining && !$0.isStopping && $0.link != nil
                && !release($0.version).lexicographicallyPrecedes(release(Version.current))
        }.sorted { rank($0) < rank($1) }
    }

    /// Returns the copy that a worker has made of the files. Nobody serves it yet.
    func send(_ files: [String: CopiedFile], by sender: HomeClient) throws(LeibrixError) -> HomeRecord.Copy {
        let total: Int = files.values.reduce(0) { $0 + $1.bytes }
        var attempts: Int = 0
        while true {
            let view: ClusterView = try ClusterReport.read(client)
            let workers: [WorkerReport] = Self.candidates(in: view, preferring: formerWorker)
            try requireFence()
            guard let fence = stored.record, let secret = view.secret, !workers.isEmpty else {
                output.status("Waiting for a worker of this release: start the workers now")
                Pause.milliseconds(Self.pollMS * 5)
                continue
            }
            let worker: WorkerReport = workers[attempts % workers.count]
            var sent: Int = 0
            do throws(LeibrixError) {
                return try sender.send(files, of: home, under: fence, to: worker, secret: secret) { bytes in
                    sent += bytes
                    output.status("\(home): sending to \(worker.name)", bytes: sent, of: total)
                }
            } catch {
                attempts += 1
                guard attempts < Self.attemptsMax else {
                    throw LeibrixError(
                        error.code, "\(home) cannot be sent to \(worker.name): \(error.message)",
                        hint: "It stays fenced. This command must reach each worker's cluster.link: run it again.")
                }
                output.status("\(home): \(worker.name) has not taken it (\(error.message)), trying again")
                Pause.milliseconds(Self.retryMS)
            }
        }
    }

    /// The commit point.
    mutating func serve(_ copy: HomeRecord.Copy) throws(LeibrixError) {
        try Invariant.require(stored.record?.isFence == true, "a restored copy follows only the restore's own fence")
        guard let fence = stored.record else { return }
        // The copy's marker has the record that names it as the standby.
        do throws(LeibrixError) { try stored.replace(with: fence.with(standby: copy).with(primary: copy)) } catch {
            throw error.code == .serializationFailure ? Self.overtaken(home) : error
        }
    }

    /// Returns where the home is, in words, once it is served. A standby is waited for only briefly.
    static func awaitService(of home: HomeID, _ client: EtcdClient, _ output: RestoreOutput) throws(LeibrixError)
        -> String
    {
        var waited: (open: Int, absent: Int, standby: Int) = (0, 0, 0)
        while waited.open < openMS, waited.absent < absentMS {
            let view: ClusterView = try ClusterReport.read(client)
            let (state, workers): (String, [String]) = (view.state(of: home), view.record(of: home)?.workers ?? [])
            if ["serving", "moving"].contains(state), let primary = workers.first {
                if workers.count > 1 { return "served by \(primary), with a standby at \(workers[1])" }
                if candidates(in: view).count < 2 || waited.standby >= standbyMS {
                    return "served by \(primary), so far without a standby"
                }
                waited.standby += pollMS
            } else if waited.open >= quietMS {
                output.status("\(home): \(state)" + (workers.first.map { " at \($0), whose log tells more" } ?? ""))
            }
            waited.open += pollMS
            waited.absent = ["opening", "serving", "moving"].contains(state) ? 0 : waited.absent + pollMS
            Pause.milliseconds(pollMS)
        }
        var error: LeibrixError = try ClusterReport.read(client).unavailability(of: home)
        error.hint = "See the worker's log. If its copy is lost, run this command again."
        throw error
    }
}
