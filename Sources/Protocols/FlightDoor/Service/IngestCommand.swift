internal import Base
internal import Columnar
internal import RPCDoor
internal import Reactor
internal import SessionLink
internal import ValueFormats

/// Bulk ingest: CREATE TABLE from the Arrow schema where it is asked for, then COPY.
struct IngestCommand {
    private enum IfExists: UInt64 { case unspecified, fail, append, replace }

    let transaction: String?
    private let table: String
    private let catalog: String?
    let isTemporary: Bool
    private let createsMissing: Bool
    private let ifExists: IfExists

    init(_ fields: ProtoMessage) throws(LeibrixError) {
        let definition = try fields.message(1)
        guard let name = fields.nonEmpty(2), let ifExists = IfExists(rawValue: definition.number(2) ?? 0) else {
            throw LeibrixError(
                .invalidOption, "bulk ingest needs a table and a known mode", hint: "Name the target table.")
        }
        if let option = try fields.messages(1_000).first?.text(1) {
            throw LeibrixError(.invalidOption, "bulk ingest has no option \"\(option)\"", hint: "Leave it out.")
        }
        isTemporary = fields.number(5) == 1
        let schema = isTemporary ? "pg_temp" : fields.nonEmpty(3)
        table = (schema.map { sqlIdentifier($0) + "." } ?? "") + sqlIdentifier(name)
        (catalog, transaction) = (fields.nonEmpty(4), fields.nonEmpty(6))
        (createsMissing, self.ifExists) = (definition.number(1) == 1, ifExists)
    }

    /// Returns the number of rows. Call it in a transaction.
    func run(_ upload: Upload, _ session: RelayedSession) async throws(LeibrixError) -> Int {
        let fields = try await upload.fields()
        guard !fields.isEmpty else {
            throw LeibrixError(.invalidValue, "the rows have no columns", hint: "Send a schema.")
        }
        if let catalog, try await session.query("SELECT current_database()") != [[catalog]] {
            throw LeibrixError(
                .undefinedDatabase, "\"\(catalog)\" is not the session's database", hint: "Leave the catalog out.")
        }
        if ifExists == .replace { try await session.query("DROP TABLE \(createsMissing ? "IF EXISTS " : "")\(table)") }
        let exists = try await session.query("SELECT to_regclass(\(sqlString(table))) IS NOT NULL") == [["t"]]
        // Where an existing table is an error, CREATE reports it. COPY reports a missing one.
        if exists ? ifExists != .append : createsMissing || ifExists == .replace {
            let columns = fields.map { "\(sqlIdentifier($0.name)) \(Self.name(of: $0.type))" }.joined(separator: ", ")
            try await session.query("CREATE \(isTemporary ? "TEMPORARY " : "")TABLE \(table) (\(columns))")
        }
        let names = fields.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        try await session.copy("COPY \(table) (\(names)) FROM STDIN") { out async throws(LeibrixError) in
            guard let rows = try await upload.nextRows() else { return false }
            for row in rows { Self.append(row, to: out) }
            return true
        }
        return session.affectedRows
    }

    private static func name(of type: DataType) -> String {
        switch type {
        case .real: "real"
        case .double: "double precision"
        case .varchar: "text"
        case .blob: "bytea"
        case .list(let item): name(of: item) + "[]"
        default: type.description
        }
    }

    /// One line of COPY's text format.
    private static func append(_ row: RelayedSession.Parameters, to out: ByteBuffer) {
        for (index, value) in row.enumerated() {
            if value == nil { out.append("\\N") }
            for byte in value ?? [] {
                switch Unicode.Scalar(byte) {
                case "\t": out.append("\\t")
                case "\n": out.append("\\n")
                case "\r": out.append("\\r")
                case "\\": out.append("\\\\")
                default: out.append(byte)
                }
            }
            out.append(UInt8(ascii: index == row.count - 1 ? "\n" : "\t"))
        }
    }
}
