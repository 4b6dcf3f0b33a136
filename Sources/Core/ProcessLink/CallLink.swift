// Calls both ways over one link, and notes, which nobody waits for.
//
//   {"call": 7, "name": "rows", "with": ..}      asks; answered by
//   {"answer": 7, "value": ..}                   or {"answer": 7, "error": {"code", "message", ..}}
//   {"note": "cancel", "with": ..}               tells
//
// What one side sends arrives in the order of its calls of `call` and `tell`, answers included: who hears an answer has heard all notes before it.
// Sending never waits for the other side; one that takes nothing for long is given up.
public import Base
internal import Platform

public final class CallLink: Sendable {
    /// Answers what the other side asks, on a thread that may block.
    public typealias Answer = @Sendable (_ name: String, _ argument: JSON, _ carried: PassedDescriptor?) throws(LeibrixError) -> JSON
    /// Hears a note, on the thread that reads the link: briefly, and without calling the other side.
    public typealias Hear = @Sendable (_ name: String, _ argument: JSON, _ carried: PassedDescriptor?) -> Void

    /// Messages that wait for the other side to take them.
    private static let messagesMax = 100_000

    private final class Question: Sendable {
        let bell = Doorbell()
        let answer = Lock<Result<JSON, LeibrixError>?>(nil)

        func settle(_ result: Result<JSON, LeibrixError>) {
            answer.withLock { $0 = result }
            bell.ring()
        }
    }

    private struct State {
        var last: Int64 = 0
        var open: [Int64: Question] = [:]
        var isOver = false
    }

    private let link: MessageLink
    private let sender: BlockingPool
    private let workers: BlockingPool
    private let state = Lock(State())

    /// `name` is what its threads are called. Nothing is received before `serve`.
    public init(_ link: MessageLink, name: String, workers: Int = 4) {
        self.link = link
        sender = BlockingPool(name: name + "-send", threads: 1)
        self.workers = BlockingPool(name: name, threads: workers)
    }

    /// Works for the other side until it is gone. Blocks.
    public func serve(answer: @escaping Answer, hear: Hear) {
        while let (message, carried) = try? link.receiveWithDescriptor() {
            let argument = message["with"] ?? .null
            if let note = message["note"]?.string {
                hear(note, argument, carried)
            } else if let number = message["answer"]?.integer {
                let error = message["error"].map { LeibrixError(message: $0) }
                state.withLock { $0.open.removeValue(forKey: number) }?.settle(error.map { .failure($0) } ?? .success(message["value"] ?? .null))
            } else if let number = message["call"]?.integer, let name = message["name"]?.string {
                workers.start { [self] in
                    do throws(LeibrixError) {
                        send(["answer": .integer(number), "value": try answer(name, argument, carried)])
                    } catch { send(["answer": .integer(number), "error": error.asMessage]) }
                }
            }
        }
        link.end()
        let left = state.withLock { state in
            state.isOver = true
            defer { state.open = [:] }
            return state.open
        }
        for question in left.values { question.settle(.failure(Self.gone)) }
    }

    private static let gone = LeibrixError(.cancelled, "the other process is gone", hint: "Try again.", sqlState: "57P02")

    /// Blocks until the other side has answered, for so many milliseconds at most. Throws what it throws, and `cancelled` when it is gone or late.
    public func call(_ name: String, _ argument: JSON = .null, carrying carried: PassedDescriptor? = nil, milliseconds: Int? = nil) throws(LeibrixError) -> JSON {
        let question = Question()
        let number = state.withLock { state -> Int64? in
            guard !state.isOver else { return nil }
            state.last += 1
            state.open[state.last] = question
            return state.last
        }
        guard let number else { throw Self.gone }
        send(["call": .integer(number), "name": .string(name), "with": argument], carried)
        question.bell.wait(milliseconds: milliseconds)
        guard let result = question.answer.withLock({ $0 }) else {
            _ = state.withLock { $0.open.removeValue(forKey: number) }
            throw LeibrixError(.cancelled, "the other process does not answer", hint: "Try again.")
        }
        return try result.get()
    }

    /// Never waits.
    public func tell(_ name: String, _ argument: JSON = .null, carrying carried: PassedDescriptor? = nil) { send(["note": .string(name), "with": argument], carried) }

    private func send(_ message: JSON, _ carried: PassedDescriptor? = nil) {
        guard sender.queued < Self.messagesMax else { return link.end() }
        sender.start { [link] in try? link.send(message, carrying: carried) }
    }

    /// Wakes whoever waits on either side.
    public func end() { link.end() }
}
