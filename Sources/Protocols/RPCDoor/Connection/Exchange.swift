// One stream's requests: fields, then messages, each behind five bytes (compressed or not, and its length).
internal import Base

struct Exchange {
    var fields: [(name: String, value: String)] = []
    private var input: [UInt8] = []
    /// Those that wait for the one before.
    private(set) var messages: [ArraySlice<UInt8>] = []
    /// Of the answer's messages.
    var writtenBytes = 0
    var hasEnded = false
    var isWorking = false
    var isFinished = false
    /// nil until all fields have come.
    var method: ProtoSchema.Method?
    var service: (any RPCService)?
    var call: RPCCall?
    /// Instead of the three above, for an `AsyncRPCService`.
    var stream: RPCStream?
    var hasSentHeaders = false

    func end() {
        call?.end()
        stream?.end()
    }

    /// What the five bytes before a message say.
    static func messageLength(_ head: ArraySlice<UInt8>, bytesMax: Int) throws(LeibrixError) -> Int {
        guard head.first == 0 else {
            throw LeibrixError(
                .notSupported, "the message is compressed", hint: "Send it as it is: grpc-accept-encoding is identity.")
        }
        let length = head.reduce(0) { $0 << 8 | Int($1) }
        guard length <= bytesMax else {
            throw LeibrixError(
                .limitExceeded, "a message of \(length) bytes; the most is \(bytesMax)", hint: "Send smaller messages.")
        }
        return length
    }

    func field(_ name: String) -> String? { fields.first { $0.name == name }?.value }

    /// Throws for what the door does not read.
    mutating func take(_ bytes: [UInt8]) throws(LeibrixError) {
        input += bytes
        var at = 0
        while input.count - at >= 5 {
            let length = try Self.messageLength(input[at..<at + 5], bytesMax: RPCLimits.requestBytesMax)
            guard input.count - at - 5 >= length else { break }
            messages.append(input[at + 5..<at + 5 + length])
            at += 5 + length
        }
        input.removeFirst(at)
        guard messages.count <= (method?.takesMany == true ? RPCLimits.callsMax : 1) else {
            throw LeibrixError(.limitExceeded, "more messages than the method takes at a time")
        }
    }

    /// The message to answer now, if there is one.
    mutating func next() -> ArraySlice<UInt8>? {
        guard !isWorking, !isFinished, let method, method.takesMany || hasEnded, !messages.isEmpty else { return nil }
        isWorking = true
        return messages.removeFirst()
    }

    /// Whether all that the client asked is answered.
    var isAnswered: Bool { hasEnded && !isWorking && !isFinished && messages.isEmpty }
}
