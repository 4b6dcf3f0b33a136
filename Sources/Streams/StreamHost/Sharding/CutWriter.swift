// A task's end of a cut: a sink whose target is the home. The task's log makes the same rows at the same epochs
// wherever the task runs, and the home stores the epoch with the rows, so they arrive exactly once.
internal import Base
internal import Connectors
internal import Platform
internal import StreamEngine
internal import TaskProtocol

final class CutWriter: SinkWriter, @unchecked Sendable {
    /// While the home has no room a delivery is tried again, and after some time shown as failing.
    private static let pauseMS = 100
    private static let attemptsMax = 20

    /// A home that was away is tried again soon, since no merged window closes meanwhile.
    static let pacing = SinkPacing(retryMSMax: 1_000)

    let batching: SinkBatching? = SinkBatching(
        rowsMax: TaskLimits.deliveryRowsMax, intervalMS: TaskLimits.deliveryIntervalMS)
    private let address: [JSON.Member]
    private let channel: any HomeChannel
    private let fault: @Sendable (String) -> Void
    private weak var host: StreamHost?
    /// The epoch of the last rows that the home is known to have.
    private var delivered: Int64 = 0

    /// nil for an object that is no cut.
    init?(_ object: StreamObject, _ host: StreamHost) {
        guard let cut = object.sharding?.copy?.cut, let task = host.configuration.taskRole?.task else { return nil }
        address = [
            .init("origin", .string(object.origin)), .init("cut", .integer(Int64(cut))),
            .init("task", .integer(Int64(task.index))),
        ]
        (channel, fault, self.host) = (task.connect(false), host.configuration.fault, host)
    }

    func open() throws(LeibrixError) -> Int64? {
        try acknowledge(try channel.call(TaskMessage.encode(.rows, .object(address))))
        return delivered == 0 ? nil : delivered
    }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        var reason = "the home does not take its rows"
        for _ in 0..<Self.attemptsMax where delivered < position {
            let range: [JSON.Member] = [.init("after", .integer(delivered)), .init("through", .integer(position))]
            let message = TaskMessage.encode(.rows, .object(address + range), undelivered(entries))
            guard message.count <= TaskLimits.messageBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "one step of the query has made \(message.count) bytes of rows for the home",
                    hint: "Use smaller windows, or sink the rows into Kafka.")
            }
            fault("cut-prepared")
            let answer = try channel.call(message)
            if let wait = answer["wait"]?.string {
                reason = wait
                Pause.milliseconds(Self.pauseMS)
                continue
            }
            fault("cut-delivered")
            // After a call that failed, the home may be ahead of `delivered`. Then it has only told its epoch.
            try acknowledge(answer)
        }
        guard delivered >= position else {
            throw LeibrixError(.streamRejected, "the task waits: \(reason)", hint: "See leibrix.stream_tasks.")
        }
    }

    private func undelivered(_ entries: [OutputEntry]) -> [UInt8] {
        var bytes: [UInt8] = []
        for entry in entries {
            let left = entry.rows.drop { entry.page.epoch($0) <= delivered }
            if !left.isEmpty { CutInbox.append(left == entry.rows ? entry : OutputEntry(entry.page, left), to: &bytes) }
        }
        return bytes
    }

    private func acknowledge(_ answer: JSON) throws(LeibrixError) {
        guard let epoch = answer["epoch"]?.integer else { throw TaskMessage.unreadable }
        guard epoch >= delivered, epoch <= host?.epoch ?? .max else {
            throw LeibrixError(
                .streamStateCorrupt, "the task and its home disagree on the rows that were delivered",
                hint: "One of them was restored from an older copy: create the view, stream or sink again.")
        }
        delivered = epoch
    }

    func close() {}
    func forget() {}
}
