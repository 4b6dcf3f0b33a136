// Functions that run statements, called by a query. The engine must not wait for them: their statements need it. So a call that has no answer
// yet is noted, and the query ends with the rows that the engine had at hand; the session runs the functions, and then the query again, whose calls
// find their answers. Each run must ask what the last one did: it reads tables as the first run saw them, and gets the same values from volatile
// functions (`Replay`).
package import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import TableEngine

/// The calls of one query. Several threads of the engine may ask at once.
package struct CalledFunctions {
    struct Call: Hashable, Sendable {
        var function: TableID
        /// As texts; nil is NULL.
        var arguments: [String?]

        static func == (left: Call, right: Call) -> Bool {
            left.function == right.function
                && left.arguments.elementsEqual(right.arguments) { $0.map(Bytewise.init) == $1.map(Bytewise.init) }
        }
    }

    /// In the order of the calls: a function may answer otherwise each time.
    private var answers: [Call: [[[Value]]]] = [:]
    /// A function that is not VOLATILE runs once for each list of arguments.
    private var stableAnswers: [Call: [[Value]]] = [:]
    /// Calls on settings that would change nothing and answer the same now. Repeating one needs no further run.
    private var repeatable: [Call: [[Value]]] = [:]
    private var used: [Call: Int] = [:]
    private var wanted: [Call] = []
    private(set) var isUsed = false
    package var notices: [LeibrixError] = []
    var replay: Replay?
    /// Of the answers and their arguments.
    var memory: MemoryReservation?
    /// Answers that the run has taken.
    private(set) var taken = 0

    /// The query runs, perhaps again.
    mutating func begin() { (used, taken) = ([:], 0) }

    /// The rows of a call; nil where it is to be made first.
    mutating func rows(_ call: Call) -> [[Value]]? {
        isUsed = true
        if let known = stableAnswers[call] {
            taken += 1
            return known
        }
        let place = used[call, default: 0]
        used[call] = place + 1
        if let known = answers[call], place < known.count {
            taken += 1
            return known[place]
        }
        if wanted.isEmpty, taken < SessionLimits.repeatedCallsMax, let known = repeatable[call] {
            answers[call, default: []].append(known)
            taken += 1
            return known
        }
        wanted.append(call)
        return nil
    }

    var isWaiting: Bool { !wanted.isEmpty }

    mutating func takeWanted() -> [Call] {
        defer { wanted = [] }
        return wanted
    }

    func isAnswered(_ call: Call) -> Bool { stableAnswers[call] != nil }

    mutating func add(_ rows: [[Value]], of call: Call, isStable: Bool) {
        let question: String? = call.function == SessionReference.questions ? call.arguments.first ?? nil : nil
        let readsSetting: Bool = question == "setting" || question == "any setting"
        if !readsSetting, repeatable[call] == nil { repeatable = [:] }
        if readsSetting || question == "set" { repeatable[call] = rows }
        if isStable { stableAnswers[call] = rows } else { answers[call, default: []].append(rows) }
    }
}

/// The calls of a session's running query, as the engine's retry loop sees them.
struct RunningCalls: SessionCalls {
    let session: SQLSession

    var wereMade: Bool { session.calls.withLock { $0.isUsed } }
    var awaitAnswers: Bool { session.calls.withLock { $0.isWaiting } }
    var resultBytesMax: Int { SessionLimits.changeBytesMax }
    func restart() { session.calls.withLock { $0.begin() } }
}

extension SQLSession {
    /// Makes the calls that a query's run has ended for. `view` is what that query sees of the tables.
    func answer(_ wanted: [CalledFunctions.Call], at view: TableTransaction.KeptView?, _ control: StatementControl)
        async throws(LeibrixError)
    {
        let outerView: TableTransaction.KeptView? = nesting.callerView
        defer { nesting.callerView = outerView }
        for call in wanted where !calls.withLock({ $0.isAnswered(call) }) {
            try control.check()
            let isStable = tableCatalog.function(call.function).map { $0.volatility != "VOLATILE" } ?? false
            nesting.callerView = isStable ? view : nil
            let rows = try await answer(call, control)
            let memory: MemoryReservation = calls.withLock { $0.memory } ?? makeReservation()
            try memory.add(rows.reduce(call.arguments.map(Value.optional).memoryBytes) { $0 + 48 + $1.memoryBytes })
            calls.withLock { $0.memory = memory }
            calls.withLock { $0.add(rows, of: call, isStable: isStable) }
        }
    }

    private func answer(_ call: CalledFunctions.Call, _ control: StatementControl) async throws(LeibrixError)
        -> [[Value]]
    {
        if call.function == SessionReference.questions { return [[try answer(question: call.arguments)]] }
        guard let function = tableCatalog.function(call.function) else {
            throw LeibrixError(
                .undefinedFunction, "a function was dropped while it was called", hint: "Run the statement again.")
        }
        try context.privileges.requireUsage(toCall: function)
        for family in server.families {
            if let rows = try await family.call(function, call.arguments, control, in: self) { return rows }
        }
        throw LeibrixError(.internal, "no family of statements runs function \(function.name)")
    }
}

/// The engine's side of a call.
enum FunctionCalls {
    static func install(into connection: Connection, _ find: @escaping @Sendable (Int32) -> SQLSession?)
        throws(LeibrixError)
    {
        let arguments = [DataType.integer, .bigInt, .list(.varchar)]
        @Sendable func rows(_ values: [Value]) throws(LeibrixError) -> [[Value]]? {
            guard case .integer(let number) = values[0], let session = find(Int32(truncatingIfNeeded: number)),
                case .integer(let id) = values[1],
                case .list(let items) = values[2]
            else { throw LeibrixError(.internal, "a function was called for no session") }
            let call = CalledFunctions.Call(
                function: TableID(rawValue: UInt32(truncatingIfNeeded: id)), arguments: items.map(\.asText))
            return session.calls.withLock { $0.rows(call) }
        }
        @Sendable func end(_ values: [Value]) throws(LeibrixError) {
            guard case .integer(let number) = values[0], let session = find(Int32(truncatingIfNeeded: number)) else {
                return
            }
            if session.calls.withLock({ $0.isWaiting }) { throw LeibrixError(.internal, "functions are to be called") }
        }
        // The clock is left out: a body reads it in a statement of its own, so the caller's plan can be kept.
        let state: StateDependencies = [.settings, .roles, .catalog, .server, .chance, .effects]
        // The names tell the planner which calls have side effects (DuckDBPostgres/passes/kept_calls.cpp).
        for name in ["lbx_called", "lbx_called_stable", "lbx_called_setter"] {
            var called = ScalarFunction(name, arguments, returns: .varchar, isVolatile: true, dependsOn: state) {
                (values) throws(LeibrixError) in try rows(values)?.first?.first ?? .null
            }
            called.endsRows = end
            try connection.register(called)
        }
        var set = ScalarFunction(
            "lbx_called_rows", arguments, returns: .list(.list(.varchar)), isVolatile: true, dependsOn: state
        ) {
            (values) throws(LeibrixError) in
            .list((try rows(values) ?? []).map { .list($0) })
        }
        set.endsRows = end
        try connection.register(set)
        for macro in SessionReference.macros { try connection.makeDialectMacro(macro) }
    }
}
