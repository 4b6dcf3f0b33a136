import Base
import Doorway
import Reactor
import Testing

@Suite struct ConnectionRecordTests {
    private var record: ConnectionRecord {
        var opening = SessionOpening(user: "ana", database: "leibrix", settings: [("application_name", "a \"b\"")], peer: "", door: "postgres")
        opening.key = CancelKey(processID: 7, secret: -5)
        return ConnectionRecord(opening, peer: Peer(host: "::1", port: 9, isLoopback: true), isEncrypted: true, bytes: [0, 255, 81])
    }

    @Test func aRecordStandsInFrontOfRelayedBytes() throws {
        let whole = ByteBuffer()
        record.append(to: whole)
        let bytes = whole.bytes(at: 0, count: whole.count)
        let wire = ByteBuffer()
        for byte in bytes.dropLast() {
            wire.append(byte)
            #expect(try ConnectionRecord.take(from: wire) == nil)
        }
        wire.append(bytes: [bytes[bytes.count - 1], 81, 82])
        let read = try #require(try ConnectionRecord.take(from: wire))
        #expect(wire.bytes(at: 0, count: wire.count) == [81, 82])
        #expect(read.opening.user == "ana" && read.opening.database == "leibrix" && read.opening.door == "postgres" && read.opening.key == record.opening.key)
        #expect(read.opening.settings.map(\.name) == ["application_name"] && read.opening.settings.map(\.value) == ["a \"b\""])
        #expect(read.peer == record.peer && read.opening.peer == "[::1]:9" && read.isEncrypted && read.bytes == [0, 255, 81])
    }

    @Test func whatIsNoRecordIsRefused() throws {
        for text in ["GET / HTTP/1.1\r\n", "LBXC\u{4}\0\0\0[]]]", "LBXC\u{2}\0\0\0{}"] {
            let wire = ByteBuffer()
            wire.append(text)
            #expect(throws: LeibrixError.self) { _ = try ConnectionRecord.take(from: wire) }
        }
        let later = JSON.object([.init("version", .integer(ConnectionRecord.version + 1)), .init("user", "ana")])
        #expect(throws: LeibrixError.self) { _ = try ConnectionRecord(json: later) }
    }
}
