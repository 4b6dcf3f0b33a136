internal import Base
internal import CLibPQ
internal import Mirrors
internal import Platform

/// Where a PostgreSQL server is, as libpq's keywords and values.
struct PostgresAddress {
    static let options = ["host", "port", "user", "password", "database", "sslmode", "uri"]

    let connectionText: String

    /// `uri` stands alone, as in a catalog.
    init(_ options: [String: String]) {
        let words = options.map {
            "\($0.key == "database" ? "dbname" : $0.key)=\($0.value.enclosedWithBackslashes(in: "'"))"
        }
        connectionText = options["uri"] ?? words.joined(separator: " ")
    }
}

/// A libpq connection. Calls block, and ask `check` several times a second whether to go on waiting.
@safe
final class LibPQConnection {
    private static let waitMS: Int32 = 100
    static let settings = """
        SET client_encoding = 'UTF8'; SET DateStyle = 'ISO'; SET IntervalStyle = 'postgres'; SET TimeZone = 'UTC';
        SET extra_float_digits = 3; SET bytea_output = 'hex'; SET standard_conforming_strings = on
        """

    private let handle: OpaquePointer?
    private let check: CancellationCheck
    private let timeoutMS: Int?
    private var sentNanos: UInt64 = 0

    /// `timeoutMS` limits each statement. Without `appliesSettings` the caller applies `settings`.
    init(
        _ address: PostgresAddress, isReplication: Bool = false, timeoutMS: Int? = nil, appliesSettings: Bool = true,
        check: @escaping CancellationCheck = {}
    ) throws(LeibrixError) {
        self.check = check
        self.timeoutMS = timeoutMS
        // The connection text is expanded in the place of dbname, and overrides what precedes it.
        let parameters = [
            ("connect_timeout", "5"), ("keepalives_idle", "10"), ("keepalives_interval", "5"),
            ("tcp_user_timeout", "30000"),
            // Without any, libpq would send the server's PGPASSWORD or .pgpass entry to a host that a tenant names.
            ("password", "none"), ("passfile", "/nonexistent"),
            ("application_name", "leibrix"), ("dbname", address.connectionText),
            ("replication", isReplication ? "database" : appliesSettings ? "false" : ""),
            ("client_encoding", appliesSettings ? "" : "UTF8"),
        ]
        unsafe handle = Self.withCStrings(parameters.map(\.0)) { names in
            unsafe Self.withCStrings(parameters.map(\.1)) { unsafe PQconnectdbParams(names, $0, 1) }
        }
        guard unsafe PQstatus(handle) == CONNECTION_OK, unsafe PQsetnonblocking(handle, 1) == 0 else { throw lost }
        unsafe PQsetNoticeProcessor(handle, { _, _ in }, nil)
        if appliesSettings { try rows(Self.settings) }
    }

    deinit { unsafe PQfinish(handle) }

    private static func withCStrings<T>(_ texts: [String], _ body: ([UnsafePointer<CChar>?]) -> T) -> T {
        unsafe texts.flatMap(\.utf8CString).withUnsafeBufferPointer { buffer in
            var offset = 0
            let pointers = unsafe texts.map { text in
                defer { offset += text.utf8.count + 1 }
                return unsafe buffer.baseAddress?.advanced(by: offset)
            }
            return unsafe body(pointers + [nil])
        }
    }

    /// 150004 for 15.4.
    var serverVersion: Int { Int(unsafe PQserverVersion(handle)) }

    private var lost: LeibrixError { Self.failure(unsafe String(cString: PQerrorMessage(handle)), sqlState: nil) }

    private static func failure(_ text: String, sqlState: String?) -> LeibrixError {
        let message = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return LeibrixError(
            .sourceUnavailable, "PostgreSQL: \(message)",
            hint: "Check the server's address and settings, and the user's privileges.", sqlState: sqlState)
    }

    private func exchange(waitMS: Int32 = waitMS) throws(LeibrixError) {
        try check()
        if let timeoutMS, Clock.system.monotonicNanos() - sentNanos > UInt64(timeoutMS) * 1_000_000 {
            throw Self.failure("the server did not answer within \(timeoutMS / 1_000) seconds", sqlState: nil)
        }
        guard unsafe lbx_pq_exchange(handle, waitMS) == 1 else { throw lost }
    }

    @discardableResult
    func rows(_ sql: String) throws(LeibrixError) -> [[String?]] {
        var rows: [[String?]] = []
        try query(sql) { rows.append($0) }
        return rows
    }

    /// Streams the result. Returns early where the statement starts a COPY. After an error the connection is unusable.
    func query(_ sql: String, _ row: ([String?]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        sentNanos = Clock.system.monotonicNanos()
        guard unsafe PQsendQuery(handle, sql) == 1 else { throw lost }
        unsafe PQsetSingleRowMode(handle)
        try results(row)
    }

    private func results(_ row: ([String?]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        while true {
            while unsafe PQisBusy(handle) == 1 { try exchange() }
            guard let result = unsafe PQgetResult(handle) else { return }
            defer { unsafe PQclear(result) }
            switch unsafe PQresultStatus(result) {
            case PGRES_COPY_IN, PGRES_COPY_OUT, PGRES_COPY_BOTH: return
            case PGRES_COMMAND_OK, PGRES_TUPLES_OK: continue
            case PGRES_SINGLE_TUPLE:
                try row(
                    unsafe (0..<PQnfields(result)).map {
                        unsafe PQgetisnull(result, 0, $0) == 1 ? nil : String(cString: PQgetvalue(result, 0, $0))
                    })
            default:
                let fields = "MC".utf8.map {
                    unsafe PQresultErrorField(result, Int32($0)).map { unsafe String(cString: $0) }
                }
                throw fields[0].map { Self.failure($0, sqlState: fields[1]) } ?? lost
            }
        }
    }

    /// After an error that the server reported, makes the connection usable again.
    func discardResults() throws(LeibrixError) { try results { _ in } }

    func putCopyData(_ bytes: [UInt8]) throws(LeibrixError) {
        let sent = unsafe bytes.withUnsafeBytes { unsafe PQputCopyData(handle, $0.baseAddress, Int32($0.count)) }
        guard sent == 1 else { throw lost }
        while unsafe PQflush(handle) == 1 { try exchange() }
    }

    func endCopy() throws(LeibrixError) {
        guard unsafe PQputCopyEnd(handle, nil) == 1 else { throw lost }
        try results { _ in }
    }

    /// Runs a COPY … TO STDOUT. Each message is valid during the call. After an error the connection is unusable.
    func copyOut(_ sql: String, _ message: (UnsafeRawBufferPointer) throws(LeibrixError) -> Void) throws(LeibrixError) {
        try query(sql) { _ in }
        while true {
            var buffer: UnsafeMutablePointer<CChar>?
            let count = unsafe PQgetCopyData(handle, &buffer, 1)
            if count == -1 { return try results { _ in } }
            guard count >= 0 else { throw lost }
            defer { unsafe PQfreemem(buffer) }
            if count == 0 {
                try exchange()
            } else {
                try unsafe message(UnsafeRawBufferPointer(start: buffer, count: Int(count)))
            }
        }
    }

    /// The next message of a replication stream; nil where none is there.
    func copyData(waits: Bool) throws(LeibrixError) -> [UInt8]? {
        var buffer: UnsafeMutablePointer<CChar>?
        var count = unsafe PQgetCopyData(handle, &buffer, 1)
        if count == 0 {
            try exchange(waitMS: waits ? Self.waitMS : 0)
            count = unsafe PQgetCopyData(handle, &buffer, 1)
        }
        if count == 0 { return nil }
        guard count > 0 else {
            try results { _ in }
            throw Self.failure("the server ended the replication stream", sqlState: nil)
        }
        defer { unsafe PQfreemem(buffer) }
        return unsafe Array(UnsafeRawBufferPointer(start: buffer, count: Int(count)))
    }
}
