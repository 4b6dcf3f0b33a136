// The same question has the same answer in any spelling, and its fact is read by the fast paths in nearly all.
import Platform
import Testing

@Suite struct RespellingTests {
    private static let spellingsPerQuestion = 8

    @Test(arguments: [nil, "store <> 3", "customer % 2 = 0 AND channel <> 'shop'"])
    func answersAndFastPathsDoNotDependOnSpelling(policy: String?) async throws {
        let instance = try Instance()
        try await CaseFile("shop.tables", instance).run()
        try instance.publish(view: "all_sales", "SELECT * FROM sales")
        instance.settings.policies["sales"] = policy
        var dice = SeededGenerator(seed: Seeded.seed &+ UInt64(policy?.count ?? 0))
        var (tried, lost) = (0, [String]())
        for _ in 0..<Seeded.count(policy == nil ? 1_200 : 400) / Self.spellingsPerQuestion {
            let question = Question(using: &dice)
            let expected = try instance.referenceRows(question.sql([])).sorted()
            let first = try instance.run(question.sql([]))
            #expect(first.rows.sorted() == expected, "seed \(Seeded.seed): \(question.sql([]))")
            for count in 1..<Self.spellingsPerQuestion {
                let sql = question.sql(Set(Respelling.allCases.shuffled(using: &dice).prefix((count + 1) / 2)))
                let answer = try instance.run(sql)
                #expect(answer.rows.sorted() == expected, "seed \(Seeded.seed): \(sql)")
                guard !first.scanned.contains("sales") else { continue }
                tried += 1
                if answer.scanned.contains("sales") { lost.append("\(sql)\n\(answer.declined)") }
            }
        }
        print("respellings that keep their fast paths: \(tried - lost.count) of \(tried), policy \(policy ?? "none")")
        #expect(tried > 0 && lost.count * 20 <= tried, "\(lost.prefix(8).joined(separator: "\n\n"))")
    }
}
