import Base
import Glibc
import Platform
import ProcessLink
import Synchronization
import Testing

@Suite struct CallLinkTests {
    private func pair() throws -> (near: CallLink, far: CallLink) {
        let (near, far) = try MessageLink.pair()
        return (CallLink(near, name: "near"), CallLink(far, name: "far"))
    }

    private func run(_ link: CallLink, answer: @escaping CallLink.Answer = { _, _, _ in .null }, hear: @escaping CallLink.Hear = { _, _, _ in }) {
        BlockingPool(name: "test-link", threads: 1).start { link.serve(answer: answer, hear: hear) }
    }

    @Test func descriptorsTravelWithTheirMessage() throws {
        let (near, far) = try MessageLink.pair()
        var ends: [Int32] = [0, 0]
        #expect(unsafe pipe(&ends) == 0)
        try near.send("first")
        try near.send("second", carrying: PassedDescriptor(taking: ends[1]))
        try near.send("third")
        #expect(try far.receiveWithDescriptor()?.carried == nil)
        let second = try #require(try far.receiveWithDescriptor())
        #expect(second.message == "second")
        #expect(try far.receive() == "third")
        let writer = try #require(second.carried).take()
        #expect(unsafe write(writer, "x", 1) == 1)
        close(writer)
        var bytes: [UInt8] = [0, 0]
        #expect(unsafe read(ends[0], &bytes, 2) == 1 && bytes[0] == 120)
        // Nobody else has the writing end any more.
        #expect(unsafe read(ends[0], &bytes, 2) == 0)
        close(ends[0])
    }

    @Test func bothSidesAskAtOnce() throws {
        let (near, far) = try pair()
        let heard = Mutex<[Int64]>([])
        run(near, answer: { name, argument, _ in .string("\(name) \(argument.text())") })
        run(
            far,
            answer: { (name, argument, _) throws(LeibrixError) in
                guard name != "refuse" else { throw LeibrixError(.objectInUse, "no", detail: "d", hint: "h", position: 3, sqlState: "55006") }
                // Asks back before it answers.
                return try far.call("back", argument)
            }, hear: { _, argument, _ in heard.withLock { $0.append(argument.integer ?? -1) } })
        for number in 1...100 { near.tell("count", .integer(Int64(number))) }
        #expect(try near.call("forth", 5) == "back 5")
        // Who has an answer has been heard before.
        #expect(heard.withLock { $0 } == Array(1...100))
        do {
            _ = try near.call("refuse")
            Issue.record("it was not refused")
        } catch {
            #expect(error.code == .objectInUse && error.detail == "d" && error.hint == "h" && error.position == 3 && error.sqlState == "55006")
        }
        near.end()
        #expect(throws: LeibrixError.self) { _ = try far.call("forth") }
    }

    @Test func whoWaitsHearsOfTheEnd() throws {
        let (near, far) = try pair()
        run(near)
        run(
            far,
            answer: { _, _, _ in
                far.end()
                return .null
            })
        #expect(throws: LeibrixError.self) { _ = try near.call("end") }
    }
}
