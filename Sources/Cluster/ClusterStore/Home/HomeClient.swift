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

    /// Gives a worker a new copy of a home, as a primary gives its standby one: `files` are its contents by their paths,
    /// and `record` is the store's. The copy is whole and durable when this returns. Blocks.
    package func send(
        _ files: [String: CopiedFile], of home: HomeID, under record: HomeRecord, to worker: WorkerReport,
        secret: String, didSend: (_ bytes: Int) -> Void
    ) throws(LeibrixError) -> HomeRecord.Copy {
        let request: JSON = [
            "kind": "standby", "tenant": .string(home.tenant), "part": .optional(home.part?.text),
            "record": .string(record.text),
        ]
        let link = try BlockingLink(
            worker, request, secret: secret, tls: tls, on: group.loops[0], timeoutMS: CopySender.timeoutMS)
        guard let id = try link.answer().string else { throw StoredHome.moved }
        var sender = CopySender(link)
        try sender.send(files, didSend)
        return HomeRecord.Copy(worker: worker.name, id: id)
    }
}
