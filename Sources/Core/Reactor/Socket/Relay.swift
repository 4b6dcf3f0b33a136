// Bytes between two connections, both ways: where this process has the cipher, or the only way to the client, and another one the work.
internal import Base

public enum Relay {
    /// What each direction keeps while it waits.
    private static let idleBytes = 1_024

    /// Carries until `server` has ended; then both are closed. A client that has ended is the server's to notice. Call on the loop, which both share.
    public static func run(_ client: Socket, _ server: Socket) async {
        async let asked: Void = ask(client, server)
        await carry(from: server, to: client)
        client.close()
        server.close()
        await asked
    }

    private static func ask(_ client: Socket, _ server: Socket) async {
        await carry(from: client, to: server)
        server.endWriting()
    }

    /// Until `source` has ended or `target` takes no more.
    public static func carry(from source: Socket, to target: Socket) async {
        let buffer = ByteBuffer()
        do throws(LeibrixError) {
            while case .bytes = try await source.read(into: buffer) {
                try await target.flush(buffer)
                buffer.release(keeping: idleBytes)
            }
        } catch {}
    }
}
