// What clients send besides SQL: the answer to the greeting, and the values of a prepared statement.
internal import Base
internal import ValueFormats

struct Capabilities: OptionSet {
    let rawValue: Int

    static let connectWithDatabase = Self(rawValue: 1 << 3)
    static let protocol41 = Self(rawValue: 1 << 9)
    static let tls = Self(rawValue: 1 << 11)
    static let multiStatements = Self(rawValue: 1 << 16)
    static let pluginAuth = Self(rawValue: 1 << 19)
    static let longAuthData = Self(rawValue: 1 << 21)
    /// Long passwords, found rows, long flags, transactions, secure connection, multiple results, attributes.
    private static let usual = Self(rawValue: 0b111 | 1 << 13 | 1 << 15 | 1 << 17 | 1 << 20)

    static let offered: Self = [usual, connectWithDatabase, protocol41, multiStatements, pluginAuth, longAuthData]
}

struct HandshakeResponse {
    let capabilities: Capabilities
    /// The client asks for TLS, and sends the whole response again inside it.
    let isTLSRequest: Bool
    private(set) var user = ""
    private(set) var authData: [UInt8] = []
    private(set) var database = ""
    private(set) var plugin = ""

    init(_ payload: [UInt8]) throws(LeibrixError) {
        var reader = ByteReader(payload)
        capabilities = Capabilities(rawValue: try reader.little(4))
        guard capabilities.contains(.protocol41) else {
            throw .violation("the client is too old", hint: "Use one for MySQL 8.")
        }
        // The packet limit, a character set and padding. Text is always UTF-8.
        _ = try reader.slice(28)
        isTLSRequest = reader.isAtEnd
        if isTLSRequest { return }
        user = reader.cString()
        authData =
            capabilities.contains(.longAuthData) ? try reader.lengthEncoded() : try reader.bytes(reader.little(1))
        if capabilities.contains(.connectWithDatabase) { database = reader.cString() }
        if capabilities.contains(.pluginAuth) { plugin = reader.cString() }
    }
}

/// A prepared statement. Its values become constants, since MySQL's meaning of an operator depends on their types.
struct ClientStatement {
    let sql: [UInt8]
    let parameterCount: Int
    /// Values that were sent ahead in pieces; nil once they were too large.
    var longData: [Int: [UInt8]]? = [:]
    /// Clients send them with the first execution, and again when they change.
    private var types: [Int] = []

    init(sql: [UInt8], parameterCount: Int) { (self.sql, self.parameterCount) = (sql, parameterCount) }

    var bytes: Int { (longData ?? [:]).values.reduce(sql.count) { $0 + $1.count + 64 } }

    /// Reads a COM_STMT_EXECUTE behind the statement's id.
    mutating func values(_ reader: inout ByteReader) throws(LeibrixError) -> [Expression] {
        defer { longData = [:] }
        guard let longData else { throw LeibrixError(.limitExceeded, "a parameter is too long", hint: "Send less.") }
        // Cursor flags and an iteration count. A server may answer without a cursor, and this one does.
        _ = try reader.slice(5)
        guard parameterCount > 0 else { return [] }
        let nulls = try reader.bytes((parameterCount + 7) / 8)
        if try reader.byte() == 1 {
            types = try (0..<parameterCount).map { _ throws(LeibrixError) in try reader.little(2) }
        }
        guard types.count == parameterCount else { throw .violation("the parameters have no types") }
        return try types.indices.map { index throws(LeibrixError) in
            if let bytes = longData[index] { return .string(try Self.text(bytes)) }
            return nulls[index / 8] >> (index % 8) & 1 == 1 ? .null : try Self.value(types[index], &reader)
        }
    }

    private static func text(_ bytes: [UInt8]) throws(LeibrixError) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .unsupported("a parameter that is not UTF-8")
        }
        return text
    }

    private static func value(_ type: Int, _ reader: inout ByteReader) throws(LeibrixError) -> Expression {
        func integer(_ bytes: Int) throws(LeibrixError) -> Expression {
            let (bits, unused, isUnsigned) = (try reader.little(bytes), 64 - 8 * bytes, type & 0x8000 != 0)
            return .number(isUnsigned ? String(UInt(bitPattern: bits)) : String((bits << unused) >> unused))
        }
        func double(_ value: Double) -> Expression {
            value.isFinite ? .number("\(value)" + ("\(value)".contains("e") ? "" : "e0")) : .null
        }
        switch FieldType(rawValue: UInt8(truncatingIfNeeded: type)) ?? .varString {
        case .null: return .null
        case .tiny: return try integer(1)
        case .short, .year: return try integer(2)
        case .long, .int24: return try integer(4)
        case .longLong: return try integer(8)
        case .float: return double(Double(Float(bitPattern: UInt32(try reader.little(4)))))
        case .double: return double(Double(bitPattern: UInt64(truncatingIfNeeded: try reader.little(8))))
        case .decimal, .oldDecimal:
            let text = try text(reader.lengthEncoded())
            return Term.isNumber(text) ? .number(text) : .string(text)
        case .json, .blob, .varString: return .string(try text(reader.lengthEncoded()))
        case let field: return try temporal(field, reader.lengthEncoded())
        }
    }

    private static func temporal(_ field: FieldType, _ bytes: [UInt8]) throws(LeibrixError) -> Expression {
        // Parts that are zero are left out at the end.
        var reader = ByteReader(bytes + repeatElement(0, count: 12))
        var text = ""
        if field == .time {
            guard try reader.little(5) == 0 else { throw .unsupported("a TIME outside one day") }
        } else {
            text = try CivilDate(year: reader.little(2), month: reader.little(1), day: reader.little(1)).iso + " "
        }
        text +=
            try reader.slice(3).map { padded(Int($0), 2) }.joined(separator: ":") + "." + padded(reader.little(4), 6)
        return .call(field == .time ? "TIME" : field == .date ? "DATE" : "TIMESTAMP", [.string(text)])
    }
}

extension ByteReader {
    mutating func little(_ bytes: Int) throws(LeibrixError) -> Int {
        try slice(bytes).reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    mutating func lengthEncoded() throws(LeibrixError) -> [UInt8] {
        let first = try little(1)
        return try bytes(first < 0xFC ? first : little(first == 0xFC ? 2 : first == 0xFD ? 3 : 8))
    }
}
