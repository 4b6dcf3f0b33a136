// The workflow that builds and tests in containers.
import Foundation
import Testing

private func isInstalled(_ tool: String) -> Bool {
    FileManager.default.isExecutableFile(atPath: "\(BuiltExecutable.root)/.deps/\(tool)")
}

@Suite(.serialized) struct ContainerTests {
    @Test(.enabled(if: isInstalled("actionlint/bin/actionlint"), "needs actionlint, which micromamba installs"))
    func workflow() throws {
        let root = BuiltExecutable.root
        let result = try CommandResult.run(
            "\(root)/.deps/actionlint/bin/actionlint", ["\(root)/.github/workflows/ci.yml"])
        #expect(result.status == 0, "\(result.output)")
    }
}
