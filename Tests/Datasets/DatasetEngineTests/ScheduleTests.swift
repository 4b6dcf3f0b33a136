import Base
import Catalog
import Columnar
import Platform
import Testing
import Waiting

@testable import DatasetEngine

@Suite struct ScheduleTests {
    /// Datasets of a catalog are asked for together; one whose table is gone fails alone.
    @Test func pollsGoOnWhenTheWallClockIsSetBack() async throws {
        let folder = try Folder()
        let shift = Lock<(wallMicros: Int64, steadyNanos: UInt64)>((0, 0))
        let clock = Platform.Clock(
            monotonicNanos: { Platform.Clock.system.monotonicNanos() + shift.withLock { $0.steadyNanos } },
            wallMicros: { Platform.Clock.system.wallMicros() + shift.withLock { $0.wallMicros } })
        let bench = try await Bench(folder, clock: clock)
        try await bench.createCatalog("parquet")
        for name in ["a", "b", "c"] {
            try Lake.duckDB("COPY (SELECT 1 AS n) TO '\(folder.path)/lake/\(name).parquet'")
            try await bench.create(name, from: [name], ["refresh": "30 minutes"])
        }
        try Lake.duckDB("COPY (SELECT 2 AS n) TO '\(folder.path)/lake/a.parquet'")
        try Files.remove(folder.path + "/lake/b.parquet")
        shift.withLock { $0 = (-3_600_000_000, 1_800_000_000_000) }
        try eventually { try bench.rows("SELECT n FROM a") == [[2]] && !bench.epochs("b", .failed).isEmpty }
        #expect(try bench.epochs("c", .failed).isEmpty && bench.rows("SELECT b.n, c.n FROM b, c") == [[1, 1]])
    }
}
