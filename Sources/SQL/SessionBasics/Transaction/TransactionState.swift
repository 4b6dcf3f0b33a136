// The state machine of a session's transactions, after PostgreSQL's: outside a block every statement is a transaction of
// its own (or all statements up to the protocol's Sync); BEGIN opens a block; an error inside one makes it failed, and
// then only its end, or a savepoint's, is accepted.
package import Base
package import Doorway
package import SQLSyntax
package import StreamHost
package import TableEngine

package struct TransactionState: Sendable {
    package enum Phase: Sendable, Equatable { case none, implicit, block, failedBlock }

    package struct Savepoint: Sendable {
        package let name: String
        package let settings: SettingLayers
        package let cursors: Set<String>
        package let views: ViewChanges
        /// Where the tables' transaction stood.
        package let mark: TableTransaction.Mark?
        /// How many rows for sources waited for the commit, as they were given.
        package let pendingCount: Int
        /// The same of notifications, and of advisory locks held until the transaction's end.
        package let notificationCount: (sent: Int, listening: Int)
        package let lockCount: Int
        /// How many roles were to go with the commit.
        package let userChangeCount: Int
        package let datasetChangeCount: Int
        /// What SET CONSTRAINTS had said.
        package let constraints: DeferredKeys.Chosen
        package let isReadOnly: Bool?

        package init(
            name: String, settings: SettingLayers, cursors: Set<String>, views: ViewChanges,
            mark: TableTransaction.Mark?, pendingCount: Int, notificationCount: (sent: Int, listening: Int),
            lockCount: Int, userChangeCount: Int, datasetChangeCount: Int, constraints: DeferredKeys.Chosen,
            isReadOnly: Bool?
        ) {
            (self.name, self.settings, self.cursors, self.views, self.mark) = (name, settings, cursors, views, mark)
            (self.pendingCount, self.notificationCount, self.lockCount) = (pendingCount, notificationCount, lockCount)
            (self.userChangeCount, self.datasetChangeCount) = (userChangeCount, datasetChangeCount)
            (self.constraints, self.isReadOnly) = (constraints, isReadOnly)
        }
    }

    package init() {}

    package private(set) var phase: Phase = .none
    package private(set) var savepoints: [Savepoint] = []
    /// nil in an implicit transaction that has not chosen: it follows the session's defaults.
    package private(set) var isolation: IsolationLevel?
    package private(set) var isReadOnly: Bool?
    /// The client's message has several statements, which PostgreSQL calls an implicit transaction block.
    package var isInScript: Bool { lastStatementOffset != nil }
    /// Where the last statement of such a message begins.
    package var lastStatementOffset: Int?
    /// Whether that message goes on after the statement at hand.
    package var hasLaterStatements: Bool = false
    /// Whether a query has read a snapshot in this block: then its isolation is decided.
    package var hasRead = false
    /// Of an implicit transaction 0, until somebody asks.
    package var number: UInt64 = 0
    /// When the transaction began, in microseconds since 1970; 0 until somebody asks.
    private var startedMicros: Int64 = 0

    package var isBlock: Bool { phase == .block || phase == .failedBlock }
    /// Whether further statements are known to belong to it. In a pipeline they may, unannounced.
    package var spansStatements: Bool { isBlock || isInScript }
    package var isFailed: Bool { phase == .failedBlock }
    /// One snapshot for the whole transaction.
    package var holdsSnapshot: Bool { !isFailed && (isolation == .repeatableRead || isolation == .serializable) }

    package var status: TransactionStatus {
        switch phase {
        case .none, .implicit: .idle
        case .block: .active
        case .failedBlock: .failed
        }
    }

    /// Before a statement runs. True if an implicit transaction begins with it.
    package mutating func enter() -> Bool {
        guard phase == .none else { return false }
        (phase, number) = (.implicit, 0)
        return true
    }

    /// now(), which stands still in a transaction.
    package mutating func moment(_ micros: Int64) -> Int64 {
        if startedMicros == 0 || phase == .none { startedMicros = micros }
        return startedMicros
    }

    /// A statement was only described.
    package mutating func forgetUnusedMoment() { if phase == .none { startedMicros = 0 } }

    package mutating func begin(_ number: UInt64) {
        phase = .block
        self.number = number
        savepoints = []
    }

    /// What was a block for the sake of its savepoints goes on as the transaction of its statement.
    package mutating func resumeImplicit(_ before: TransactionState, isMadeReadOnly: Bool) {
        phase = .implicit
        (isolation, hasRead) = (before.isolation, hasRead || before.hasRead)
        isReadOnly = isMadeReadOnly ? true : before.isReadOnly
        savepoints = []
    }

    package mutating func apply(isolation: IsolationLevel?, readOnly: Bool?) {
        self.isolation = isolation ?? self.isolation
        isReadOnly = readOnly ?? isReadOnly
    }

    package mutating func end() {
        phase = .none
        startedMicros = 0
        savepoints = []
        hasRead = false
        (isolation, isReadOnly) = (nil, nil)
    }

    /// A statement failed.
    package mutating func fail() { if phase == .block { phase = .failedBlock } }

    package mutating func save(_ savepoint: Savepoint) throws(LeibrixError) {
        guard savepoints.count < SessionLimits.savepointsMax else {
            throw LeibrixError(.limitExceeded, "more than \(SessionLimits.savepointsMax) savepoints", hint: "RELEASE some.")
        }
        savepoints.append(savepoint)
    }

    private func index(_ name: Identifier) throws(LeibrixError) -> Int {
        guard let index = savepoints.lastIndex(where: { $0.name == name.name }) else {
            throw LeibrixError(
                .undefinedSavepoint, "savepoint \"\(name.name)\" does not exist",
                hint: suggestion(for: name.name, among: savepoints.map(\.name), what: "savepoints"), position: name.position)
        }
        return index
    }

    package mutating func release(_ name: Identifier) throws(LeibrixError) {
        savepoints.removeSubrange(try index(name)...)
    }

    /// The savepoint stays; those inside it are gone; the block is whole again.
    package mutating func rollBack(to name: Identifier) throws(LeibrixError) -> Savepoint {
        let index = try index(name)
        savepoints.removeSubrange((index + 1)...)
        (phase, isReadOnly) = (.block, savepoints[index].isReadOnly)
        return savepoints[index]
    }
}
