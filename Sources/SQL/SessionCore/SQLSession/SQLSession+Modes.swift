// A transaction's isolation level and access mode. BEGIN, SET TRANSACTION, SET and set_config() all change them here,
// in a block and in the implicit transaction of a message or pipeline alike.
package import Base
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    var isolation: IsolationLevel { transaction.isolation ?? derived.isolation }

    /// Whether the implicit transaction has settings or modes that its end would take from the following statements.
    package var hasLocalState: Bool {
        transaction.phase == .implicit && (!settings.layers.local.isEmpty || transaction.holdsSnapshot)
    }

    /// Whether a commit would make something of the earlier statements last.
    var hasUncommittedWork: Bool { tables?.hasWritten == true || work.hasChanges || !work.notifications.isEmpty }

    /// Whether a CALL or DO may commit. A message is one transaction, so nothing else of it may depend on that: no
    /// change, role or READ ONLY from before, and no statement that could still fail.
    package var mayCommitInStatement: Bool {
        guard !transaction.isBlock, !hasLocalState else { return false }
        return !transaction.isInScript || !transaction.hasLaterStatements && !hasUncommittedWork
    }

    /// For a caller that ends the transaction after each statement of the text that was split last. Each then
    /// counts as the last.
    package func commitStatementsSingly() { transaction.lastStatementOffset = transaction.isInScript ? 0 : nil }

    /// Makes the running transaction a block with the modes that it has.
    package func openBlock() {
        let derived: DerivedSettings = derived
        transaction.begin(server.nextTransaction())
        transaction.apply(
            isolation: transaction.isolation ?? derived.isolation,
            readOnly: transaction.isReadOnly ?? derived.isReadOnly)
    }

    func setModes(_ modes: TransactionModes, position: Int? = nil) throws(LeibrixError) {
        if transaction.hasRead, let wanted = modes.isolation, wanted != isolation {
            throw Self.tooLate("SET TRANSACTION ISOLATION LEVEL must be called", position)
        }
        if modes.readOnly == false { try requireMayBecomeWritable(position: position) }
        if let isolation = modes.isolation { settings.impose("transaction_isolation", isolation.rawValue) }
        if let readOnly = modes.readOnly { settings.impose("transaction_read_only", readOnly ? "on" : "off") }
        if let deferrable = modes.deferrable { settings.impose("transaction_deferrable", deferrable ? "on" : "off") }
        transaction.apply(isolation: modes.isolation, readOnly: modes.readOnly)
        tables?.change(to: TransactionIsolation(isolation), allowingWrites: !isReadOnly)
    }

    private static func tooLate(_ message: String, _ position: Int?) -> LeibrixError {
        LeibrixError(
            .failedTransaction, "\(message) before any query", hint: "Set it first in the transaction.",
            position: position, sqlState: "25001")
    }

    var alwaysReadOnlyHint: String {
        usage.quotas.readOnlyRole.map { "Role \"\($0)\" is read_only. Only an administrator can change that." }
            ?? "The session began with transaction_read_only = on."
    }

    private func requireMayBecomeWritable(position: Int?) throws(LeibrixError) {
        guard !settings.isAlwaysReadOnly else {
            throw LeibrixError(
                .readOnlyTransaction, "this session is read-only", hint: alwaysReadOnlyHint, position: position)
        }
        guard transaction.hasRead, transaction.isReadOnly ?? derived.isReadOnly else { return }
        throw Self.tooLate("transaction read-write mode must be set", position)
    }

    /// Before code that a statement runs can change settings. A read-only transaction then stays so to its end,
    /// whatever becomes of the session's default.
    package func holdAccessMode() {
        transaction.hasRead = true
        keepReadOnly()
    }

    /// Before the default may change. An implicit transaction follows it only until its first query.
    func keepReadOnly() {
        guard transaction.hasRead, transaction.isReadOnly == nil, derived.isReadOnly else { return }
        transaction.apply(isolation: nil, readOnly: true)
    }

    /// SET, or RESET if `values` is nil.
    func assign(_ name: String, _ values: [String]?, isLocal: Bool, position: Int? = nil) throws(LeibrixError) {
        if name == "default_transaction_read_only" { keepReadOnly() }
        if let values {
            let isLocal: Bool = isLocal || SessionSettings.ofTransaction.contains(name)
            try settings.set(name, values, isLocal ? .local : .session, position: position)
        } else {
            try settings.reset(name, isLocal: isLocal, position: position)
        }
        if name == "transaction_isolation" {
            let level: IsolationLevel? = settings.value(name).flatMap { IsolationLevel(rawValue: $0) }
            try setModes(TransactionModes(isolation: level), position: position)
        } else if name == "transaction_read_only" {
            // What was asked for, also where the setting shows something else.
            let asked: String? = settings.layers.local[name] ?? settings.value(name)
            try setModes(TransactionModes(readOnly: asked == "on"), position: position)
        }
    }
}

extension TransactionState {
    /// For a command whose effect ends with the transaction. As in PostgreSQL, it has that effect all the same.
    package func warnings(for command: String) -> [LeibrixError] {
        if spansStatements { return [] }
        return [LeibrixError(.noActiveTransaction, "\(command) can only be used in transaction blocks").asWarning]
    }
}

extension LeibrixError {
    var asWarning: LeibrixError {
        var warning: LeibrixError = self
        warning.level = .warning
        return warning
    }
}

extension TransactionIsolation {
    init(_ level: IsolationLevel) {
        self = level == .serializable ? .serializable : level == .repeatableRead ? .repeatableRead : .readCommitted
    }
}
