internal import Base
internal import Reactor

/// A client's socket as packets.
final class PacketChannel {
    let socket: Socket
    let output = PacketWriter()
    /// `net_write_timeout`: how long the client may take to read one buffer.
    var writeSeconds: UInt64 = 600
    private let input = ByteBuffer()

    init(_ socket: Socket) { self.socket = socket }

    func flush() async throws(LeibrixError) {
        if output.buffer.count < MySQLLimits.outputBytes, socket.flushNow(output.buffer) { return }
        let watchdog = Task(executorPreference: socket.loop) { [socket, writeSeconds] in
            for _ in 0..<writeSeconds {
                await socket.loop.sleep(nanos: 1_000_000_000)
                if Task.isCancelled { return }
            }
            socket.abort()
        }
        defer { watchdog.cancel() }
        try await socket.flush(output.buffer)
    }

    /// Sends what has been written, then reads a payload. Throws `io` when the connection is over.
    ///
    /// During the login nothing is read ahead: the bytes behind a request for TLS belong to its handshake.
    func exchange(deadline: UInt64, isLogin: Bool = false) async throws(LeibrixError) -> [UInt8] {
        try await flush()
        output.buffer.release(keeping: MySQLLimits.idleBufferBytes)
        input.release(keeping: MySQLLimits.idleBufferBytes)
        let limit = isLogin ? MySQLLimits.loginPacketBytesMax : MySQLLimits.packetBytesMax
        while true {
            var length = 0
            if input.count >= 4 {
                (length, output.sequence) = (
                    Int(input.integer(at: 0, as: UInt32.self).byteSwapped & 0xFF_FFFF), input[3] &+ 1
                )
            }
            guard length <= limit else {
                throw LeibrixError(
                    .limitExceeded, "a packet is over \(limit) bytes", hint: "Send a shorter statement.",
                    sqlState: "08S01")
            }
            if input.count >= 4 + length {
                defer { input.consume(4 + length) }
                return input.bytes(at: 4, count: length)
            }
            let wanted = isLogin ? 4 + length - input.count : ReactorLimits.readBytes
            guard case .bytes = try await socket.read(into: input, max: wanted, deadline: deadline, interruptible: true)
            else {
                socket.close()
                throw LeibrixError(.io, "the connection has ended")
            }
        }
    }
}
