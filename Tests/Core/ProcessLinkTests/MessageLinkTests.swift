import Base
import ProcessLink
import Testing

@Suite struct MessageLinkTests {
    @Test func messagesArriveWholeAndInOrder() throws {
        let (near, far) = try MessageLink.pair()
        let long = String(repeating: "é\n", count: 20_000)
        try near.send(["a": 1])
        try near.send(["text": .string(long)])
        #expect(try far.receive() == ["a": 1])
        #expect(try far.receive()?["text"]?.string == long)
        near.end()
        #expect(try far.receive() == nil)
        #expect(throws: LeibrixError.self) { try far.send([:]) }
    }

    @Test func aProgramThatEndsIsTold() throws {
        let child = try ChildProcess("/bin/sh", ["-c", "kill -9 $$"])
        #expect(try child.link.receive() == nil)
        #expect(child.outcome() == "signal 9")
        #expect(throws: LeibrixError.self) { _ = try ChildProcess("/no/such/program", []) }
    }

    /// A frame written by a program that knows nothing of this one.
    @Test func aChildSpeaksOnItsLink() throws {
        let child = try ChildProcess("/bin/sh", ["-c", "printf '\\002\\000\\000\\000[]' >&3; cat <&3 >/dev/null"])
        #expect(try child.link.receive() == .array([]))
        child.end()
        #expect(child.outcome() == "signal 9" || child.outcome() == "exit code 0")
    }
}
