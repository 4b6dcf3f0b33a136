package import Base
package import Catalog
internal import Platform

/// ALTER SINK … SET
package enum SinkOptions {
    /// A secret that does not also name the target, as an address with a login does.
    package static func isCredential(_ option: String) -> Bool {
        SpecOption.isSecret(option) && !["uri", "connection"].contains(where: option.lowercased().hasSuffix)
    }

    /// The options hold from the sink's next commit on. `text` is the statement, for SHOW CREATE. Blocks.
    package static func change(_ changes: [SpecOption], of sink: StreamObject, text: String, _ host: StreamHost)
        throws(LeibrixError)
    {
        let running = host.state.withLock { $0.sinks[sink.name] }?.writer
        guard let writer = ((running as? TaskSinkPlaceholder)?.writer ?? running) as? TransactionalWriter else {
            throw StreamHost.failure(of: sink) ?? TransactionalWriter.unalterable(changes[0])
        }
        try writer.check(changes, after: sink.options)
        try host.amend(sink.name) { object in
            object.options = object.options.overridden(by: changes)
            object.text += ";\n" + text
        }
        writer.replaceOptions(host.object(sink.name)?.options)
    }
}
