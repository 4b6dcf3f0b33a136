internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Platform
internal import ProcessLink
internal import Reactor

/// Carries requests about spread datasets to workers, over links that are kept for the next ones. All of it runs on one
/// loop.
final class SpreadLinks: @unchecked Sendable {
    /// The requests of one statement, so that they can be ended together.
    final class Call: @unchecked Sendable {
        fileprivate var sockets: [Socket] = []
        fileprivate var slots: [RunSlot] = []
        private(set) var isEnded = false

        func end() {
            isEnded = true
            for socket in sockets { socket.abort() }
            for slot in slots { slot.interrupt() }
        }
    }

    enum Outcome: Sendable {
        case answered
        case lacking(Set<Int64>)
    }

    /// A link ends in the process of its tenant.
    private struct Destination: Hashable {
        let worker: String
        let address: String?
        let tenant: String
    }

    private let configuration: ShardConfiguration
    private let member: any ClusterMember
    private let local: SpreadService
    private let loop: EventLoop
    private var idle: [Destination: [(link: Link, sinceNanos: UInt64)]] = [:]

    init(_ configuration: ShardConfiguration, _ member: any ClusterMember, local: SpreadService, on loop: EventLoop) {
        (self.configuration, self.member, self.local, self.loop) = (configuration, member, local, loop)
    }

    private var patienceNanos: UInt64 { UInt64(configuration.patienceMS) * 1_000_000 }

    /// `receive` gets the pieces, which count only if no error follows.
    func ask(_ worker: WorkerReport, _ request: SpreadRequest, _ call: Call, receive: (ArraySlice<UInt8>) -> Void)
        async throws(LeibrixError) -> Outcome
    {
        guard worker.name != member.name else { return try await askHere(request, call, receive: receive) }
        let tenant = request.version.dataset.tenant
        let destination = Destination(worker: worker.name, address: worker.link, tenant: tenant)
        if let kept = idle[destination]?.popLast()?.link {
            let begun = loop.nowNanos
            var hasReceived = false
            do throws(LeibrixError) {
                return try await exchange(request, over: kept, to: destination, call) { piece in
                    hasReceived = true
                    receive(piece)
                }
            } catch {
                // The other end may have restarted since. One that is silent is not waited for twice.
                guard error.code == .io, !hasReceived, !call.isEnded else { throw error }
                for (link, _) in idle.removeValue(forKey: destination) ?? [] { link.socket.close() }
                guard loop.nowNanos - begun < patienceNanos / 2 else { throw error }
            }
        }
        let opening: JSON = ["kind": "spread", "tenant": .string(tenant)]
        let link = try await Link.open(worker, opening, secret: member.secret, tls: configuration.tls, on: loop)
        return try await exchange(request, over: link, to: destination, call, receive: receive)
    }

    func closeIdleLinks() {
        let now = loop.nowNanos
        for (destination, links) in idle {
            let old = links.prefix { $0.sinceNanos + ShardLimits.idleLinkNanos <= now }
            for (link, _) in old { link.socket.close() }
            idle[destination] = old.count == links.count ? nil : Array(links.dropFirst(old.count))
        }
    }

    private func askHere(_ request: SpreadRequest, _ call: Call, receive: (ArraySlice<UInt8>) -> Void)
        async throws(LeibrixError) -> Outcome
    {
        let slot = RunSlot()
        call.slots.append(slot)
        var outcome = Outcome.answered
        try await local.answer(request, slot) { (bytes, kind) async throws(LeibrixError) in
            guard !call.isEnded else { throw Self.ended }
            if kind == .lacking { outcome = Self.lacking(bytes[...]) } else { receive(bytes[...]) }
        }
        return outcome
    }

    private func exchange(
        _ request: SpreadRequest, over link: Link, to destination: Destination, _ call: Call,
        receive: (ArraySlice<UInt8>) -> Void
    ) async throws(LeibrixError) -> Outcome {
        var isReusable = false
        call.sockets.append(link.socket)
        defer {
            call.sockets.removeAll { $0 === link.socket }
            if isReusable, !call.isEnded, idle[destination]?.count ?? 0 < ShardLimits.idleLinksMax {
                idle[destination, default: []].append((link, loop.nowNanos))
            } else {
                link.socket.close()
            }
        }
        guard !call.isEnded else { throw Self.ended }
        // Beside the reading, whose patience also ends a send to a worker that froze.
        Task(executorPreference: loop) { [stages = configuration.stageVersion] in
            try? await link.send(request.frame(stages))
        }
        while true {
            let frame = try await link.receive(patienceNanos: patienceNanos, bytesMax: ShardLimits.frameBytesMax)
            guard let kind = frame.last.flatMap(SpreadFrame.init) else {
                // As a refusal of the link itself does: a worker that is shutting down, or cannot start the process.
                throw LeibrixError(.protocolViolation, "its answer cannot be read", hint: "See that worker's log.")
            }
            isReusable = kind != .piece
            switch kind {
            case .piece: receive(frame.dropLast())
            case .lastPiece:
                receive(frame.dropLast())
                return .answered
            case .lacking: return Self.lacking(frame.dropLast())
            case .failure: throw LeibrixError(message: try JSON.parse(utf8: Array(frame.dropLast())))
            }
        }
    }

    private static var ended: LeibrixError { LeibrixError(.cancelled, "the statement has ended") }

    private static func lacking(_ bytes: ArraySlice<UInt8>) -> Outcome {
        .lacking(PeriodList.periods(String(decoding: bytes, as: UTF8.self)))
    }
}
