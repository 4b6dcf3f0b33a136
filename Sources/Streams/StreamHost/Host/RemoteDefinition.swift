// The parts of CREATE that talk to other systems. They run outside the host's locks and on threads of their own, so a
// slow peer delays neither pushes nor other DDL, and the statement can be cancelled.
package import Base
internal import Columnar
internal import Connectors
internal import Platform
package import RemoteCalls
internal import StreamEngine

package struct RemoteDefinition: Sendable {
    private static let pool = BlockingPool(name: "stream-remote", threads: StreamHostLimits.remoteCallsMax)

    private let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    /// `StreamHost.create`, after which a source has columns even if it named none, a transactional sink has reached
    /// its target, and tasks run their part.
    package func create(_ wanted: StreamObject, orReplace: Bool, check: @escaping StopCheck) async throws(LeibrixError)
    {
        let object: StreamObject
        if wanted.connector == nil {
            guard wanted.sharding == nil else { throw ShardPlanner.needsKafka }
            object = wanted
        } else {
            object = try await RemoteCall.run(on: Self.pool, check: check) { () throws(LeibrixError) in
                try prepared(wanted, orReplace: orReplace)
            }
        }
        try await host.pool.run { () throws(LeibrixError) in
            // Views that read the one which is replaced.
            defer { if orReplace { ViewMaintenance(host).finish() } }
            try host.create(prepared: object, orReplace: orReplace, check: check)
        }
        do throws(LeibrixError) {
            if let made = host.object(object.name) { try await TaskHome(host)?.waitUntilRunning(made, check: check) }
            guard let runner = host.state.withLock({ $0.sinks[object.name] }), runner.writer.batching != nil else {
                return
            }
            try await RemoteCall.run(on: Self.pool, check: check) { () throws(LeibrixError) in
                if let error = runner.waitUntilOpen() { throw error }
            }
        } catch {
            try await host.pool.run { () throws(LeibrixError) in try host.drop(object.name, object.kind, cascade: false)
            }
            throw error
        }
    }

    /// Asks the other system for a source's columns, or for a lookup table's rows. Changes nothing. Blocks.
    func prepared(_ wanted: StreamObject, orReplace: Bool) throws(LeibrixError) -> StreamObject {
        var object = wanted
        guard let kind = object.connector else { return object }
        if let old = host.object(object.name) {
            guard orReplace, old.kind == object.kind else { throw StreamHost.duplicate(old) }
            SinkProgress(host).drain([old.name])
        }
        if object.kind == .lookup { try host.makeLookup(object).check() }
        guard object.kind == .source else { return object }
        if object.columns.isEmpty { object.columns = try inferredColumns(of: object, kind: kind) }
        try ShardPlanner(host).prepare(&object)
        return object
    }

    private func inferredColumns(of object: StreamObject, kind: String) throws(LeibrixError) -> [DataType.Field] {
        var context = ConnectorContext()
        host.grant(&context)
        var spec = ConnectorSpec(
            name: object.name, kind: kind, options: object.options, format: object.format, columns: [])
        spec.eventTime = object.eventTime?.column
        return try host.configuration.connectors.inferColumns(spec, context)
    }
}
