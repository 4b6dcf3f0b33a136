// Changes as they come, over one answer without an end. etcd is asked for signs of life, so that a member that froze or was cut off is
// noticed and another one is asked, from the revision after the last one seen.
internal import Base
internal import HTTPClient
internal import Platform

public enum EtcdChange: Sendable, Hashable {
    case put(EtcdEntry)
    case delete(key: String, revision: Int64)

    public var key: String {
        switch self {
        case .put(let entry): entry.key
        case .delete(let key, _): key
        }
    }
}

/// One watch, read by one thread.
public final class EtcdWatch: Sendable {
    private let socket: HTTPSocket
    /// Text of an answer that is not whole yet.
    private let rest = Lock<[UInt8]>([])

    init(_ socket: HTTPSocket) { self.socket = socket }

    /// Ends it from any thread: `next` throws.
    public func stop() { socket.interrupt() }

    /// Waits for changes of one or more revisions, all of each; empty with the revision for a sign of life.
    public func next() throws(EtcdError) -> (changes: [EtcdChange], revision: Int64) {
        while true {
            if let line = nextLine() { return try Self.read(line) }
            do throws(HTTPFailure) {
                guard let chunk = try socket.chunk() else { throw .lost("the watch ended") }
                rest.withLock { $0 += chunk }
            } catch { throw EtcdError(.unavailable, error.reason, isSilentWatch: socket.readFailure == .timedOut) }
        }
    }

    private func nextLine() -> String? {
        rest.withLock { rest in
            guard let end = rest.firstIndex(of: 10) else { return nil }
            let line = String(decoding: rest[..<end], as: UTF8.self)
            rest.removeFirst(end + 1)
            return line
        }
    }

    private static func read(_ line: String) throws(EtcdError) -> (changes: [EtcdChange], revision: Int64) {
        guard let json = try? JSON.parse(line), let result = json["result"] else {
            throw EtcdError(status: 200, (try? JSON.parse(line)) ?? .null) ?? EtcdError(.unavailable, "the watch sent what is no change")
        }
        if result["compact_revision"].number > 0 { throw EtcdError(.compacted, "required revision has been compacted") }
        if result["canceled"]?.bool == true { throw EtcdError(.unavailable, result["cancel_reason"]?.string ?? "the watch was cancelled") }
        let changes = (result["events"]?.array ?? []).compactMap { event -> EtcdChange? in
            guard let entry = event["kv"].flatMap({ EtcdEntry($0) }) else { return nil }
            return event["type"]?.string == "DELETE" ? .delete(key: entry.key, revision: entry.modRevision) : .put(entry)
        }
        // The header tells how far the store is, which may be further than what has been sent.
        let last = changes.last.map { change in
            switch change {
            case .put(let entry): entry.modRevision
            case .delete(_, let revision): revision
            }
        }
        return (changes, last ?? result["header"]?["revision"].number ?? 0)
    }
}

extension EtcdClient {
    /// Changes from `revision` on, that one included.
    public func watch(_ prefix: String, from revision: Int64, silenceMS: Int = 30_000) throws(EtcdError) -> EtcdWatch {
        var members = EtcdRange.prefix(prefix).members
        members.append(.init("start_revision", .string(String(revision))))
        members.append(.init("progress_notify", true))
        return EtcdWatch(try open("/v3/watch", ["create_request": .object(members)], silenceMS: silenceMS))
    }
}
