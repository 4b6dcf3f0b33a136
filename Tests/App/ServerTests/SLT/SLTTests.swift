// Every .slt file under Tests/slt, over the wire. LEIBRIX_SLT=NAME runs those whose path holds NAME.
import Foundation
import Testing

@Suite struct SLTTests {
    static let folder = BuiltExecutable.root + "/Tests/slt"
    static let files: [String] = {
        let only = ProcessInfo.processInfo.environment["LEIBRIX_SLT"]
        let all = (try? FileManager.default.subpathsOfDirectory(atPath: folder)) ?? []
        return all.filter { $0.hasSuffix(".slt") && (only.map($0.contains) ?? true) }.sorted()
    }()

    /// scripts/test spreads the files over processes: with TEST_SLT_PART=2/4 this one has the second of every four.
    private static let ownFiles: [String] = {
        let text = ProcessInfo.processInfo.environment["TEST_SLT_PART"] ?? "1/1"
        let part = text.split(separator: "/").compactMap { Int($0) }
        return stride(from: part[0] - 1, to: files.count, by: part[1]).map { files[$0] }
    }()

    @Test(arguments: SLTTests.ownFiles)
    func file(_ name: String) throws {
        let path = "\(SLTTests.folder)/\(name)"
        let file = try SLTFile(path: path, text: String(contentsOfFile: path, encoding: .utf8))
        if SLTUpdate.isOn {
            report(SLTUpdate.rewrite(file, oracle: try SLTTests.oracle()))
            return
        }
        let shared = try SharedServer.get()
        var runner = SLTRunner(file: file) { try shared.server.connect() }
        report(runner.run())
    }

    private func report(_ failures: [SLTFailure]) {
        let list = failures.prefix(20).map { "\($0)".replacingOccurrences(of: BuiltExecutable.root + "/", with: "") }.joined(separator: "\n")
        #expect(failures.isEmpty, "\(failures.count) records differ:\n\(list)")
    }

    @Test func thereAreEnough() throws {
        guard ProcessInfo.processInfo.environment["LEIBRIX_SLT"] == nil else { return }
        var records = 0
        for name in SLTTests.files where records < 300 {
            records += try SLTFile(path: name, text: String(contentsOfFile: "\(SLTTests.folder)/\(name)", encoding: .utf8)).records.count
        }
        #expect(records >= 300)
    }

    /// The files share a server, where functions of one name are overloads of each other whatever their schemas.
    @Test func noTwoFilesCreateAFunctionOfOneName() throws {
        let creation = try NSRegularExpression(
            pattern: #"^statement ok\ncreate (?:or replace )?(?:function|procedure) (?:\w+\.)?(\w+)"#,
            options: [.caseInsensitive, .anchorsMatchLines])
        var creators: [String: Set<String>] = [:]
        for file in SLTTests.files {
            let text = try NSString(
                contentsOfFile: "\(SLTTests.folder)/\(file)", encoding: String.Encoding.utf8.rawValue)
            for match in creation.matches(in: String(describing: text), range: NSRange(0..<text.length)) {
                creators[text.substring(with: match.range(at: 1)).lowercased(), default: []].insert(file)
            }
        }
        #expect(creators.filter { $0.value.count > 1 } == [:])
    }

    private static let updateLake = Result {
        let folder = NSTemporaryDirectory() + "leibrix-slt-lake"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        return try FixtureLake(folder: folder)
    }

    private static func oracle() throws -> Oracle { try Oracle(updateLake.get()) }
}
