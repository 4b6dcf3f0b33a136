package import Base
package import DatasetEngine
internal import DuckDBKit
internal import Platform

extension Engine {
    /// Waiting for a source takes no place in the engine, which other statements need. Each catalog's
    /// `fallback_concurrency` limits the waits.
    private static let sourceWaits = BlockingPool(name: "source-waits", threads: 256)

    /// Has a query answered by sources, and fetches its first rows.
    package func start(_ request: EngineRequest, on lease: SourceLease, _ control: StatementControl)
        async throws(LeibrixError) -> Started
    {
        let rows = try await Self.sourceWaits.run { () throws(LeibrixError) -> String in
            do throws(LeibrixError) { return try Self.answer(request, lease, control) } catch {
                throw request.text.located(error)
            }
        }
        return try await admission.run(control, isUnderWay: true) { () throws(LeibrixError) -> Started in
            do throws(LeibrixError) {
                let stream = try self.open(rows, request, lease, control)
                let group = try stream.fetchGroup(control)
                return Started(stream: stream, batches: group.batches, isFinished: group.isFinished, isOfSource: true)
            } catch { throw request.text.located(error) }
        }
    }

    private func open(_ rows: String, _ request: EngineRequest, _ lease: SourceLease, _ control: StatementControl)
        throws(LeibrixError) -> EngineStream
    {
        let executor = Executor(number: 0, connection: lease.connection)
        do throws(LeibrixError) {
            try control.enter(lease.connection)
            defer { control.leave() }
            let result = try lease.connection.query(rows, streaming: true)
            if let expected = request.expected { try Self.check(expected, result.columns) }
            return EngineStream(result, isPlanHit: false, on: executor, damageBefore: MappedFile.damageCount) { _ in withExtendedLifetime(lease) {} }
        } catch {
            throw control.translated(error)
        }
    }

    /// Waits for the loader; what stops the statement ends it.
    private static func answer(_ request: EngineRequest, _ lease: SourceLease, _ control: StatementControl) throws(LeibrixError) -> String {
        guard control.wait({ lease.interrupt() }) else {
            try control.check()
            throw LeibrixError(.cancelled, "the statement was closed")
        }
        defer { _ = control.wait(nil) }
        do throws(LeibrixError) {
            return try lease.answer(request.text.sql, request.parameters, timeZone: request.profile.timeZone, isShared: request.isRepeatable)
        } catch {
            try control.check()
            throw error
        }
    }

    /// Describes a query on such a connection.
    package func describe(
        _ describer: Describer, _ profile: ExecutionProfile, on lease: SourceLease, _ control: StatementControl
    ) async throws(LeibrixError) -> Description {
        try await admission.run(control) { () throws(LeibrixError) -> Description in
            let executor = Executor(number: 0, connection: lease.connection)
            do throws(LeibrixError) {
                try control.enter(lease.connection)
                defer { control.leave() }
                try executor.apply(profile)
                return try describer.describe(executor)
            } catch {
                throw control.translated(error)
            }
        }
    }
}
