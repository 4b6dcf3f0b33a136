// etcd v3 by its own JSON gateway: the same calls as by gRPC, one POST each. Members are asked in turn; the one that answered is asked
// first the next time.
internal import Base
internal import HTTPClient
internal import Platform
public import Reactor

/// Calls block; any number of threads may call.
public final class EtcdClient: Sendable {
    private struct State {
        /// Connections that wait for a call, by member.
        var idle: [Int: [HTTPSocket]] = [:]
        var preferred = 0
    }

    public let members: [EtcdAddress]
    let tls: TLSClientContext?
    private let timeoutMS: Int
    private let state = Lock(State())
    private static let idleMax = 8

    /// `timeoutMS`: how long one member may take to answer one call. `tls` is for members with https.
    public init(_ members: [EtcdAddress], timeoutMS: Int = 5_000, tls: TLSClientContext? = nil) {
        precondition(!members.isEmpty)
        self.members = members
        self.tls = tls
        self.timeoutMS = timeoutMS
    }

    /// A client of the same members, for calls that take long.
    public func with(timeoutMS: Int) -> EtcdClient { EtcdClient(members, timeoutMS: timeoutMS, tls: tls) }

    /// One call. Throws `unavailable` when no member answered, `outcomeUnknown` when one may have done what was asked, and `refused` for
    /// what etcd itself says is wrong.
    func call(_ path: String, _ body: JSON, isRepeatable: Bool = true) throws(EtcdError) -> JSON {
        let first = state.withLock { $0.preferred }
        var reasons: [String] = []
        for offset in 0..<members.count {
            let member = (first + offset) % members.count
            let answer: (status: Int, json: JSON)
            do throws(HTTPFailure) { answer = try ask(member, path, body) } catch {
                if case .lost(let reason) = error, !isRepeatable { throw EtcdError(.outcomeUnknown, reason) }
                reasons.append(error.reason)
                continue
            }
            guard let refusal = EtcdError(status: answer.status, answer.json) else {
                state.withLock { $0.preferred = member }
                return answer.json
            }
            guard refusal.kind == .unavailable else { throw refusal }
            // One without a leader did nothing; one that gave up waiting may have.
            if refusal.isUnknown && !isRepeatable { throw EtcdError(.outcomeUnknown, refusal.reason) }
            reasons.append("\(members[member]): \(refusal.reason)")
        }
        throw EtcdError(.unavailable, reasons.joined(separator: "; "))
    }

    private func ask(_ member: Int, _ path: String, _ body: JSON) throws(HTTPFailure) -> (Int, JSON) {
        // A connection that waited may have been closed meanwhile; one that is new was not.
        while let socket = state.withLock({ $0.idle[member]?.popLast() }) {
            do throws(HTTPFailure) { return try exchange(socket, member, path, body) } catch {
                if case .lost = error, socket.readFailure != .closed { throw error }
            }
        }
        return try exchange(socket(to: members[member], readTimeoutMS: timeoutMS), member, path, body)
    }

    private func socket(to address: EtcdAddress, readTimeoutMS: Int) throws(HTTPFailure) -> HTTPSocket {
        guard tls != nil || !address.isEncrypted else { throw .unreachable("\(address) wants TLS: cluster.ca is not set") }
        return try HTTPSocket(host: address.host, port: address.port, tls: address.isEncrypted ? tls : nil, timeoutMS: timeoutMS, readTimeoutMS: readTimeoutMS)
    }

    private func exchange(_ socket: HTTPSocket, _ member: Int, _ path: String, _ body: JSON) throws(HTTPFailure) -> (Int, JSON) {
        try socket.send("POST", path, fields: ["Content-Type: application/json"], body: body.text())
        let head = try socket.head()
        let bytes = try socket.body(head)
        if !head.closes {
            state.withLock { state in
                if state.idle[member, default: []].count < Self.idleMax { state.idle[member, default: []].append(socket) }
            }
        }
        guard let answer = try? JSON.parse(String(decoding: bytes, as: UTF8.self)) else {
            return (head.status, .string(String(decoding: bytes.prefix(200), as: UTF8.self)))
        }
        return (head.status, answer)
    }

    /// A connection of its own for an answer without an end.
    func open(_ path: String, _ body: JSON, silenceMS: Int) throws(EtcdError) -> HTTPSocket {
        let first = state.withLock { $0.preferred }
        var reasons: [String] = []
        for offset in 0..<members.count {
            let member = (first + offset) % members.count
            do throws(HTTPFailure) {
                let socket = try socket(to: members[member], readTimeoutMS: silenceMS)
                try socket.send("POST", path, fields: ["Content-Type: application/json"], body: body.text())
                let head = try socket.head()
                if head.status == 200, head.length == nil { return socket }
                reasons.append("\(members[member]): status \(head.status)")
            } catch { reasons.append(error.reason) }
            state.withLock { if $0.preferred == member { $0.preferred = (member + 1) % members.count } }
        }
        throw EtcdError(.unavailable, reasons.joined(separator: "; "))
    }
}
