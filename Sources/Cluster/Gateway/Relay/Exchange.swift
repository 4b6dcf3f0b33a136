/// A client's messages up to the one that asks for an answer, and what they do.
struct Exchange: Sendable {
    /// A statement, with the messages that would make or run it again.
    struct Statement: Sendable {
        var words = StatementWords()
        var messages: [UInt8] = []
    }

    /// What the worker confirms with one message each, in this order.
    enum Step: Sendable {
        case parse(String, Statement)
        /// nil: a portal.
        case close(String?)
        case run(Statement)
    }

    /// Whether it may be sent to another worker after one was lost with it.
    enum Repeat: Sendable {
        case freely
        /// Only where it cannot write: it looks like a query, and may have committed.
        case readOnly
        case never
    }

    private(set) var bytes: [UInt8] = []
    private(set) var steps: [Step] = []
    private(set) var names: Set<String> = []
    /// Prepared statements that the worker must know before.
    private(set) var needs: Set<String> = []
    private(set) var portals: [String: Statement]
    private(set) var runs: [StatementWords] = []
    private(set) var isSimple = false
    /// An Execute may leave its portal open.
    private(set) var limitsRows = false
    private var parsed: [String: Statement] = [:]
    /// Of the first messages. One that names a portal, or gives a statement a name, is noted as 0.
    private var types: [UInt8] = []

    /// The sequences in which drivers describe or run one statement.
    private static let loneQueries: Set<[UInt8]> = Set(
        ["Q", "PS", "PDS", "BES", "BDES", "DBES", "PBES", "PBDES", "PDBES", "PDBDES"].map { Array($0.utf8) })

    init(_ journal: SessionJournal) { portals = journal.portals }

    static func message(_ type: Unicode.Scalar, _ body: [UInt8] = []) -> [UInt8] {
        [UInt8(ascii: type)] + (0..<4).map { UInt8(truncatingIfNeeded: (body.count + 4) >> (24 - $0 * 8)) } + body
    }

    static func query(_ sql: String) -> [UInt8] { message("Q", Array(sql.utf8) + [0]) }

    /// One whole message. What is malformed is left for the worker to refuse.
    mutating func add(_ message: [UInt8], _ journal: SessionJournal) {
        bytes += message
        var rest = message.dropFirst(5)
        func field() -> ArraySlice<UInt8> {
            let field = rest.prefix { $0 != 0 }
            rest = rest.dropFirst(field.count + 1)
            return field
        }
        func name() -> String { String(decoding: field(), as: UTF8.self) }
        let isNamed = "PBE".utf8.contains(message[0]) && rest.first != 0
        let describesOtherPortal = message[0] == UInt8(ascii: "D") && rest.first == UInt8(ascii: "P") && rest.count > 2
        if types.count < 8 { types.append(isNamed || describesOtherPortal ? 0 : message[0]) }
        switch Unicode.Scalar(message[0]) {
        case "Q":
            isSimple = true
            for words in StatementWords.read(Array(field())) { run(Statement(words: words, messages: Self.message("Q", words.text + [0])), journal) }
        case "P":
            let name = name()
            let statement = Statement(words: StatementWords.read(Array(field())).first ?? StatementWords(), messages: message + Self.message("S"))
            // A name that is taken must be refused as such.
            if !name.isEmpty { needs.insert(name) }
            if case .execute(let name) = statement.words.kind { use(name, journal) }
            parsed[name] = statement
            names.formUnion(statement.words.names)
            steps.append(.parse(name, statement))
        case "B":
            let (portal, statement) = (name(), use(name(), journal))
            portals[portal] = Statement(words: statement.words, messages: statement.words.text.isEmpty ? [] : Self.unnamed(statement, bound: rest))
        case "E":
            run(portals[name()] ?? Statement(), journal)
            limitsRows = limitsRows || rest.contains { $0 != 0 }
        case "D": if rest.popFirst() == UInt8(ascii: "S") { use(name(), journal) }
        case "C": steps.append(.close(rest.popFirst() == UInt8(ascii: "S") ? name() : nil))
        case "F": runs.append(StatementWords())
        default: break
        }
    }

    /// Runs a statement with these parameters, whatever has become of its name.
    private static func unnamed(_ statement: Statement, bound parameters: ArraySlice<UInt8>) -> [UInt8] {
        let parse = Array(statement.messages.dropFirst(5).dropLast(5).drop { $0 != 0 })
        return Array([message("P", parse), message("B", [0, 0] + parameters), message("E", [0, 0, 0, 0, 0]), message("S")].joined())
    }

    @discardableResult
    private mutating func use(_ name: String, _ journal: SessionJournal) -> Statement {
        if let statement = parsed[name] { return statement }
        let statement = journal.statement(name) ?? Statement()
        needs.insert(name)
        names.formUnion(statement.words.names)
        return statement
    }

    private mutating func run(_ statement: Statement, _ journal: SessionJournal) {
        var statement = statement
        switch statement.words.kind {
        case .execute(let name): statement.words = use(name, journal).words.executed
        case .prepare(let name), .deallocate(let name?): needs.insert(name)
        default: break
        }
        names.formUnion(statement.words.names)
        runs.append(statement.words)
        steps.append(.run(statement))
    }

    /// Its only statement, if it ends with ReadyForQuery and leaves nothing but the unnamed statement.
    var loneQuery: StatementWords? {
        runs.count <= 1 && Self.loneQueries.contains(types) ? runs.first ?? parsed[""]?.words : nil
    }

    /// A subscription only waits.
    var loadsWorker: Bool { runs.contains { $0.kind == .read || $0.kind == .write } && !names.contains("subscribe") }

    /// The statements that follow will have to run at the same worker.
    var binds: Bool { runs.contains { $0.pins || $0.kind == .begin || $0.kind == .listen } }

    /// Outside a transaction. Without a home a tenant has nothing that a query could write to.
    func repeats(hasHome: Bool) -> Repeat {
        if runs.contains(where: { $0.kind == .write }) { return .never }
        guard hasHome, runs.contains(where: { $0.kind == .read }) else { return .freely }
        if runs.first?.kind == .begin, runs.dropFirst().allSatisfy({ $0.kind == .read }) { return .freely }
        return runs.allSatisfy { $0.kind == .read && !$0.pins } ? .readOnly : .never
    }
}
