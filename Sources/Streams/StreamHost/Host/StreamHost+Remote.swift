// The parts of CREATE that talk to other systems. They run outside the host's locks, so a slow peer delays no push.
package import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

extension StreamHost {
    /// `create`, after which a source has columns even if it named none, and a transactional sink has reached its
    /// target. Blocks.
    package func createConnected(_ object: StreamObject, orReplace: Bool) throws(LeibrixError) {
        var object = object
        if object.kind == .source, object.columns.isEmpty, let kind = object.connector {
            var context = ConnectorContext()
            grant(&context)
            var spec = ConnectorSpec(
                name: object.name, kind: kind, options: object.options, format: object.format, columns: [])
            spec.eventTime = object.eventTime?.column
            object.columns = try configuration.connectors.inferColumns(spec, context)
        }
        try create(object, orReplace: orReplace)
        guard let runner = state.withLock({ $0.sinks[object.name] }), runner.writer.batching != nil else { return }
        if let error = runner.waitUntilOpen() {
            try drop(object.name, .sink, cascade: false)
            throw error
        }
    }

    /// Before a checkpoint: one that a failing sink cannot complete would still displace an older, complete one.
    func waitForFailingSinks() throws(LeibrixError) {
        let (sinks, durable) = state.withLock { (Array($0.sinks.values), $0.durable) }
        if sinks.contains(where: { $0.status.error != nil }) { try sinksReached(durable) }
    }
}
