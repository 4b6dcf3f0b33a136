// Deletes from each dataset's tail table the rows that the dataset serves.
//
// A statement takes its snapshot of tables before that of datasets. So one that misses a deleted row in the table finds
// it in the dataset, whose READY set is durable before it is published. Nothing is stored here: after a crash the next
// round finds the same rows.
internal import Base
internal import Catalog
internal import Columnar
package import DatasetEngine
internal import Platform
package import Session
internal import Synchronization
package import TableEngine

package final class TailTrimmer: Sendable {
    private static let pollMS = 1_000
    /// Between two rounds without a refresh, for rows that reach the table after the dataset.
    private static let periodNanos: UInt64 = 10_000_000_000
    /// One transaction deletes at most so many offsets.
    private static let batchOffsets: Int64 = 100_000
    private static let sessionName = "tail trimmer"

    private let tenant: String
    private let datasets: DatasetEngine
    private let tables: TableEngine
    private let sql: SQLServer
    private let isHome: @Sendable () -> Bool
    private let control = Lock((isClosed: false, isTrimming: false))
    private let roundEnded = Doorbell()
    private let timer = Lock<DemandTimer?>(nil)
    private let isPolling = Atomic<Bool>(false)

    /// `isHome` is false on a worker that does not have the tenant's tables.
    package init(
        tenant: String, _ datasets: DatasetEngine, _ tables: TableEngine, _ sql: SQLServer,
        isHome: @escaping @Sendable () -> Bool
    ) {
        (self.tenant, self.datasets, self.tables, self.sql, self.isHome) = (tenant, datasets, tables, sql, isHome)
    }

    package func start() {
        let made = DemandTimer(name: "tails", periodMS: Self.pollMS) { [weak self] in
            self?.startPolling()
            return nil
        }
        timer.withLock { $0 = made }
        made.followActivity()
    }

    /// Polls for as long as a dataset has a tail.
    private func startPolling() {
        guard hasTails, !isPolling.exchange(true, ordering: .acquiringAndReleasing) else { return }
        Task { [weak self] in
            var rounds: [String: Round] = [:]
            while await self?.poll(&rounds) == true, self?.hasTails == true {
                try? await Task.sleep(for: .milliseconds(Self.pollMS))
            }
            self?.isPolling.store(false, ordering: .releasing)
            self?.timer.withLock { $0 }?.noteWork()
        }
    }

    private var hasTails: Bool { !datasets.datasetsWithTails(tenant: tenant).isEmpty }

    /// Before the tables close. Blocks.
    package func close() {
        control.withLock { $0.isClosed = true }
        timer.withLock { $0.take() }?.stop()
        while control.withLock({ $0.isTrimming }) {
            sql.interrupt(sink: Self.sessionName)
            roundEnded.wait(milliseconds: 50)
        }
    }

    private struct Round {
        let flippedMicros: Int64?
        let nanos: UInt64
    }

    /// `rounds` has each dataset's last one. False once it is closed.
    private func poll(_ rounds: inout [String: Round]) async -> Bool {
        guard !control.withLock({ $0.isClosed }) else { return false }
        let records = isHome() ? datasets.datasetsWithTails(tenant: tenant) : []
        rounds = rounds.filter { name, _ in records.contains { $0.spec.name == name } }
        for record in records {
            if let last = rounds[record.spec.name], last.flippedMicros == record.flippedMicros,
                Clock.system.monotonicNanos() - last.nanos < Self.periodNanos
            {
                continue
            }
            let mayTrim = control.withLock { control in
                control.isTrimming = !control.isClosed
                return control.isTrimming
            }
            guard mayTrim else { return false }
            await trimAndReport(record.spec)
            rounds[record.spec.name] = Round(flippedMicros: record.flippedMicros, nanos: Clock.system.monotonicNanos())
            control.withLock { $0.isTrimming = false }
            roundEnded.ring()
        }
        return true
    }

    private func trimAndReport(_ dataset: DatasetSpec) async {
        var problem: String?
        do throws(LeibrixError) { try await trim(dataset) } catch {
            if control.withLock({ $0.isClosed }) { return }
            problem = "its tail is not trimmed: " + error.message + (error.hint.map { ". " + $0 } ?? "")
        }
        if datasets.noteTailProblem(problem, of: dataset.key), let problem {
            Log.warning(
                "dataset.tail", .text("tenant", tenant), .text("dataset", dataset.name), .text("error", problem))
        }
    }

    /// As the table's owner, whose code its triggers are.
    private func trim(_ dataset: DatasetSpec) async throws(LeibrixError) {
        guard let table = try dataset.tail?.table(in: tables.catalog) else { return }
        let tail = DatasetName(schema: table.schema, name: table.name).sql
        let (history, offset) = (dataset.qualifiedName.sql, DatasetTail.column)
        func number(_ statements: String...) async throws(LeibrixError) -> Int64? {
            if control.withLock({ $0.isClosed }) { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            let row = try await sql.runInBackground(statements, as: table.owner, named: Self.sessionName)
            return if case .integer(let number)? = row.first { number } else { nil }
        }
        func isServed(_ range: String) -> String {
            "\(offset) IN (SELECT h.\(offset) FROM \(history) h WHERE h.\(offset) \(range))"
        }
        guard let last = try await number("SELECT max(\(offset)) FROM \(history)"),
            let first = try await number("SELECT min(\(offset)) FROM \(tail) WHERE \(offset) <= \(last)")
        else { return }
        var next: Int64? = first
        while let low = next {
            let high = low > Int64.max - Self.batchOffsets ? last : min(last, low + Self.batchOffsets - 1)
            let range = "BETWEEN \(low) AND \(high)"
            next = try await number(
                "DELETE FROM \(tail) WHERE \(offset) \(range) AND \(isServed(range))",
                "SELECT min(\(offset)) FROM \(tail) WHERE \(offset) > \(high) AND \(offset) <= \(last)")
        }
        let range = "BETWEEN \(first) AND \(last)"
        let left = try await number("SELECT count(*) FROM \(tail) WHERE \(offset) \(range) AND NOT \(isServed(range))")
        guard let left, left > 0 else { return }
        throw LeibrixError(
            .validationFailed, "\(left) rows of \(table.name) up to offset \(last) are not in the dataset",
            hint: "Add them to the lake, or delete them if the dataset is meant to leave them out.")
    }
}
