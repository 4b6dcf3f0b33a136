// The only way in which a comparison talks to a server. Each query has a READ ONLY transaction of its own with a
// timeout, which is rolled back. Whatever comes from the input is sent by the extended protocol, which takes one
// statement, so no text can end that transaction and go on.
internal import Base
internal import Platform
package import PostgresClient

package final class ReadOnlyServer {
    private static let graceSeconds: Int = 30

    /// Its address, without a password.
    let name: String
    private let timeoutMS: Int
    private let begin: String
    private let open: () throws -> PostgresConnection
    private var connection: PostgresConnection?

    package init(name: String, isLeibrix: Bool, timeoutMS: Int, open: @escaping () throws -> PostgresConnection) throws
    {
        (self.name, self.timeoutMS, self.open) = (name, timeoutMS, open)
        // PostgreSQL must find the same strings in a text as the checks here did.
        let own: String = isLeibrix ? "use_result_cache = off" : "standard_conforming_strings = on"
        begin = "BEGIN READ ONLY; SET LOCAL statement_timeout = \(timeoutMS); SET LOCAL \(own)"
        guard try connected().parameters["server_version"]?.contains("Leibrix") == isLeibrix else {
            throw LeibrixError(
                .configuration, "the server at \(name) is \(isLeibrix ? "not " : "")Leibrix",
                hint: "--against names PostgreSQL, and --server names Leibrix.")
        }
    }

    deinit { connection?.close() }

    private func connected() throws -> PostgresConnection {
        if let connection { return connection }
        let made: PostgresConnection = try open()
        made.setReceiveTimeout(seconds: timeoutMS / 1_000 + Self.graceSeconds)
        connection = made
        return made
    }

    /// Fails with the query's error, and throws if the server cannot be used at all.
    func run(_ sample: Sample) throws -> Result<TextAnswer, ClientError> {
        let session: PostgresConnection = try beginTransaction()
        defer {
            _ = session.takeNotices()
            // PostgreSQL keeps a custom setting defined, as an empty text, which the next sample would see.
            if (try? session.query("ROLLBACK")) == nil || sample.settings.keys.contains(where: { $0.contains(".") }) {
                connection.take()?.close()
            }
        }
        do throws(ClientError) {
            for statement in sample.setup { _ = try session.extended(statement) }
            var answer = TextAnswer()
            let start: UInt64 = Clock.system.monotonicNanos()
            // A row limit in the protocol would keep PostgreSQL from using parallel workers.
            let fields: [ResultField] = try session.stream(sample.sql, sample.parameters) { answer.append($0) }
            answer.milliseconds = Double(Clock.system.monotonicNanos() - start) / 1e6
            (answer.names, answer.types) = (fields.map(\.name), fields.map(\.typeOID))
            return .success(answer)
        } catch {
            if error.server == nil { session.abort() }
            return .failure(error)
        }
    }

    /// Has the server parse and describe a statement, which is never bound or run. Returns why it could not.
    func refusal(toPrepare sample: Sample) throws -> ClientError? {
        let session: PostgresConnection = try beginTransaction()
        defer {
            _ = session.takeNotices()
            if (try? session.query("ROLLBACK")) == nil { connection.take()?.close() }
        }
        do throws(ClientError) {
            for statement in sample.setup { _ = try session.extended(statement) }
            _ = try session.prepare("", sample.sql)
            return nil
        } catch {
            if error.server == nil { session.abort() }
            return error
        }
    }

    /// A server may have closed the connection while the other one was busy.
    private func beginTransaction() throws -> PostgresConnection {
        if let connection, (try? connection.query(begin)) != nil { return connection }
        connection = nil
        let session: PostgresConnection = try connected()
        _ = try session.query(begin)
        return session
    }
}
