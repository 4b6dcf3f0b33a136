// A session behind a socket pair, spoken to in PostgreSQL's protocol. The other end is a process of this product: the
// own door, a tenant's process or the gateway. So routing, quotas and failover are those of every other client.
package import Base
package import Doorway
internal import PostgresDoor
package import Reactor
internal import ValueFormats

package final class RelayedSession: TextSession {
    private static let readBytes = 256 << 10
    private static let writingTags: [String] = ["INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE", "LOCK"]

    private let socket: Socket
    let output = ByteBuffer()
    package let rows = ByteBuffer()
    package let idleTimeoutMS = 0
    package private(set) var key = CancelKey(processID: 0, secret: 0)
    package private(set) var status = TransactionStatus.idle
    /// The command tags of the last request.
    package private(set) var tags: [String] = []
    /// Whether the answer to a request has yet to end.
    package private(set) var isRunning = true
    package private(set) var isOpen = true
    /// nil unless the opening asks for reports.
    package private(set) var report: SessionReport?
    /// Of the statement that the last request parsed; nil without reports.
    package private(set) var mayHaveEffects: Bool?
    /// Of the same statement: the places of its parameters that are timestamps of nanoseconds.
    package private(set) var nanosecondParameters: Set<Int> = []
    /// Whether the open transaction has changed something or run a statement that is meant to, even if it has failed.
    package private(set) var hasWritten: Bool = false
    private var terminated: (@Sendable () -> Void)?
    package var warnings: [LeibrixError] = []

    /// Call on `client`'s loop. Throws what the server says against the session.
    package init(_ opening: SessionOpening, client: Socket, _ provider: any SessionProvider) async throws(LeibrixError)
    {
        socket = try await provider.connect(opening, client: client)
        socket.whenPeerCloses { [weak self] in
            self?.isOpen = false
            self?.terminated?()
        }
        while try await next("K") != nil {
            key = CancelKey(processID: rows.integer(at: 5, as: Int32.self), secret: rows.integer(at: 9, as: Int32.self))
            skip()
        }
    }

    deinit { socket.abort() }

    package func close() {
        isOpen = false
        socket.close()
    }

    package func whenTerminated(_ body: @escaping @Sendable () -> Void) { terminated = body }

    package func columns(of sql: String) async throws(LeibrixError) -> [ColumnDescription] {
        try await describe(sql).columns ?? []
    }

    package func start(_ sql: String) async throws(LeibrixError) -> [ColumnDescription] {
        try await submit(query: sql)
        return try await next("T") == nil ? [] : try takeColumns()
    }

    package func fetch() async throws(LeibrixError) -> Bool { try await next("D") != nil }

    /// The rows of each query in a text of several statements.
    package func results(of sql: String) async throws(LeibrixError) -> [[[String?]]] {
        try await submit(query: sql)
        var results: [[[String?]]] = []
        while let type = try await next("T", or: "D") {
            if type == "T" { results.append([]) } else { results[results.count - 1].append(rows.dataRowTexts) }
            skip()
        }
        return results
    }

    /// Discards the rest of the answer, and throws its error if it has one.
    package func drain() async throws(LeibrixError) { _ = try await next("\0") }

    func submit(query sql: String) async throws(LeibrixError) {
        try Self.check(sql)
        output.message("Q") { $0.append(cString: sql) }
        try await submit()
    }

    static func check(_ sql: String) throws(LeibrixError) {
        guard sql.utf8.contains(0) else { return }
        throw LeibrixError(.invalidValue, "the statement has a zero byte", hint: "Remove it.", sqlState: "22021")
    }

    func submit() async throws(LeibrixError) {
        (isRunning, tags, mayHaveEffects, nanosecondParameters) = (true, [], nil, [])
        try await flush()
    }

    func flush() async throws(LeibrixError) { try await socket.flush(output) }

    func skip() { rows.consume(rows.messageLength ?? 0) }

    /// Reads up to a message of a wanted type, and leaves it at the front of `rows`. nil at the end of the answer.
    func next(_ wanted: Unicode.Scalar, or other: Unicode.Scalar? = nil) async throws(LeibrixError) -> Unicode.Scalar? {
        var failure: LeibrixError?
        while isRunning {
            guard let length = rows.messageLength else {
                if case .bytes = try await socket.read(into: rows, max: Self.readBytes) { continue }
                (isRunning, isOpen) = (false, false)
                throw failure
                    ?? LeibrixError(.notReady, "the session has ended", hint: "Connect again.", sqlState: "08006")
            }
            let type = Unicode.Scalar(rows[0])
            switch type {
            case wanted, other ?? wanted: return type
            case "E": failure = failure ?? Self.error(rows.bytes(at: 5, count: length - 5))
            case "N":
                let notice: LeibrixError = Self.error(rows.bytes(at: 5, count: length - 5))
                if notice.level == .warning { note(warnings: [notice]) }
            case "C": tags.append(String(decoding: rows.bytes(at: 5, count: length - 6), as: UTF8.self))
            case "S": try takeStatus(rows.bytes(at: 5, count: length - 5))
            case "G":
                // The server waits for rows that nobody will send.
                close()
                failure = LeibrixError(.notSupported, "COPY FROM STDIN cannot be used here", hint: "Use bulk ingest.")
            case "Z":
                status = rows[5] == UInt8(ascii: "I") ? .idle : rows[5] == UInt8(ascii: "T") ? .active : .failed
                isRunning = false
                let hasTag: Bool = tags.contains { Self.writingTags.contains(where: $0.hasPrefix) }
                hasWritten = status != .idle && (hasWritten || hasTag || report?.hasWritten == true)
            default: break
            }
            rows.consume(length)
        }
        rows.release(keeping: 4_096)
        output.release(keeping: 4_096)
        if let failure { throw failure }
        return nil
    }

    private func takeStatus(_ body: [UInt8]) throws(LeibrixError) {
        var reader: ByteReader = ByteReader(body)
        switch reader.cString() {
        case SessionReport.effectsName: mayHaveEffects = reader.cString() == "on"
        case SessionReport.nanosecondsName:
            nanosecondParameters = Set(reader.cString().split(separator: ",").compactMap { Int($0) })
        case SessionReport.name:
            report = report ?? SessionReport()
            try report?.apply(message: reader.cString())
        default: break
        }
    }

    /// Changes settings, for the session or until the end of the open transaction.
    package func apply(_ changes: SettingValues, isLocal: Bool) async throws(LeibrixError) {
        guard !changes.isEmpty else { return }
        // Unlike SET, set_config takes a list in the form in which it is reported.
        let statements: [String] = changes.values.sorted { $0.key < $1.key }.map { name, value in
            guard let value else {
                let path: String = name.parts(between: ".").map(sqlIdentifier).joined(separator: ".")
                return "SET \(isLocal ? "LOCAL " : "")\(path) TO DEFAULT"
            }
            return "SELECT pg_catalog.set_config(\(sqlString(name)), \(sqlString(value)), \(isLocal))"
        }
        try await submit(query: statements.joined(separator: "; "))
        try await drain()
    }

    func takeColumns() throws(LeibrixError) -> [ColumnDescription] {
        defer { skip() }
        var reader = ByteReader(rows.bytes(at: 7, count: (rows.messageLength ?? 7) - 7))
        var columns: [ColumnDescription] = []
        while !reader.isAtEnd {
            let name = reader.cString()
            _ = try reader.slice(6)
            let (oid, _, modifier, _) = try (reader.unsigned32(), reader.slice(2), reader.unsigned32(), reader.slice(2))
            columns.append(ColumnDescription(name: name, oid: oid, modifier: Int32(bitPattern: modifier)))
        }
        return columns
    }

    private static func error(_ body: [UInt8]) -> LeibrixError {
        var (reader, fields) = (ByteReader(body), [Unicode.Scalar: String]())
        while let type = try? reader.byte() { fields[Unicode.Scalar(type)] = reader.cString() }
        let code = ErrorCode(rawValue: fields["R"] ?? "")
        var error = LeibrixError(
            ErrorCode.table[code] == nil ? .internal : code, fields["M"] ?? "", detail: fields["D"], hint: fields["H"],
            sqlState: fields["C"])
        if fields["S"] == "WARNING" { error.level = .warning }
        return error
    }
}
