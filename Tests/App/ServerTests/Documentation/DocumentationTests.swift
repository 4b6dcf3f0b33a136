// The statements of the README, the SQL reference and the guides to dashboards, as a newcomer runs them: page after page on one
// fresh server, in the order they stand in. Blocks marked sql work, blocks marked sql refused are refused with a hint,
// and blocks marked sh sample write the files that later ones read.
import Foundation
import PostgresClient
import Testing

@Suite struct DocumentationTests {
    struct Block {
        var place: String
        var isRefused: Bool
        var isShell: Bool
        var text: String
    }

    static let pages = [
        "README", "docs/reference/sql", "docs/reference/datasets", "docs/reference/tables",
        "docs/guides/dashboards", "docs/guides/slow-dashboards", "docs/reference/streams", "docs/operate/tenants",
        "docs/operate/troubleshooting", "docs/operate/usage",
    ]

    @Test func statementsWork() throws {
        let files = TemporaryFolder("docs")
        let lake = files.path + "/lake"
        try FileManager.default.createDirectory(atPath: lake, withIntermediateDirectories: true)
        _ = try FixtureLake(folder: lake)
        let server = try ServerProcess(dataDirectory: files.path + "/data")
        for page in Self.pages {
            let connection = try server.connect()
            let blocks = try Self.blocks(page)
            #expect(!blocks.isEmpty, "\(page) has no statements")
            for block in blocks {
                // As psql sends them: each statement, which ends with its line, by itself.
                let text = block.text.split(separator: "/data/lake", omittingEmptySubsequences: false).joined(separator: lake)
                if block.isShell {
                    let written = try CommandResult.run("/bin/sh", ["-ec", text])
                    #expect(written.status == 0, "\(block.place): \(written.output)")
                    continue
                }
                do {
                    for statement in text.components(separatedBy: ";\n") { _ = try connection.query(statement) }
                    #expect(!block.isRefused, "\(block.place) is not refused")
                } catch ClientError.server(let error) {
                    #expect(block.isRefused, "\(block.place): \(error)")
                    #expect(error.hint != nil || error.detail != nil, "\(block.place): no hint: \(error)")
                }
            }
            connection.close()
        }
    }

    @Test func theFunctionReferenceIsCurrent() throws {
        let root = BuiltExecutable.root
        let written = try CommandResult.run(root + "/scripts/function-reference", [BuiltExecutable.leibrix])
        let page = try String(contentsOfFile: root + "/docs/reference/functions.md", encoding: .utf8)
        let changed = Set(written.output.split(separator: "\n")).symmetricDifference(page.split(separator: "\n"))
        #expect(written.status == 0 && changed.isEmpty, "run make docs: \(changed.prefix(5))")
    }

    @Test(arguments: ["system-tables", "commands"])
    func aGeneratedReferenceIsCurrent(_ name: String) throws {
        let root = BuiltExecutable.root
        let written = try CommandResult.run(root + "/scripts/reference", [BuiltExecutable.leibrix, name])
        let page = try String(contentsOfFile: root + "/docs/reference/\(name).md", encoding: .utf8)
        let changed = Set(written.output.split(separator: "\n")).symmetricDifference(page.split(separator: "\n"))
        #expect(written.status == 0 && changed.isEmpty, "run make docs: \(changed.prefix(5))")
    }

    private static func blocks(_ page: String) throws -> [Block] {
        var blocks: [Block] = []
        var open: Block?
        let text = try String(contentsOfFile: "\(BuiltExecutable.root)/\(page).md", encoding: .utf8)
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            if line.hasPrefix("```") {
                if let block = open {
                    blocks.append(block)
                    open = nil
                } else if ["```sql", "```sql refused", "```sh sample"].contains(String(line)) {
                    open = Block(
                        place: "\(page).md:\(index + 1)", isRefused: line.hasSuffix("refused"),
                        isShell: line.hasSuffix("sample"), text: "")
                }
            } else {
                open?.text += line + "\n"
            }
        }
        return blocks
    }
}
