package import Base
internal import Coordination
internal import Platform

/// Many calls to a tenant's home over one link. It follows the home as the worker hears of moves, and needs no store.
/// The home answers the opening request with nothing, and then each frame by itself.
package final class HomeConnection: Sendable {
    private struct Open {
        let link: BlockingLink
        let term: Int64
        var usedNanos: UInt64
    }

    /// The home closes a link that was not used for twice as long.
    private static let idleNanos: UInt64 = 60_000_000_000

    private let homes: HomeKeeper
    private let tenant: String
    private let request: JSON
    private let timeoutMS: Int
    private let open = Lock<Open?>(nil)

    package init(_ homes: HomeKeeper, tenant: String, request: JSON, timeoutMS: Int) {
        (self.homes, self.tenant, self.request, self.timeoutMS) = (homes, tenant, request, timeoutMS)
    }

    /// One call at a time. After an error the home may or may not have acted on the frame. Blocks.
    package func call(_ frame: [UInt8]) throws(LeibrixError) -> JSON {
        var current = try usable(open.withLock { $0.take() })
        let answer = try current.link.answer(to: frame)
        current.usedNanos = Clock.system.monotonicNanos()
        open.withLock { $0 = current }
        return answer
    }

    private func usable(_ last: Open?) throws(LeibrixError) -> Open {
        let (view, now) = (homes.view, Clock.system.monotonicNanos())
        let record = view.map.homes[tenant]
        if let last, last.term == record?.term, now - last.usedNanos < Self.idleNanos { return last }
        guard let record, let worker = record.primary.flatMap({ view.map.workers[$0.worker] }) else {
            throw view.unavailability(of: HomeID(tenant))
        }
        let link = try homes.context.link(to: worker, request, timeoutMS: timeoutMS)
        try link.answer()
        return Open(link: link, term: record.term, usedNanos: now)
    }

    /// The home's side, until the link ends or `answer` throws.
    package static func serve(
        _ link: Link, bytesMax: Int, answer: ([UInt8]) async throws(LeibrixError) -> JSON
    ) async throws(LeibrixError) {
        try await link.reply()
        while true {
            let frame = try await link.receive(patienceNanos: idleNanos * 2, bytesMax: bytesMax)
            try await link.reply(try await answer(frame))
        }
    }
}
