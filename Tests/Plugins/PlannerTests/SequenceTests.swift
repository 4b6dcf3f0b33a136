// Random statements for the scan kernels, for joins, and for second levels, windows and calendars. Between them the
// rows, the time zone and the row policies change. Each must answer as the reference mode does.
import Base
import Testing

@Suite(.enabled(if: Generator.isInstalled, "needs .deps/venv-clients: scripts/setup --tests"))
struct SequenceTests {
    /// As Generators/export_sequence.py writes it.
    private enum Step: Decodable {
        case dataset(name: String, time: String?, epochs: [String], isPostgres: Bool)
        case zone(name: String)
        case query(sql: String, policies: [String: String])
    }

    /// So that the largest epochs have several.
    private static let groupRows = 8_192
    private static let usualCount = 150

    @Test(arguments: ["kernels", "joins", "levels"]) func statementsAgree(_ name: String) throws {
        let count = Seeded.count(Self.usualCount)
        let instance = try Instance()
        var accelerated = 0
        for step in try Generator.output([Step].self, of: "export_sequence.py", name, count: count) {
            switch step {
            case .dataset(let name, let time, let epochs, let isPostgres):
                try instance.publish(
                    dataset: name, timeColumn: time, epochs: epochs, groupRows: Self.groupRows, isPostgres: isPostgres)
            case .zone(let name): instance.settings.timeZone = name
            case .query(let sql, let policies):
                instance.settings.policies = policies
                if try check(sql, on: instance) { accelerated += 1 }
            }
        }
        print("\(name): \(accelerated) of \(count) statements take a fast path")
        #expect(count < Self.usualCount || accelerated * 2 > count, "most statements should take a fast path")
    }

    /// Returns whether it took a fast path. A data exception, such as an overflow, counts as an answer.
    private func check(_ sql: String, on instance: Instance) throws -> Bool {
        let note = "seed \(Seeded.seed), \(instance.settings): \(sql)"
        switch (Result { try instance.run(sql) }, Result { try instance.referenceAnswer(sql) }) {
        case (.success(let answer), .success(let reference)):
            let difference = answer.difference(from: reference)
            #expect(difference == nil, "\(note)\ntaken: \(answer.taken)")
            #expect(answer.types == reference.types, "\(note)")
            return !answer.fastPaths.isEmpty
        case (.failure(let error as LeibrixError), .failure(let expected as LeibrixError)):
            #expect(error.code == expected.code && error.sqlState.hasPrefix("22"), "\(error); \(note)")
        case (.failure(let error), _): Issue.record(error, "\(note)")
        case (_, .failure(let error)): Issue.record(error, "only in the reference mode; \(note)")
        }
        return false
    }
}
