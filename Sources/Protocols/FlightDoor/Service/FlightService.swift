// Arrow Flight and Flight SQL. The process that has the caller's tenant writes Arrow, and this one only frames it: so it
// is the same at a server, a worker and a gateway. A ticket gives no right that its holder lacks.
package import Base
internal import Doorway
internal import Platform
package import RPCDoor
package import Reactor
package import SessionLink

package final class FlightService: AsyncRPCService {
    package let name = "arrow.flight.protocol.FlightService"
    let version: String
    let sessions: SessionTable
    let resultFiles: ResultFiles
    private let readings = Lock<[(user: String, ticket: ArraySlice<UInt8>, stream: RPCStream)]>([])

    package init(_ provider: any SessionProvider, version: String, temporaryFolder: String) {
        resultFiles = ResultFiles(folder: temporaryFolder)
        sessions = SessionTable(provider)
        self.version = version
    }

    package func serve(_ method: String, _ stream: RPCStream) async throws(LeibrixError) {
        if method == "Handshake" {
            let token = try await sessions.issueToken(stream)
            stream.sendHeader("authorization", "Bearer " + token)
            // Clients that send a message expect one, and some fail if the call ends before they have ended it.
            while try await stream.receive(bytesMax: FlightLimits.requestBytesMax) != nil {
                try await stream.send(ProtoMessage.encode([2: .text(token)]))
            }
            return
        }
        let session = try await sessions.session(of: stream)
        let failure = await Task(executorPreference: session.loop) { () -> LeibrixError? in
            do throws(LeibrixError) {
                try await FlightCall(service: self, session: session, stream: stream).serve(method)
            } catch { return error }
            return nil
        }.value
        if let failure { throw failure }
    }

    package func disconnected(_ socket: Socket) { sessions.disconnected(socket) }

    func beginReading(_ ticket: ArraySlice<UInt8>, by user: String, _ stream: RPCStream) {
        readings.withLock { $0.append((user, ticket, stream)) }
    }

    func endReading(_ stream: RPCStream) { readings.withLock { $0.removeAll { $0.stream === stream } } }

    /// Cancels the user's DoGet calls of a ticket. False if there is none.
    func cancelReadings(of ticket: ArraySlice<UInt8>, by user: String) -> Bool {
        let found = readings.withLock { $0.filter { $0.user == user && $0.ticket == ticket } }
        for reading in found { reading.stream.end() }
        return !found.isEmpty
    }
}
