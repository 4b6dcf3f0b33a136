public import Base
public import Coordination
public import Reactor

/// Requests to homes from a process that is no worker, such as the command line.
public final class HomeClient: Sendable {
    private let tls: TLSClientContext?
    private let group: EventLoopGroup

    public init(tls: TLSClientContext?) throws(LeibrixError) {
        self.tls = tls
        group = try EventLoopGroup(loops: 1)
    }

    /// What the home's primary answers. Throws `notReady` while it is away. Blocks.
    public func ask(_ home: HomeID, _ request: JSON, in view: ClusterView, timeoutMS: Int) throws(LeibrixError) -> JSON
    {
        guard let worker = view.record(of: home)?.primary.flatMap({ view.map.workers[$0.worker] }),
            let secret = view.secret
        else { throw view.unavailability(of: home) }
        return try BlockingLink(worker, request, secret: secret, tls: tls, on: group.loops[0], timeoutMS: timeoutMS)
            .answer()
    }
}
