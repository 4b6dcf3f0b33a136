// Whose turn it is on a connection that is relayed. PostgreSQL's protocol goes by turns: the client sends until it wants an answer, the worker
// sends until it has given all of them. Knowing the turns is all that a relay has to know of the messages.
//
//   client sends            it awaits
//   Query, Sync             a ReadyForQuery each
//   Parse, Bind, Close      a Complete, at once only where a Flush asks for it
//   Describe, Execute       a description or the end of the rows, likewise

struct Turn: Sendable, Equatable {
    /// As ReadyForQuery has it: I, T, E.
    enum Status: UInt8, Sendable {
        case idle = 73
        case active = 84
        case failed = 69
    }

    /// What a message of the worker means to the relay.
    enum Step: Sendable, Equatable {
        /// There is more to come.
        case more
        /// All that the client awaits was sent.
        case clients
        /// The client sends rows of a COPY now.
        case copyIn
    }

    /// Of the last ReadyForQuery.
    private(set) var status = Status.idle
    private var readies = 0
    private var answers = 0
    /// After an error everything up to Sync goes unanswered.
    private var isSkipping = false
    /// The last answer ended with ReadyForQuery.
    private(set) var isSynced = true
    /// Something was bound or run since: a transaction that the next Sync commits.
    private var isInPipeline = false

    /// Whether there is no transaction that would end with the worker.
    var isIdle: Bool { status == .idle && !isInPipeline }

    /// Whether the worker owes an answer.
    var isOwed: Bool { readies > 0 || answers > 0 }

    var awaitsReady: Bool { readies > 0 }

    /// A message from the client. True when it waits for answers from here on.
    mutating func sent(_ type: UInt8) -> Bool {
        switch type {
        case UInt8(ascii: "Q"), UInt8(ascii: "F"), UInt8(ascii: "S"):
            readies += 1
            return true
        case UInt8(ascii: "P"), UInt8(ascii: "B"), UInt8(ascii: "C"), UInt8(ascii: "D"), UInt8(ascii: "E"):
            if !isSkipping { answers += 1 }
            return false
        case UInt8(ascii: "H"): return answers > 0
        default: return false
        }
    }

    /// A message from the worker with the first byte of its contents.
    mutating func received(_ type: UInt8, _ first: UInt8) -> Step {
        switch type {
        case UInt8(ascii: "Z"):
            status = Status(rawValue: first) ?? .idle
            readies = max(0, readies - 1)
            isSkipping = false
            if readies == 0 { answers = 0 }
        case UInt8(ascii: "1"), UInt8(ascii: "2"), UInt8(ascii: "3"), UInt8(ascii: "C"), UInt8(ascii: "I"), UInt8(ascii: "s"), UInt8(ascii: "n"), UInt8(ascii: "T"):
            // Under a Sync its ReadyForQuery is what counts.
            if readies == 0 { answers = max(0, answers - 1) }
        case UInt8(ascii: "E"):
            if readies == 0 {
                answers = 0
                isSkipping = true
            }
        case UInt8(ascii: "G"): return .copyIn
        default: return .more
        }
        return isOwed ? .more : .clients
    }

    mutating func answered(isSynced: Bool, hasRun: Bool) {
        self.isSynced = isSynced
        isInPipeline = !isSynced && (isInPipeline || hasRun || isSkipping)
    }

    /// A replica has answered up to a Sync, and the session's own worker is in this status.
    mutating func answeredElsewhere(_ status: Status) {
        self = Turn()
        self.status = status
    }

    /// Of a COPY that Execute began: the worker has ignored the Sync behind that, and owes the COPY's end.
    mutating func copyEnded() { (readies, answers) = (0, 1) }

    /// The worker is gone, and with it what it owed and the transaction.
    mutating func lost() { self = Turn() }
}
