// What a call does is SQL, run as the caller over a connection to this process's own PostgreSQL door: rights, checks and errors are those of every other
// client, wherever the caller's tenant is.
package import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import PostgresClient
package import RPCDoor
internal import Reactor
package import ServerConfiguration

/// Where statements are taken.
package struct StatementDoor: Sendable {
    /// A statement is ended over a connection of its own, which the loop that hears of its client's end must not wait for.
    private static let endings = BlockingPool(name: "rpc-cancel", threads: 2)

    private let host: String
    private let port: Int
    private let tls: TLSMode

    package init(_ address: ListenAddress, isEncrypted: Bool) {
        host = ["0.0.0.0": "127.0.0.1", "::": "::1"][address.host] ?? address.host
        port = address.port
        // One's own door needs no proof of who it is.
        tls = isEncrypted ? .require : .disable
    }

    /// Throws `authenticationFailed` for a caller who does not prove who it is.
    package func open(_ call: RPCCall) throws(LeibrixError) -> CallerStatements {
        let caller = try Caller(call)
        let hasProved = Lock(false)
        let connection: PostgresConnection
        do throws(ClientError) {
            connection = try PostgresConnection(
                host: host, port: port, user: caller.user, database: "leibrix", settings: ["application_name": "grpc"], tls: tls,
                askPassword: {
                    hasProved.withLock { $0 = true }
                    return caller.password
                })
        } catch { throw error.asLeibrixError }
        // Trust is for this machine: the connection above is, its caller may not be.
        guard hasProved.withLock({ $0 }) || call.peer.isLoopback else {
            connection.close()
            throw Caller.refused(caller.user)
        }
        let (host, port, id, secret) = (host, port, connection.processID, connection.secret)
        call.whenOver { Self.endings.start { try? PostgresConnection.cancel(host: host, port: port, processID: id, secret: secret) } }
        return CallerStatements(connection, call, caller.user)
    }
}

/// `authorization: Basic …` (RFC 7617); nobody is `admin`.
package struct Caller {
    package var user = "admin"
    package var password: String?

    package init(_ call: RPCCall) throws(LeibrixError) {
        guard let authorization = call.metadata.first(where: { $0.name == "authorization" })?.value else { return }
        let parts = authorization.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, parts[0].lowercased() == "basic", let bytes = Base64.decode(parts[1]), let text = String(validating: bytes, as: UTF8.self),
            let colon = text.firstIndex(of: ":")
        else { throw LeibrixError(.authenticationFailed, "the authorization is not Basic user:password") }
        user = String(text[..<colon])
        password = String(text[text.index(after: colon)...])
    }

    package static func refused(_ user: String) -> LeibrixError {
        LeibrixError(.authenticationFailed, "password authentication failed for user \"\(user)\"", hint: "Send the metadata authorization: Basic …", sqlState: "28P01")
    }
}

/// One call's connection; of the thread that answers it.
package final class CallerStatements {
    private let connection: PostgresConnection
    private let call: RPCCall
    package let user: String

    init(_ connection: PostgresConnection, _ call: RPCCall, _ user: String) {
        self.connection = connection
        self.call = call
        self.user = user
    }

    package func close() {
        call.whenOver(nil)
        connection.close()
    }

    /// The last result's rows, as texts.
    @discardableResult
    package func run(_ sql: String) throws(LeibrixError) -> [[String?]] { try results(of: sql).last ?? [] }

    /// The rows of each statement.
    func results(of sql: String) throws(LeibrixError) -> [[[String?]]] {
        do throws(ClientError) { return try connection.query(sql).map(\.textRows) } catch { throw error.asLeibrixError }
    }

    /// Catalogs and datasets are made in the caller's own tenant: another one is refused.
    func expect(tenant: String) throws(LeibrixError) {
        guard !tenant.isEmpty else { return }
        let own = try run("SELECT tenant FROM leibrix.users WHERE name = \(sqlString(user))").first?.first ?? nil
        guard own == tenant else {
            throw LeibrixError(.permissionDenied, "user \"\(user)\" is not of tenant \"\(tenant)\"", hint: "Call as an administrator of that tenant.")
        }
    }

    /// ` WITH (…)` of names and values; nothing for none. Names are the server's to check.
    package static func options(_ options: [(name: String, value: String)], _ word: String = "WITH") -> String {
        options.isEmpty ? "" : " \(word) (\(options.map { "\(sqlIdentifier($0.name)) = \($0.value)" }.joined(separator: ", ")))"
    }
}

extension ClientError {
    /// As the server has told it.
    var asLeibrixError: LeibrixError {
        switch self {
        case .server(let error):
            let code = error.routine.map { ErrorCode(rawValue: $0) }
            return LeibrixError(
                code.flatMap { ErrorCode.table[$0] == nil ? nil : $0 } ?? .internal, error.message, detail: error.detail, hint: error.hint, sqlState: error.sqlState)
        case .connection(let reason): return LeibrixError(.notReady, "no statements are taken at the moment: \(reason)", hint: "Call again.")
        case .passwordWanted: return LeibrixError(.authenticationFailed, "a password is wanted", hint: "Send the metadata authorization: Basic …", sqlState: "28P01")
        case .unexpected(let what): return LeibrixError(.internal, "the server's own door: \(what)")
        }
    }
}
