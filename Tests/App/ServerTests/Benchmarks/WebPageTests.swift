// The demo's web page is written in Swift, and the benchmark's in Python. Both must be the same SQL.
import Foundation
import SampleDashboards
import Testing

@Suite struct WebPageTests {
    private struct Workload: Decodable {
        struct Load: Decodable {
            let site: String
            let start: String
            let condition: String
            let names: [String]
            let postgres: [String]
            let duckdb: [String]
        }

        let sites: [String]
        let intermediates: [String]
        let tables: [String: String]
        let loads: [Load]
    }

    private static let script = #"""
        import hashlib, json, uuid
        from applications.workload import Draw
        from applications.workloads import web

        workload = web.workload(0.1)

        def load(number):
            filters = web.page_filters(number)
            site, start = filters["period"].split("'")[1:4:2]
            queries = [template(Draw(name, number, 0)) for name, template in workload.templates.items()]
            return {
                "site": site, "start": start.removesuffix("+00"),
                "condition": filters["where"].removeprefix(filters["period"]), "names": list(workload.templates),
                "postgres": [query.sql for query in queries], "duckdb": [query.duckdb for query in queries],
            }

        print(json.dumps({
            "sites": [str(uuid.UUID(hashlib.md5(f"s{number}".encode()).hexdigest())) for number in range(3)],
            "intermediates": workload.intermediates, "tables": {table.name: table.select for table in workload.tables},
            "loads": [load(number) for number in range(12)],
        }))
        """#

    private static func singleSpaced(_ sql: String) -> String {
        sql.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    @Test func theDemoHasTheBenchmarksRowsAndTiles() throws {
        let result = try CommandResult.run(
            BuiltExecutable.python("venv-clients"), ["-B", "-c", Self.script],
            environment: ["PYTHONPATH": BuiltExecutable.root + "/benchmarks"])
        try #require(result.status == 0, "\(result.output)")
        let workload = try JSONDecoder().decode(Workload.self, from: Data(result.output.utf8))
        let spaced = Self.singleSpaced

        #expect(WebSample.sites == workload.sites)
        let intermediates = WebSample(folder: "", visitors: 150_000).intermediates.map(spaced)
        #expect(intermediates == workload.intermediates.map(spaced))
        let tables = Dictionary(uniqueKeysWithValues: WebSample.tables.map { ($0.name, spaced($0.select)) })
        #expect(tables == workload.tables.mapValues(spaced))

        // Without a filter, with one on the hits, and with one on the visitors.
        let kinds = Set(workload.loads.map { String($0.condition.prefix(7)) })
        #expect(kinds == ["", " AND h.", " AND v."])
        for load in workload.loads {
            let page = WebPage(site: load.site, start: load.start, condition: load.condition)
            let names = page.tiles().map { $0.name.replacingOccurrences(of: " ", with: "_") }
            let postgres = page.tiles().map { spaced($0.sql) }
            let duckDB = page.tiles(.duckDB).map { spaced($0.sql) }
            #expect(names == load.names)
            #expect(postgres == load.postgres.map(spaced))
            #expect(duckDB == load.duckdb.map(spaced))
        }
    }
}
