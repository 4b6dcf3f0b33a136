package import Base
package import Catalog
package import Columnar
internal import Platform

/// Rows that a sink's target has rejected, for `on_rejected = 'dead_letter'`. They are durable before the commit that
/// leaves them out, so a commit that is repeated lists them again.
package final class SinkDeadLetters {
    private enum Policy: String, CaseIterable {
        case wait
        case deadLetter = "dead_letter"
    }

    package static let options = ["on_rejected"]

    private let name: String
    private let columns: [DataType.Field]
    private let path: String
    private var pending: [BadRecord] = []
    private var count = 0
    package private(set) var notice: String?

    /// nil where rejected rows wait.
    package init?(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader)
        throws(LeibrixError)
    {
        guard try options.choice("on_rejected", default: Policy.wait) == .deadLetter else { return nil }
        guard let folder = context.deadLetterFolder else {
            throw LeibrixError(
                .streamConfiguration, "dead letters need a data directory", hint: "Leave on_rejected out.")
        }
        (name, columns) = (spec.name, spec.columns)
        path = "\(folder)/\(ConnectorRegistry.fileName(spec.name)).jsonl"
        if !context.isNew, Files.exists(path) { notice = "rejected rows are in \(path)" }
    }

    package func add(_ row: [Value], reason: String) {
        let members = zip(columns, row).map { JSON.Member($0.name, $1.isNull ? .null : .string($1.shownText)) }
        add(raw: Array(JSON.object(members).text().utf8), reason: reason)
    }

    package func add(raw: [UInt8], reason: String) { pending.append(BadRecord(reason: reason, place: "", raw: raw)) }

    /// Forgets the rows of a commit that failed.
    package func discard() { pending = [] }

    /// Makes the added rows durable.
    package func write(epoch: Int64) throws(LeibrixError) {
        guard let reason = pending.last?.reason else { return }
        for index in pending.indices { pending[index].place = "epoch \(epoch)" }
        try DeadLetterFile(path: path, bytesMax: ConnectorLimits.deadLetterBytesMax).write(pending, source: name)
        count += pending.count
        pending = []
        notice = "\(count) rejected \(count == 1 ? "row is" : "rows are") in \(path), the last because: \(reason)"
    }
}
