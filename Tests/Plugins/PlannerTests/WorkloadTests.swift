// The statements of the benchmark of applications, respelled by Generators/respellings.py. Every spelling must give the
// answer of the statement as written, and should take its fast paths, without row policies and under them.
import Testing

@Suite(.enabled(if: Generator.isInstalled, "needs .deps/venv-clients: scripts/setup --tests"))
struct WorkloadTests {
    /// The percentage of each workload's spellings that must keep their fast paths.
    static let keptPercentMin = 95
    static let usualSpellings = 4

    @Test(arguments: ["billing", "desk", "erp", "usage"]) func spellingsAgree(_ name: String) throws {
        let count = Seeded.count(Self.usualSpellings)
        let workload = try Generator.output(Workload.self, of: "export_workload.py", name, count: count)
        let instance = try Instance()
        try workload.publish(to: instance)
        var (compared, losses) = (0, [String]())
        for policies in [[:], workload.policies] {
            instance.settings.policies = policies
            for statement in workload.statements {
                let outcome = try compare(statement, on: instance)
                compared += outcome.compared
                losses += outcome.losses.map { "\(statement.name)\(policies.isEmpty ? "" : " under policies"), \($0)" }
            }
        }
        let summary = "\(name): \(compared - losses.count) of \(compared) spellings keep their fast paths"
        print(([summary] + losses).joined(separator: "\n  "))
        #expect(compared * 2 >= workload.statements.count, "too few statements are accelerated as written")
        // Another sample has another share.
        guard Seeded.seed == 1, count == Self.usualSpellings else { return }
        #expect((compared - losses.count) * 100 >= compared * Self.keptPercentMin, "\(summary)")
    }

    /// Only the spellings of a statement that takes a fast path as written count as compared.
    private func compare(
        _ statement: Workload.Statement, on instance: Instance
    ) throws -> (compared: Int, losses: [String]) {
        let reference = try instance.referenceAnswer(statement.sql)
        func fastPaths(of sql: String, _ spelling: String) -> Set<String> {
            let note = "seed \(Seeded.seed), \(statement.name), \(spelling), \(instance.settings.policies): \(sql)"
            do {
                let answer = try instance.run(sql)
                let difference = answer.difference(from: reference)
                #expect(difference == nil, "\(note)")
                return answer.fastPaths
            } catch {
                Issue.record(error, "\(note)")
                return []
            }
        }
        let expected = fastPaths(of: statement.sql, "as written")
        let losses = statement.spellings.compactMap { spelling -> String? in
            let lost = expected.subtracting(fastPaths(of: spelling.sql, spelling.name))
            return lost.isEmpty ? nil : "\(spelling.name): \(lost.sorted().joined(separator: ", "))"
        }
        return (expected.isEmpty ? 0 : statement.spellings.count, losses)
    }
}
