// The files in deploy/, run as processes, and what an orchestrator needs of a server.
import Foundation
import Testing

private func isInstalled(_ tool: String) -> Bool {
    FileManager.default.isExecutableFile(atPath: "\(BuiltExecutable.root)/.deps/\(tool)")
}

@Suite(.serialized) struct ContainerTests {
    private func expectAll(_ script: String) throws {
        let folder = TemporaryFolder("containers")
        let arguments = ["-B", "\(ClientTests.folder)/containers/\(script).py", BuiltExecutable.leibrix, folder.path]
        let result = try CommandResult.run(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }

    @Test func server() throws { try expectAll("orchestrated_server") }

    @Test(.enabled(if: isInstalled("helm/bin/helm"), "needs Helm, which micromamba installs"))
    func chart() throws { try expectAll("chart") }

    @Test(.enabled(if: isInstalled("compose/bin/docker-compose"), "needs Docker Compose, which micromamba installs"))
    func compose() throws { try expectAll("compose") }

    @Test(.enabled(if: isInstalled("actionlint/bin/actionlint"), "needs actionlint, which micromamba installs"))
    func workflow() throws {
        let root = BuiltExecutable.root
        let result = try CommandResult.run(
            "\(root)/.deps/actionlint/bin/actionlint", ["\(root)/.github/workflows/ci.yml"])
        #expect(result.status == 0, "\(result.output)")
    }
}
