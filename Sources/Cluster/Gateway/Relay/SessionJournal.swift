// What a session needs to be the same on another worker: its committed settings and its prepared statements, each as messages that make it and do
// nothing else. A worker is sent a prepared statement when it is first used there, for it may lack the datasets of the others.
internal import Base

struct SessionJournal: Sendable {
    /// How much of the journal a worker's session has.
    struct Applied: Sendable {
        fileprivate var settings = 0
        fileprivate var statements: [String: Int] = [:]
        fileprivate var removals: Int?

        mutating func forget(_ statement: String) { statements[statement] = nil }
    }

    /// How the worker answered an exchange.
    struct Outcome: Sendable {
        /// Steps that it confirmed.
        var completed = 0
        var hasFailed = false
        /// It ended outside a transaction.
        var isIdle = false
    }

    private var number = 0
    private var settings: [(number: Int, messages: [UInt8])] = []
    /// Of the running transaction.
    private var pending: [[UInt8]] = []
    private var isAborted = false
    private var statements: [String: (number: Int, statement: Exchange.Statement)] = [:]
    private var bytes = 0
    private var removals = 0
    /// `removals` after the last DISCARD ALL.
    private var discardedAt = 0
    private(set) var portals: [String: Exchange.Statement] = [:]
    private(set) var isMovable = true
    private(set) var isListening = false

    func statement(_ name: String) -> Exchange.Statement? { statements[name]?.statement }

    /// False for a worker's session that has something that the client has since removed.
    func admits(_ applied: Applied) -> Bool { applied.removals ?? removals == removals }

    func isPrepared(_ name: String, in applied: Applied) -> Bool {
        statements[name].map { $0.number == applied.statements[name] } ?? false
    }

    /// The order in which to prepare statements elsewhere: one may be an EXECUTE of an earlier one.
    func oldestFirst(_ names: some Sequence<String>) -> [String] {
        names.sorted { statements[$0]?.number ?? 0 < statements[$1]?.number ?? 0 }
    }

    static func deallocation(of name: String) -> [UInt8] { Exchange.query("DEALLOCATE \(sqlIdentifier(name))") }

    /// Messages that remove from a worker's session what the client has removed since.
    func removals(for applied: inout Applied) -> [[UInt8]] {
        guard let known = applied.removals, known != removals else { return [] }
        defer { (applied.removals, applied.statements[""]) = (removals, nil) }
        guard known >= discardedAt else {
            applied = Applied()
            return [Exchange.query("DISCARD ALL")]
        }
        let gone = applied.statements.keys.filter { !$0.isEmpty && !isPrepared($0, in: applied) }.sorted()
        for name in gone { applied.forget(name) }
        return gone.map(Self.deallocation)
    }

    /// Settings that a worker lacks, in order.
    func settings(for applied: inout Applied) -> [[UInt8]] {
        applied.removals = removals
        guard let last = settings.last?.number, last > applied.settings else { return [] }
        defer { applied.settings = last }
        applied.statements[""] = nil
        return settings.filter { $0.number > applied.settings }.map(\.messages)
    }

    /// Those of the named statements (nil: of all) that a worker lacks. The unnamed one comes last, because making the others may replace it.
    func statements(_ names: Set<String>?, for applied: inout Applied) -> [[UInt8]] {
        namedStatements(names, for: &applied).map(\.messages)
    }

    func namedStatements(_ names: Set<String>?, for applied: inout Applied) -> [(name: String, messages: [UInt8])] {
        let wanted = names.map(Array.init) ?? Array(statements.keys)
        var lacking = oldestFirst(wanted.filter { !$0.isEmpty && statements[$0]?.number != applied.statements[$0] })
        if !lacking.isEmpty { applied.statements[""] = nil }
        if wanted.contains(""), statements[""]?.number != applied.statements[""] { lacking.append("") }
        for name in lacking { applied.statements[name] = statements[name]?.number }
        return lacking.compactMap { name in statement(name).map { (name, $0.messages) } }
    }

    /// Takes note of what a worker did, which has it thereby.
    mutating func record(_ exchange: Exchange, _ outcome: Outcome, _ applied: inout Applied) {
        if exchange.isSimple { statements[""] = nil }
        for step in exchange.steps.prefix(outcome.completed) {
            switch step {
            case .parse(let name, let statement): add(name, statement, &applied)
            case .close(let name): if let name { remove(name, &applied) }
            case .run(let statement): ran(statement, &applied)
            }
        }
        if outcome.hasFailed { isAborted = true }
        if outcome.isIdle { endTransaction() }
        portals = outcome.isIdle || exchange.portals.count > GatewayLimits.portalsMax ? [:] : exchange.portals
        (applied.settings, applied.removals) = (number, removals)
    }

    private mutating func ran(_ statement: Exchange.Statement, _ applied: inout Applied) {
        if statement.words.pins { isMovable = false }
        switch statement.words.kind {
        case .setting, .listen:
            if statement.words.kind == .listen { isListening = true }
            if reserve(statement.messages) { pending.append(statement.messages) }
        case .prepare(let name): add(name, statement, &applied)
        case .deallocate(let name): for name in name.map({ [$0] }) ?? Array(statements.keys) { remove(name, &applied) }
        case .discardAll:
            let removals = removals + 1
            (self, applied) = (SessionJournal(), Applied())
            (self.removals, discardedAt) = (removals, removals)
        case .commit: endTransaction()
        case .rollback:
            isAborted = true
            endTransaction()
        case .rollbackToSavepoint:
            isAborted = false
            // Which settings were undone only the worker knows.
            if !pending.isEmpty { isMovable = false }
        default: break
        }
    }

    private mutating func endTransaction() {
        for messages in pending {
            // Pools send the same settings again and again.
            let same = settings.firstIndex { $0.messages == messages }
            if isAborted || same != nil { bytes -= messages.count }
            if isAborted { continue }
            if let same { settings.remove(at: same) }
            number += 1
            settings.append((number, messages))
        }
        (pending, isAborted) = ([], false)
    }

    private mutating func reserve(_ messages: [UInt8]) -> Bool {
        let fits = bytes + messages.count <= GatewayLimits.journalBytes && settings.count + pending.count < GatewayLimits.settingsMax
        if fits { bytes += messages.count } else { isMovable = false }
        return fits
    }

    private mutating func add(_ name: String, _ statement: Exchange.Statement, _ applied: inout Applied) {
        guard name.isEmpty || reserve(statement.messages) else { return }
        number += 1
        (statements[name], applied.statements[name]) = ((number, statement), number)
    }

    private mutating func remove(_ name: String, _ applied: inout Applied) {
        applied.statements[name] = nil
        guard let gone = statements.removeValue(forKey: name), !name.isEmpty else { return }
        bytes -= gone.statement.messages.count
        removals += 1
    }
}
