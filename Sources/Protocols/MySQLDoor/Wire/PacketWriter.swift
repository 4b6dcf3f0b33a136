// What the server sends. Numbers are little-endian.
//
//   offset  bytes  what
//   0       3      length of the payload; 0xFFFFFF says that it goes on in the next packet
//   3       1      sequence number, from 0 with each command
//   4       ..     payload
internal import Base
internal import Reactor
internal import SessionLink

final class PacketWriter {
    static let utf8mb4Bin = 46
    private static let binaryCollation = 63
    private static let payloadBytesMax = 0xFF_FFFF

    let buffer = ByteBuffer()
    var sequence: UInt8 = 0

    func packet(_ body: (ByteBuffer) -> Void) {
        let start = buffer.count
        buffer.append(integer: UInt32(0))
        body(buffer)
        let length = buffer.count - start - 4
        guard length >= Self.payloadBytesMax else { return buffer.put(integer: header(length), at: start) }
        let payload = buffer.bytes(at: start + 4, count: length)
        buffer.truncate(to: start)
        for offset in stride(from: 0, through: length, by: Self.payloadBytesMax) {
            let piece = Array(payload[offset...].prefix(Self.payloadBytesMax))
            buffer.append(integer: header(piece.count))
            buffer.append(bytes: piece)
        }
    }

    private func header(_ length: Int) -> UInt32 {
        defer { sequence &+= 1 }
        return UInt32(length).byteSwapped | UInt32(sequence)
    }

    func packet(_ bytes: [UInt8]) { packet { $0.append(bytes: bytes) } }

    /// No rows changed, no insert id, no warnings.
    func ok(status: UInt8) { packet([0, 0, 0, status, 0, 0, 0]) }

    func endOfList(status: UInt8, warnings: Int = 0) { packet([0xFE, UInt8(clamping: warnings), 0, status, 0]) }

    func error(_ error: LeibrixError) {
        let (code, state) = error.mysqlNumber
        // Further lines quote the translated statement, which the client has never seen.
        let message = error.message.prefix(400).prefix { $0 != "\n" }
        packet { out in
            out.append(UInt8(0xFF))
            out.append(little: code, bytes: 2)
            out.append("#\(state)\(message) (\(error.code.rawValue))" + (error.hint.map { ". " + $0 } ?? ""))
        }
    }

    /// COM_FIELD_LIST names the `table`, and wants a default value at the end.
    func definition(_ name: String, _ type: ColumnType, table: String? = nil) {
        let (isBlob, isBinary, isText) = (0x10, 0x80, type.field == .varString || type.field == .json)
        packet { out in
            for text in ["def", "", table ?? "", "", name, name] {
                out.append(length: text.utf8.count)
                out.append(text)
            }
            out.append(length: 12)
            out.append(little: isText ? Self.utf8mb4Bin : Self.binaryCollation, bytes: 2)
            out.append(little: type.length, bytes: 4)
            out.append(type.field.rawValue)
            out.append(little: isText ? 0 : type.field == .blob ? isBinary | isBlob : isBinary, bytes: 2)
            out.append(little: type.decimals, bytes: 3)
            if table != nil { out.append(RowWriter.null) }
        }
    }
}

extension ByteBuffer {
    func append(little value: Int, bytes: Int) {
        for place in 0..<bytes { append(UInt8(truncatingIfNeeded: value >> (8 * place))) }
    }

    /// A length-encoded integer.
    func append(length: Int) {
        guard length > 250 else { return append(UInt8(length)) }
        let (mark, bytes): (UInt8, Int) = length < 1 << 16 ? (0xFC, 2) : length < 1 << 24 ? (0xFD, 3) : (0xFE, 8)
        append(mark)
        append(little: length, bytes: bytes)
    }
}

extension LeibrixError {
    /// MySQL's number and SQLSTATE, where clients act on them.
    var mysqlNumber: (code: Int, state: String) {
        switch code {
        case .authenticationFailed, .undefinedUser: (1_045, "28000")
        case .tooManyConnections: (1_040, "08004")
        case .undefinedDatabase, .undefinedSchema: (1_049, "42000")
        case .ambiguousName: (1_052, "23000")
        case .shuttingDown: (1_053, "08S01")
        case .undefinedColumn: (1_054, "42S22")
        case .grouping: (1_055, "42000")
        case .syntax: (1_064, "42000")
        case .permissionDenied: (1_142, "42000")
        case .undefinedRelation, .undefinedDataset: (1_146, "42S02")
        case .undefinedParameter: (1_193, "HY000")
        case .notSupported: (1_235, "42000")
        case .undefinedStatement: (1_243, "HY000")
        case .readOnlyTransaction: (1_290, "HY000")
        case .cancelled: (1_317, "70100")
        case .outOfRange: (1_690, "22003")
        case .protocolViolation: (1_835, "HY000")
        case .statementTimeout: (3_024, "HY000")
        default: (1_105, sqlState)
        }
    }
}
