// Runs the files of Cases/. CONTRIBUTING.md describes their blocks. With LEIBRIX_UPDATE set, each answer is written
// anew from the reference mode.
import Columnar
import DuckDBKit
import Foundation
import StoredSubqueries
import Testing

@Suite struct CaseTests {
    static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Cases"
    static let files = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [])
        .filter { $0.hasSuffix(".plan") }.sorted()

    @Test(arguments: files) func file(_ name: String) async throws {
        try await CaseFile(name, try Instance()).run()
    }

    @Test func everyRewriteHasACaseThatUsesIt() throws {
        let lines = try Self.files.flatMap { try CaseFile.text(of: $0).components(separatedBy: "\n") }
        let lists = lines.filter { $0.hasPrefix("uses: ") || $0.hasPrefix("changes: ") }
        let used = lists.flatMap { $0.components(separatedBy: ": ")[1].components(separatedBy: ", ") }
        #expect(PlanRewrite.all.count > 5)
        // These need an executor's repeated runs, or a cluster: see dashboards/generic_plans.py and cluster/holder_parts.py.
        #expect(Set(PlanRewrite.all.map(\.name)).subtracting(used) == ["generic plan", "planned by the holders"])
    }

    @Test func theManualHasTheTableOfRewrites() throws {
        let path = Self.folder + "/../../../../docs/reference/acceleration.md"
        let head = "| rewrite | kind | what it does |\n| --- | --- | --- |\n"
        let table =
            head
            + PlanRewrite.all.map { "| `\($0.name)` | \($0.kind.rawValue) | \($0.summary) |" }.joined(separator: "\n")
        let page = try String(contentsOfFile: path, encoding: .utf8)
        let shown = try #require(page.components(separatedBy: "\n\n").first { $0.hasPrefix(head) })
        if ProcessInfo.processInfo.environment["LEIBRIX_UPDATE"] != nil {
            return try page.replacing(shown, with: table).write(toFile: path, atomically: true, encoding: .utf8)
        }
        #expect(shown == table, "LEIBRIX_UPDATE=1 make check T=PlannerTests F=CaseTests writes it")
    }
}

struct CaseFile {
    private let name: String
    private let instance: Instance

    init(_ name: String, _ instance: Instance) { (self.name, self.instance) = (name, instance) }

    static func text(of name: String) throws -> String {
        try String(contentsOfFile: "\(CaseTests.folder)/\(name)", encoding: .utf8)
    }

    func run() async throws {
        var blocks = try Self.text(of: name).trimmingCharacters(in: .newlines).components(separatedBy: "\n\n")
        var hasChanged = false
        for (index, block) in blocks.enumerated() {
            let lines = block.components(separatedBy: "\n").drop { $0.hasPrefix("#") }
            guard let words = lines.first?.components(separatedBy: " ") else { continue }
            if let rows = try await perform(words, Array(lines.dropFirst())) {
                blocks[index] = ([block.components(separatedBy: "\n----")[0], "----"] + rows).joined(separator: "\n")
                hasChanged = hasChanged || blocks[index] != block
            }
        }
        guard hasChanged else { return }
        let text = blocks.joined(separator: "\n\n") + "\n"
        try text.write(toFile: "\(CaseTests.folder)/\(name)", atomically: true, encoding: .utf8)
    }

    /// Returns the answer of a query if it is to be written.
    private func perform(_ words: [String], _ lines: [String]) async throws -> [String]? {
        let body = lines.joined(separator: "\n")
        switch words[0] {
        case "include": try await CaseFile(words[1], instance).run()
        case "dataset":
            let epochRows = words.count > 3 ? try #require(Int(words[3])) : 1_000
            let time = words.count > 2 ? words[2] : nil
            try instance.publish(dataset: words[1], timeColumn: time, epochRows: epochRows, body)
        case "epochs":
            try instance.publish(
                dataset: words[1], timeColumn: nil, epochs: lines, groupRows: 100_000, isPostgres: true)
        case "view": try instance.publish(view: words[1], body)
        case "policy": instance.settings.policies[words[1]] = lines.isEmpty ? nil : body
        case "trusted", "untrusted": instance.settings.hasTrustedSQL = words[0] == "trusted"
        case "zone": instance.settings.timeZone = words[1]
        case "real-thresholds": instance.options = PlannerOptions()
        case "without": instance.options.disabledRules = lines
        case "teach":
            for sql in body.components(separatedBy: ";\n") { _ = try instance.run(sql, teaches: true) }
            try await instance.store.catchUp()
        case "query": return try check(lines)
        default: Issue.record("\(name): unknown block \(words[0])")
        }
        return nil
    }

    private func check(_ lines: [String]) throws -> [String]? {
        let head = lines.prefix { $0 != "----" }
        func listed(_ label: String) -> [String] {
            head.filter { $0.hasPrefix(label) }.map { String($0.dropFirst(label.count)) }
        }
        func names(_ label: String) -> [String] { listed(label).flatMap { $0.components(separatedBy: ", ") } }
        let labels = ["uses: ", "lacks: ", "declines: ", "spares: ", "changes: ", "retried: "]
        instance.retriedState = listed("retried: ").first
        instance.options.traces = true
        let sql = head.filter { line in !labels.contains(where: line.hasPrefix) }.joined(separator: "\n")
        let (answer, reference) = (try instance.run(sql), try instance.referenceRows(sql))
        let reasons = instance.store.rows.compactMap { $0.dropLast().last }.filter { $0 != .null }
        let note: Comment =
            "\(name): \(sql)\ntaken: \(answer.taken)\ndeclined: \(answer.declined)\nnot stored: \(reasons)"
        #expect(answer.rows == reference, note)
        #expect(try instance.run(sql).rows == reference, "with what the first run has cached; \(note)")
        #expect(Set(names("uses: ")).isSubset(of: answer.taken), note)
        #expect(Set(names("lacks: ")).isDisjoint(with: answer.taken), note)
        #expect(Set(names("spares: ")).isDisjoint(with: answer.scanned), note)
        for obstacle in listed("declines: ") { #expect(answer.declined.contains { $0.hasPrefix(obstacle) }, note) }
        #expect(Set(names("changes: ")).isSubset(of: answer.facts?.steps.map(\.name) ?? []), note)
        // Its switch decides how the next index is built, and the first run has built this one.
        let cachedRewrites = ["index of a dimension's changes"]
        for rule in names("uses: ") where !cachedRewrites.contains(rule) {
            instance.options.disabledRules.append(rule)
            defer { instance.options.disabledRules.removeLast() }
            let without = try instance.run(sql)
            #expect(without.rows == reference && !without.taken.contains(rule), "without \(rule); \(note)")
        }
        guard ProcessInfo.processInfo.environment["LEIBRIX_UPDATE"] == nil else { return reference }
        #expect(reference == Array(lines.dropFirst(head.count + 1)), note)
        return nil
    }
}
