// The state machine of a session's transactions, after PostgreSQL's: outside a block every statement is a transaction of
// its own (or all statements up to the protocol's Sync); BEGIN opens a block; an error inside one makes it failed, and
// then only its end, or a savepoint's, is accepted.
internal import Base
package import SQLSyntax
package import StreamHost
internal import TableEngine

package struct TransactionState: Sendable {
    enum Phase: Sendable, Equatable { case none, implicit, block, failedBlock }

    package struct Savepoint: Sendable {
        let name: String
        let settings: SessionSettings.Layers
        let cursors: Set<String>
        package let views: ViewChanges
        /// Where the tables' transaction stood.
        let mark: TableTransaction.Mark?
        /// How many rows for sources waited for the commit, as they were given.
        let pendingCount: Int
        /// The same of notifications, and of advisory locks held until the transaction's end.
        let notificationCount: (sent: Int, listening: Int)
        let lockCount: Int
        /// How many roles were to go with the commit.
        let userChangeCount: Int
        let datasetChangeCount: Int
        /// What SET CONSTRAINTS had said.
        let constraints: DeferredKeys.Chosen
        let isReadOnly: Bool?
    }

    private(set) var phase = Phase.none
    package private(set) var savepoints: [Savepoint] = []
    /// nil in an implicit transaction that has not chosen: it follows the session's defaults.
    private(set) var isolation: IsolationLevel?
    private(set) var isReadOnly: Bool?
    /// The client's message has several statements, which PostgreSQL calls an implicit transaction block.
    var isInScript: Bool { lastStatementOffset != nil }
    /// Where the last statement of such a message begins.
    var lastStatementOffset: Int?
    /// Whether that message goes on after the statement at hand.
    package internal(set) var hasLaterStatements: Bool = false
    /// Whether a query has read a snapshot in this block: then its isolation is decided.
    package var hasRead = false
    /// Of an implicit transaction 0, until somebody asks.
    var number: UInt64 = 0
    /// When the transaction began, in microseconds since 1970; 0 until somebody asks.
    private var startedMicros: Int64 = 0

    package var isBlock: Bool { phase == .block || phase == .failedBlock }
    /// Whether further statements are known to belong to it. In a pipeline they may, unannounced.
    package var spansStatements: Bool { isBlock || isInScript }
    var isFailed: Bool { phase == .failedBlock }
    /// One snapshot for the whole transaction.
    package var holdsSnapshot: Bool { !isFailed && (isolation == .repeatableRead || isolation == .serializable) }

    var status: TransactionStatus {
        switch phase {
        case .none, .implicit: .idle
        case .block: .active
        case .failedBlock: .failed
        }
    }

    /// Before a statement runs. True if an implicit transaction begins with it.
    mutating func enter() -> Bool {
        guard phase == .none else { return false }
        (phase, number) = (.implicit, 0)
        return true
    }

    /// now(), which stands still in a transaction.
    mutating func moment(_ micros: Int64) -> Int64 {
        if startedMicros == 0 || phase == .none { startedMicros = micros }
        return startedMicros
    }

    /// A statement was only described.
    mutating func forgetUnusedMoment() { if phase == .none { startedMicros = 0 } }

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

    mutating func end() {
        phase = .none
        startedMicros = 0
        savepoints = []
        hasRead = false
        (isolation, isReadOnly) = (nil, nil)
    }

    /// A statement failed.
    mutating func fail() { if phase == .block { phase = .failedBlock } }

    mutating func save(_ savepoint: Savepoint) throws(LeibrixError) {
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

    mutating func release(_ name: Identifier) throws(LeibrixError) {
        savepoints.removeSubrange(try index(name)...)
    }

    /// The savepoint stays; those inside it are gone; the block is whole again.
    mutating func rollBack(to name: Identifier) throws(LeibrixError) -> Savepoint {
        let index = try index(name)
        savepoints.removeSubrange((index + 1)...)
        (phase, isReadOnly) = (.block, savepoints[index].isReadOnly)
        return savepoints[index]
    }
}
