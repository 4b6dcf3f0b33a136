import Base
import Catalog
import Columnar
import Platform
import QueryChecks
import Testing

@testable import Usage

@Suite final class HistoryTests {
    private let directory = "/tmp/leibrix-usage-" + Value.hexadecimal(Random.bytes(8))
    private let hour = UsageLimits.hourMicros

    deinit { try? Files.removeTree(directory) }

    private func files(bytesMax: Int = .max) -> HistoryFiles {
        HistoryFiles(
            SystemTable(schema: "leibrix", name: "usage", columns: UsageRow.columns) { [] }, in: directory,
            periodMicros: hour, days: 1, bytesMax: bytesMax, merge: UsageRow.merged)
    }

    private func row(role: String = "ann", application: String = "", ms: Double = 1) -> [Value] {
        let key = UsageKey(tenant: "acme", kind: "query", role: role, roles: [role], application: application)
        return UsageRow.make(hour: .timestampTZ(0), key, UsageTotals(cpuMS: 2, latencies: [ms: 1]))
    }

    private func save(_ row: [Value], in files: inout HistoryFiles, atHour number: Int64) {
        files.add([row], of: "acme", atMicros: number * hour)
        files.write(of: ["acme"], atMicros: number * hour)
    }

    @Test func aLaterProcessAddsToTheSameRow() throws {
        for ms in [4.0, 1, 4] {
            var files = files()
            save(row(ms: ms), in: &files, atHour: 1)
        }
        let rows = try files().rows(of: "acme", atMicros: hour)
        #expect(rows.count == 1 && rows[0][6] == .integer(3) && rows[0][UsageRow.cpuColumn] == .double(6))
        #expect(rows[0].suffix(2) == [.list([.double(1), .double(4)]), .list([.integer(1), .integer(2)])])
    }

    @Test func tooManyNamesAreReplacedAndNoCountIsLost() {
        let applications = UsageRow.merged((0..<100).map { row(application: "app \($0)") } + [row(role: "bob")])
        #expect(applications.count == UsageLimits.applicationsMax + 2 && applications.last?[4] == "")
        let roles = UsageRow.merged((0..<UsageLimits.usageRowsMax + 50).map { row(role: "role \($0)") })
        #expect(roles.count == UsageLimits.usageRowsMax + 1 && roles.last?[6] == .integer(50))
        #expect(UsageRow.merged(applications) == applications && applications[20][6] == .integer(80))
    }

    @Test func oldAndSurplusFilesAreDeleted() throws {
        var kept = files()
        for number: Int64 in [1, 10, 20, 30] { save(row(), in: &kept, atHour: number) }
        #expect(try kept.rows(of: "acme", atMicros: 0).count == 3)
        var small = files(bytesMax: 1)
        save(row(), in: &small, atHour: 31)
        #expect(try small.rows(of: "acme", atMicros: 0).count == 1)
    }

    @Test func rowsThatCannotBeWrittenAreShownAndWrittenLater() throws {
        try Files.replace(directory, with: [])
        var blocked = files()
        save(row(), in: &blocked, atHour: 1)
        #expect(try blocked.hasUnwritten && blocked.rows(of: "acme", atMicros: hour) == [row()])
        try Files.remove(directory)
        blocked.write(of: ["acme"], atMicros: hour)
        #expect(try files().rows(of: "acme", atMicros: hour) == [row()])
    }

    @Test func theTotalsOfTwoSavesEqualThoseOfOne() {
        var (whole, parts) = (ShapeTotals(), [[Value]]())
        for (micros, ms) in [(Int64(1), 2), (2, 8), (3, 5)] {
            let run = ShapeTotals.Run(cpuNanos: 1_000_000, elapsedNanos: ms * 1_000_000, route: "\(ms)", obstacle: nil)
            let origin = ShapeRun.Origin(tenant: "acme", role: "ann", fingerprint: "f")
            var part = ShapeTotals()
            part.add(run, of: origin, text: "after \(ms) ms", atMicros: micros)
            whole.add(run, of: origin, text: "after \(ms) ms", atMicros: micros)
            parts += part.rows
        }
        #expect(ShapeRow.merged(parts) == whole.rows && whole.rows[0].last == .timestampTZ(2))
    }
}
