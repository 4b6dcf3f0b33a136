// Arrow Flight. The process that has the caller's tenant writes Arrow (COPY … FORMAT arrow), and this one only frames it anew: so it is the same at a server,
// a worker and a gateway. A ticket is the query itself, and gives no right that its holder lacks.
internal import Base
internal import DuckDBKit
internal import Platform
internal import RPCDoor

final class FlightService: RPCService {
    private static let actions = [
        "health_check": "Answers OK when the caller's statements are served.", "cancel_query": "Ends the caller's readings of the ticket in the body.",
    ]

    let name = "arrow.flight.protocol.FlightService"
    private let door: StatementDoor
    private let readings = Lock<[(user: String, ticket: [UInt8], call: RPCCall)]>([])

    init(_ door: StatementDoor) { self.door = door }

    func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError) {
        let statements = try door.open(call)
        defer { statements.close() }
        try statements.expect(tenant: call.metadata.first { $0.name == "x-tenant-id" }?.value ?? "")
        for token in call.metadata where token.name == "x-epoch-token" { try EpochToken(token.value).pin(statements) }
        switch method {
        case "GetFlightInfo", "GetSchema": try call.send(info(request, statements))
        case "DoGet": try read(Self.bytes(request["ticket"]), statements, call)
        case "DoAction": try call.send(["body": .string(Base64.encode(Array(try act(request, statements).utf8)))])
        case "ListActions": for (type, description) in Self.actions.sorted(by: <) { try call.send(["type": .string(type), "description": .string(description)]) }
        default:
            guard Self.bytes(request["expression"]).isEmpty else { throw LeibrixError(.notSupported, "flights are listed without criteria", hint: "Leave them out.") }
            let relations =
                "SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema NOT IN ('pg_catalog', 'information_schema', 'leibrix') ORDER BY 1, 2"
            for path in try statements.run(relations) {
                // Sources are relations that no query reads.
                if let info = try? info(["type": "PATH", "path": .array(path.map { .optional($0) })], statements) { try call.send(info) }
            }
        }
    }

    private static func bytes(_ field: JSON?) -> [UInt8] { field?.string.flatMap { Base64.decode($0) } ?? [] }

    private static func query(_ descriptor: JSON) throws(LeibrixError) -> String {
        if let path = descriptor["path"]?.array?.compactMap(\.string), !path.isEmpty {
            return "SELECT * FROM " + path.map { sqlIdentifier($0) }.joined(separator: ".")
        }
        let command = bytes(descriptor["cmd"])
        guard let packed = PackedMessage(command) else { return String(decoding: command, as: UTF8.self) }
        guard packed.name == "arrow.flight.protocol.sql.CommandStatementQuery" else {
            throw LeibrixError(.notSupported, "\(packed.name) is not served", hint: "Of Flight SQL only plain queries are.")
        }
        return String(decoding: packed.fields[1] ?? [], as: UTF8.self)
    }

    private func info(_ descriptor: JSON, _ statements: CallerStatements) throws(LeibrixError) -> JSON {
        let query = try Self.query(descriptor)
        var schema: [UInt8]?
        try statements.copy(query, format: "arrow_schema") { schema = schema ?? $0 }
        let ticket = Base64.encode(Array(query.utf8))
        return [
            "schema": .string(Base64.encode(schema ?? [])), "flight_descriptor": descriptor, "endpoint": .array([["ticket": ["ticket": .string(ticket)]]]),
            "total_records": .integer(-1), "total_bytes": .integer(-1),
        ]
    }

    private func read(_ ticket: [UInt8], _ statements: CallerStatements, _ call: RPCCall) throws(LeibrixError) {
        let user = statements.user
        readings.withLock { $0.append((user, ticket, call)) }
        defer { readings.withLock { $0.removeAll { $0.call === call } } }
        try statements.copy(String(decoding: ticket, as: UTF8.self), format: "arrow") { message throws(LeibrixError) in
            let length = message.dropFirst(4).prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            if length > 0 { try call.send(fields: [2: message.dropFirst(8).prefix(length), 1_000: message.dropFirst(8 + length)]) }
        }
    }

    private func act(_ action: JSON, _ statements: CallerStatements) throws(LeibrixError) -> String {
        switch action["type"]?.string {
        case "health_check": return try statements.run("SELECT 'OK'")[0][0] ?? ""
        case "cancel_query":
            let (user, ticket) = (statements.user, Self.bytes(action["body"]))
            let found = readings.withLock { $0.filter { $0.user == user && $0.ticket == ticket } }
            for reading in found { reading.call.end() }
            return found.isEmpty ? "not running" : "cancelled"
        case let other: throw LeibrixError(.notSupported, "there is no action \"\(other ?? "")\"", hint: "ListActions names those there are.")
        }
    }
}
