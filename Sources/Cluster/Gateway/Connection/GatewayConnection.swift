// One client's connection: logged in by the cluster's own users, then relayed turn by turn. A worker that is lost is replaced where nobody can
// tell the difference: between statements, and in the middle of one that changes nothing and of whose answer the client has seen nothing.
internal import Base
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import Platform
internal import PostgresDoor
internal import Reactor

final class GatewayConnection {
    let socket: Socket
    var key: CancelKey
    let directory: GatewayDirectory
    let ledger: ConnectionLedger
    /// The ledger counts this connection.
    var isCounted = false
    let configuration: GatewayConfiguration
    var tokens: (any TokenVerifier)?
    var trace = RelayTrace()
    let input = ByteBuffer()
    let output = ByteBuffer()
    var worker: WorkerConnection?
    /// Sessions at other workers, for the next statement that belongs there.
    var parked: [WorkerConnection] = []
    var replicas = ClientReplicas()
    /// A worker that has sent the session away, with what it said.
    var dismissal: (worker: String, term: HomeTerm?, error: LeibrixError)?
    /// Which of several equal workers is this client's.
    let spread: Int
    var turn = Turn()
    var journal = SessionJournal()
    /// What every worker is told of the session first.
    var startup: [UInt8] = []
    private let identifier: String = String(Random.integer(UInt64.self), radix: 16)
    var user = ""
    var tenant = ""
    /// As the client named it at login.
    var database = ""
    /// The database's own home, once it has one: the session never continues in a later database of the same name.
    var part: HomePart?
    /// Of the cluster that authenticated the client. Workers of any other refuse it.
    var secret = ""
    /// The client has left, or cannot be written to.
    var isGone = false

    init(
        _ socket: Socket, _ key: CancelKey, _ directory: GatewayDirectory, _ ledger: ConnectionLedger,
        _ configuration: GatewayConfiguration
    ) {
        self.socket = socket
        self.key = key
        self.directory = directory
        self.ledger = ledger
        self.configuration = configuration
        spread = directory.nextTurn()
    }

    /// With an `opening` the client has logged in by another protocol.
    func run(_ opening: SessionOpening? = nil) async {
        do throws(LeibrixError) {
            let isOpen = if let opening { try await admit(opening) } else { try await login() }
            if isOpen { try await relay() }
        } catch {
            if !isGone {
                output.report(error, .fatal)
                try? await socket.flush(output)
            }
        }
        lose()
        parked = []
        replicas = ClientReplicas()
        if isCounted { ledger.release(tenant) }
    }

    /// `startup` with more settings, each as a name and a value that end with NUL. Of two values the later one counts.
    func startupPacket(adding settings: String = "") -> [UInt8] {
        let connection: String = "\(SessionOpening.connectionSetting)\0\(identifier)\0"
        let body: [UInt8] = Array(startup.dropFirst(4).dropLast()) + Array((settings + connection).utf8) + [0]
        return (0..<4).map { UInt8(truncatingIfNeeded: (body.count + 4) >> (24 - $0 * 8)) } + body
    }

    func flush() async throws(LeibrixError) {
        do throws(LeibrixError) { try await socket.flush(output) } catch {
            isGone = true
            throw error
        }
    }
}
