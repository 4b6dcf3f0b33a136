// The shell's connection: statements, ^C, and a second connection that watches a long statement.
internal import Base
internal import Platform
internal import PostgresClient

/// The running statement's key, for ^C on another thread.
final class RunningStatement: Sendable {
    private let key = Lock<(uri: ConnectionURI, processID: Int, secret: Int)?>(nil)

    func set(_ key: (uri: ConnectionURI, processID: Int, secret: Int)?) { self.key.withLock { $0 = key } }

    /// Asks the server to end what runs. False when nothing runs.
    func cancel() -> Bool {
        guard let key = key.withLock({ $0 }) else { return false }
        try? PostgresConnection.cancel(host: key.uri.host, port: key.uri.port, processID: key.processID, secret: key.secret)
        return true
    }
}

final class ShellConnection {
    /// With the password that was typed.
    private(set) var uri: ConnectionURI
    private var connection: PostgresConnection
    let running = RunningStatement()
    private var watcher: ProgressWatcher?

    init(_ uri: ConnectionURI, watching: Bool) throws(ClientError) {
        var uri = uri
        connection = try Self.open(&uri)
        self.uri = uri
        watcher = watching ? ProgressWatcher(uri) : nil
    }

    static func open(_ uri: inout ConnectionURI, application: String = "leibrix sql") throws(ClientError)
        -> PostgresConnection
    {
        var typed: String?
        let connection = try PostgresConnection(
            host: uri.host, port: uri.port, user: uri.user, database: uri.database, password: uri.password,
            settings: ["application_name": application, "client_encoding": "UTF8"], tls: uri.tls,
            askPassword: { [user = uri.user] in
                typed = PasswordPrompt.read(for: user)
                return typed
            })
        if let typed { uri.password = typed }
        return connection
    }

    func reopen() throws(ClientError) { connection = try Self.open(&uri) }

    /// Another connection in this one's place; where it cannot be made this one stays.
    func connect(to other: ConnectionURI) throws(ClientError) {
        var other = other
        let made = try Self.open(&other)
        connection.close()
        (connection, uri) = (made, other)
        if watcher != nil { watcher = ProgressWatcher(other) }
    }

    var serverVersion: String { connection.parameters["server_version"] ?? "?" }
    var isInTransaction: Bool { connection.transactionStatus != "I" }
    var isFailed: Bool { connection.transactionStatus == "E" }

    func run(_ sql: String, copying: CopyStreams = CopyStreams()) throws(ClientError) -> [StatementResult] {
        running.set((uri, connection.processID, connection.secret))
        watcher?.start(connection.processID)
        defer {
            watcher?.stop()
            running.set(nil)
        }
        return try connection.query(sql, copying: copying)
    }

    /// No bar under a statement that waits for the person at the terminal.
    func stopWatching() { watcher?.stop() }

    func takeNotices() -> [ServerError] { connection.takeNotices() }

    func close() { connection.close() }
}
