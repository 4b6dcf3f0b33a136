// libleibrix.so from C and Python. A build of single test targets makes no products, so it does not have the library.
import Foundation
import Testing

@Suite(.enabled(if: ProcessInfo.processInfo.environment["LEIBRIX_ONLY"] == nil, "LEIBRIX_ONLY builds no library"))
struct SharedLibraryTests {
    private let library = URL(filePath: BuiltExecutable.leibrix).deletingLastPathComponent().path + "/libleibrix-c.so"

    @Test func fromC() throws {
        try run("c_library.py", [library, "\(BuiltExecutable.root)/Sources/Native/CLeibrix/include"])
    }

    @Test func fromPython() throws { try run("python_package.py", []) }

    private func run(_ script: String, _ arguments: [String]) throws {
        let folder = TemporaryFolder("embedding")
        defer { folder.remove() }
        let command = [
            "LIBLEIBRIX_PATH=\(library)", "PYTHONPATH=\(ClientTests.folder)/support:\(BuiltExecutable.root)/python",
            BuiltExecutable.python("venv-lake"), "-B", "\(ClientTests.folder)/embedding/\(script)",
        ]
        let result = try CommandResult.run("/usr/bin/env", command + arguments + [folder.path], seconds: 600)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }
}
