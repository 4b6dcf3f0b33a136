// The commands of Flight SQL. Field numbers are those of Apache Arrow's Flight.proto and FlightSql.proto.
internal import Base
internal import Doorway
internal import RPCDoor

enum FlightCommand {
    static let package = "arrow.flight.protocol.sql."

    /// Plain Flight: the bytes are a query.
    case text(String)
    case statement(String, transaction: String?)
    case prepared(handle: String)
    case preparedUpdate(handle: String)
    /// Rows that a change has already returned.
    case storedResult(handle: String)
    case query(QueryTicket)
    case ingest(IngestCommand)
    case catalog(CatalogRequest)

    init(descriptor: ProtoMessage) throws(LeibrixError) {
        let path = descriptor.texts(3).map(sqlIdentifier)
        self =
            path.isEmpty
            ? try FlightCommand(descriptor.bytes(2)) : .text("SELECT * FROM " + path.joined(separator: "."))
    }

    /// Of a descriptor's command or a ticket.
    init(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) {
        guard let (type, fields) = try ProtoMessage.unpack(bytes) else {
            self = .text(String(decoding: bytes, as: UTF8.self))
            return
        }
        let first = fields.text(1) ?? ""
        switch type.trimmingPrefix(Self.package) {
        case "CommandStatementQuery", "CommandStatementUpdate":
            self = .statement(first, transaction: fields.nonEmpty(2))
        case "CommandPreparedStatementQuery": self = .prepared(handle: first)
        case "CommandPreparedStatementUpdate": self = .preparedUpdate(handle: first)
        case "TicketStatementQuery":
            self = fields.bytes(2).isEmpty ? .storedResult(handle: first) : .query(try QueryTicket(fields))
        case "CommandStatementIngest": self = .ingest(try IngestCommand(fields))
        case let name:
            guard let kind = CatalogRequest.Kind(rawValue: String(name)) else {
                throw LeibrixError(.notSupported, "\(type) is not supported", hint: "Send the statement as SQL.")
            }
            self = .catalog(CatalogRequest(kind: kind, fields: fields))
        }
    }

    static func pack(_ name: String, _ fields: KeyValuePairs<Int, ProtoMessage.Value>) -> [UInt8] {
        ProtoMessage.pack(package + name, fields)
    }
}

/// The ticket of a query that runs at DoGet. It carries the settings of its GetFlightInfo, which the reader applies
/// with its own rights.
struct QueryTicket {
    let handle: String
    /// The query's text, or the command that names its statement or transaction.
    let command: [UInt8]
    let settings: SettingValues

    init(command: [UInt8], settings: SettingValues) {
        (handle, self.command, self.settings) = (randomHandle(), command, settings)
    }

    init(_ fields: ProtoMessage) throws(LeibrixError) {
        (handle, command) = (fields.text(1) ?? "", Array(fields.bytes(2)))
        settings = SettingValues(json: try JSON.parse(utf8: Array(fields.bytes(3))))
    }

    var bytes: [UInt8] {
        FlightCommand.pack(
            "TicketStatementQuery", [1: .text(handle), 2: .bytes(command), 3: .text(settings.json.text())])
    }
}

extension ProtoMessage {
    func nonEmpty(_ field: Int) -> String? { bytes(field).isEmpty ? nil : text(field) }
}

extension RPCStream {
    /// Sends a message of Arrow's stream format as FlightData.
    func send(arrow message: [UInt8]) async throws(LeibrixError) {
        let length = message.dropFirst(4).prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
        let (header, body) = (Array(message.dropFirst(8).prefix(length)), message.dropFirst(8 + length))
        try await send(ProtoMessage.encode([2: .bytes(header), 1_000: .bytesFollow(body.count)]), tail: body)
    }

    /// Result, PutResult and SchemaResult all have their bytes in field 1.
    func send(result: [UInt8]) async throws(LeibrixError) { try await send(ProtoMessage.encode([1: .bytes(result)])) }

    /// Sends a FlightInfo. Without a ticket there is nothing to fetch.
    func sendInfo(schema: [UInt8], descriptor: [UInt8], ticket: [UInt8]?, records: Int = -1) async throws(LeibrixError)
    {
        let endpoint = ticket.map { ProtoMessage.encode([3: .message([1: .message([1: .bytes($0)])])]) } ?? []
        try await send(
            ProtoMessage.encode([1: .bytes(schema), 2: .bytes(descriptor), 4: .number(records), 5: .number(-1)])
                + endpoint)
    }
}
