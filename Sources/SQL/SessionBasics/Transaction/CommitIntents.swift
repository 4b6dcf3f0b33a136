// One commit of a database's tables and of the control store:
//
//   1. The control store's writes are stored as an intent, with a number.
//   2. The tables commit, with that number. This decides the transaction.
//   3. The writes are made, with that number, and the intent is deleted.
//
// After a crash, and after a failure of step 3, `resolve` makes the writes if the tables have the intent's number, and
// deletes the intent. It runs before the database serves a statement, also at a standby that has taken over.
//
// A follower of an archive hears of the two stores apart. It has whole commits while their numbers are equal.
package import Base
internal import Catalog
package import ControlStore
internal import Glibc
internal import Platform
internal import Synchronization
package import TableEngine

package struct CommitIntents: Sendable {
    /// The name under which the tables keep the number.
    private static let sinkName: String = "definitions/commit"
    private static let retryMS: Int = 200

    let principals: PrincipalDirectory
    let gate: CommitGate
    private let tenant: String
    private let setting: String
    let tables: TableEngine?
    private let datasets: (any DatasetDefinitions)?
    private let fault: String?
    private let completion: String

    package init(
        tenant: String, _ configuration: SQLServerConfiguration, _ principals: PrincipalDirectory,
        _ tables: TableEngine?, _ datasets: (any DatasetAdministration)?
    ) {
        (self.tenant, setting) = (tenant, CommitIntent.setting(tenant: tenant, database: configuration.database))
        (self.principals, gate, self.tables) = (principals, principals.gate(of: tenant), tables)
        (self.datasets, fault) = (datasets as? any DatasetDefinitions, configuration.fault)
        completion = CommitIntent.completion(tenant: tenant, database: configuration.database)
    }

    /// Of the last such commit that the tables have.
    private var lastNumber: Int64 { Int64(clamping: tables?.sinkEpoch(Self.sinkName) ?? 0) }

    /// On a follower: the last such commit, or nil while it has only one store's part.
    package var followedCommit: Int64? {
        let number: Int64 = lastNumber
        return gate.followedSettings.withLock { $0[completion].flatMap { Int64($0) } ?? 0 } == number ? number : nil
    }

    private func completing(_ number: Int64) -> ControlWrite { .put(.setting(name: completion, value: String(number))) }

    /// Blocks. With SQLSTATE 40003 the transaction is committed, and the tenant's readers wait until it is complete.
    func commit(_ transaction: TableTransaction, _ users: [UserChange], _ others: [ControlWrite]) throws(LeibrixError) {
        try gate.intending.withLock { (_) throws(LeibrixError) in
            try requireFinished()
            let (number, stored) = (max(Clock.system.wallMicros(), lastNumber + 1), try load())
            let intent = CommitIntent(number: number, try principals.writes(for: users) + others) { find($0, stored) }
            try transaction.setSinkEpoch(Self.sinkName, UInt64(number))
            try principals.store.commit([.put(.setting(name: setting, value: intent.text))])
            reach("definitions-intended")
            do throws(LeibrixError) { try Self.commitAndWait(transaction) } catch {
                // A log that has failed may have the record all the same. The next start decides then.
                if ![.io, .diskFull].contains(error.code) { try? forget() }
                throw error
            }
            reach("definitions-decided")
            do throws(LeibrixError) {
                try principals.apply(all: users, with: others + [completing(number)])
            } catch {
                finishInBackground()
                throw LeibrixError(
                    .io, "the transaction is committed, but its datasets and roles are not stored yet",
                    detail: error.message, hint: "Do not repeat it: it is completed when the store can be written.",
                    sqlState: LeibrixError.unfinishedCommitState)
            }
            reach("definitions-stored")
            // An intent whose writes are made has no effect.
            try? forget()
        }
    }

    /// Later changes must not overtake a commit that is decided.
    func requireFinished() throws(LeibrixError) {
        guard gate.isUnfinished.load(ordering: .acquiring) else { return }
        throw LeibrixError(
            .notReady, "an earlier commit of definitions is not complete yet",
            hint: "The control store cannot be written. Run the statement again when it can.")
    }

    /// Completes or discards the commit that a crash has interrupted, if there is one. Blocks.
    package func resolve() throws(LeibrixError) {
        let stored: ControlState = try load()
        let intent: CommitIntent? = if let text = stored.settings[setting] { try CommitIntent(text: text) } else { nil }
        if let intent, intent.number == lastNumber {
            let (writes, lost) = intent.remainder { find($0, stored) }
            try principals.apply(all: [], with: writes + [completing(intent.number)])
            datasets?.follow(writes)
            for key in lost { Log.warning("commit.overtaken", .text("tenant", tenant), .text("record", key.path)) }
        } else if stored.settings[completion] ?? "0" != String(lastNumber) {
            // The tables were restored, or are a new database's.
            try principals.store.commit([completing(lastNumber)])
        }
        if intent != nil { try forget() }
    }

    private func finishInBackground() {
        gate.close()
        gate.isUnfinished.store(true, ordering: .releasing)
        let pool = BlockingPool(name: "commit", threads: 1)
        pool.start { [pool] in
            defer { withExtendedLifetime(pool) {} }
            while case .failure(let error) = Result(catching: { () throws(LeibrixError) in try resolve() }) {
                // The store is closed. Its next opener resolves the intent.
                if error.code == .directoryLocked { return }
                Pause.milliseconds(Self.retryMS)
            }
            gate.isUnfinished.store(false, ordering: .releasing)
            gate.open()
        }
    }

    private func load() throws(LeibrixError) -> ControlState {
        try principals.store.load(ControlScope(tenant: tenant, settings: [setting, completion], hasEpochs: false))
    }

    private func find(_ key: ControlKey, _ stored: ControlState) -> ControlRecord? {
        switch key {
        case .user(let name): principals.user(name).map { .user($0) }
        case .tenant(let name): principals.tenant(name).map { .tenant($0) }
        case .catalog(let name): stored.catalogs[name].map { .catalog($0) }
        case .dataset(let name): stored.datasets[name].map { .dataset($0) }
        case .epoch, .setting: nil
        }
    }

    private func forget() throws(LeibrixError) { try principals.store.commit([.delete(.setting(setting))]) }

    /// Whatever synchronous_commit says, since step 3 must not outlast the tables' record.
    private static func commitAndWait(_ transaction: TableTransaction) throws(LeibrixError) {
        let done = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        Task {
            do throws(LeibrixError) { try await transaction.commit() } catch { failure.withLock { $0 = error } }
            done.ring()
        }
        done.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }

    /// For crash tests.
    private func reach(_ point: String) {
        #if DEBUG
        if fault == point { kill(getpid(), SIGKILL) }
        #endif
    }
}
