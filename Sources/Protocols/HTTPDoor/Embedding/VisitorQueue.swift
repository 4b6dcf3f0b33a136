internal import Base
internal import Platform
internal import Reactor

/// Lets a few requests of each visitor run, and the others wait in the order of their arrival. The visitors of a page
/// share one user, so the limits of users do not keep one of them from taking every thread.
final class VisitorQueue: Sendable {
    private struct Line {
        var running = 0
        var waiting: [(socket: ObjectIdentifier, turn: CheckedContinuation<Admission, Never>)] = []
    }

    private enum Admission: Sendable { case admitted, full, gone }

    private let lines = Lock<[String: Line]>([:])

    /// False if the client left while it waited. Throws `queueFull`. After true, `leave` must follow.
    func enter(_ visitor: String, on socket: Socket) async throws(LeibrixError) -> Bool {
        let id = ObjectIdentifier(socket)
        let admission = await withCheckedContinuation { (turn: CheckedContinuation<Admission, Never>) in
            let decided = lines.withLock { (lines) -> Admission? in
                var line = lines[visitor] ?? Line()
                defer { lines[visitor] = line }
                guard line.running >= HTTPLimits.visitorRunningMax else {
                    line.running += 1
                    return .admitted
                }
                guard line.waiting.count < HTTPLimits.visitorQueuedMax else { return .full }
                line.waiting.append((id, turn))
                return nil
            }
            if let decided { return turn.resume(returning: decided) }
            socket.whenPeerCloses { self.withdraw(id, of: visitor) }
        }
        socket.whenPeerCloses(nil)
        guard admission == .full else { return admission == .admitted }
        throw LeibrixError(
            .queueFull, "too many statements of this visitor are waiting",
            detail: "A visitor may have \(HTTPLimits.visitorQueuedMax) waiting.",
            hint: "Send the request again when others have ended.")
    }

    func leave(_ visitor: String) {
        let next = lines.withLock { (lines) -> CheckedContinuation<Admission, Never>? in
            guard var line = lines[visitor] else { return nil }
            defer { lines[visitor] = line.running == 0 ? nil : line }
            guard line.waiting.isEmpty else { return line.waiting.removeFirst().turn }
            line.running -= 1
            return nil
        }
        next?.resume(returning: .admitted)
    }

    private func withdraw(_ socket: ObjectIdentifier, of visitor: String) {
        let turn = lines.withLock { (lines) -> CheckedContinuation<Admission, Never>? in
            guard let place = lines[visitor]?.waiting.firstIndex(where: { $0.socket == socket }) else { return nil }
            return lines[visitor]?.waiting.remove(at: place).turn
        }
        turn?.resume(returning: .gone)
    }
}
