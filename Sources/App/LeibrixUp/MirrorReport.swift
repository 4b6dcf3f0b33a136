internal import Base
internal import Mirrors
internal import Platform
internal import ServerConfiguration

/// What `leibrix up --live` prints about its tables.
struct MirrorReport {
    typealias Query = (String) async throws(LeibrixError) -> [[String]]

    private static let tickMS = 200
    /// Where the output is no terminal, progress is a line every so many ticks.
    private static let ticksPerLine = 25
    /// How long mirrors may take to connect before their state is shown as it is.
    private static let connectTicksMax = 75

    private let progress: DemoProgress
    private let rows: Query

    init(_ progress: DemoProgress, rows: @escaping Query) { (self.progress, self.rows) = (progress, rows) }

    func mirrorCount() async throws(LeibrixError) -> Int { try await rows("SELECT mirror FROM leibrix.mirrors").count }

    /// Shows the table that is being read. Returns the rows of the import's result that have a reason.
    func runImport(from source: String, options: String, loading: @escaping @Sendable () -> SnapshotProgress?)
        async throws(LeibrixError) -> [[String]]
    {
        let ticks = Lock(0)
        let ticker = Ticker(name: "up-progress", milliseconds: Self.tickMS) { [progress] in
            let text =
                loading().map { "loading \($0.source): \(grouped($0.rows)) rows" }
                ?? "waiting for the source's snapshot, which needs its open transactions to end"
            let tick = ticks.withLock { tick in
                tick += 1
                return tick
            }
            if Terminal.isOutput {
                progress.status(text)
            } else if tick % Self.ticksPerLine == 0 {
                progress.line("  " + text)
            }
        }
        defer { ticker.stop() }
        return try await rows("IMPORT MIRRORS FROM \(source) WITH (\(options))").filter { !$0[3].isEmpty }
    }

    /// A line for each mirror, and a summary. Returns the number of those that do not follow their source.
    func showMirrors(awaitsSource: Bool) async throws(LeibrixError) -> Int {
        let query = "SELECT schema, mirror, state, coalesce(error, ''), slot FROM leibrix.mirrors ORDER BY 1, 2"
        var mirrors = try await rows(query)
        for _ in 0..<Self.connectTicksMax where awaitsSource && mirrors.contains(where: { $0[2] == "CONNECTING" }) {
            try? await Task.sleep(for: .milliseconds(Self.tickMS))
            mirrors = try await rows(query)
        }
        let names = mirrors.map { $0[0] == "public" ? $0[1] : "\($0[0]).\($0[1])" }
        let width = names.map(\.count).max() ?? 0
        for (name, mirror) in zip(names, mirrors) {
            let table = mirror[...1].map(sqlIdentifier).joined(separator: ".")
            let count = Int(try await rows("SELECT count(*)::text FROM \(table)").first?[0] ?? "") ?? 0
            let error = mirror[3].isEmpty ? "" : ": " + mirror[3]
            progress.line("  \(padRight(name, width)) \(padLeft(grouped(count), 13)) rows  \(mirror[2])\(error)")
        }
        let streaming = mirrors.count { $0[2] == "STREAMING" }
        progress.line("\(streaming) of \(mirrors.count) mirrors follow their source.")
        if let slot = mirrors.first(where: { $0[4].hasPrefix("leibrix_") })?[4] {
            let isOwners = try await !rows("SELECT publication FROM leibrix.mirrors WHERE publication IS NOT NULL")
                .isEmpty
            progress.line(
                """
                While Leibrix is stopped, PostgreSQL keeps its log for the replication slot \(slot).
                To end that, drop the mirrors, or run there: SELECT pg_drop_replication_slot('\(slot)');\
                \(isOwners ? "" : " DROP PUBLICATION \(slot);")
                """)
        }
        return mirrors.count - streaming - mirrors.count { $0[2] == "DROPPED" }
    }
}
