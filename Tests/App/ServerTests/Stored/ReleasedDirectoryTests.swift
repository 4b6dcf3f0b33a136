// Data directories that the releases after 0.1.0 wrote open whole.
import Testing

@Suite struct ReleasedDirectoryTests {
    @Test func allOpenWhole() throws {
        let folder = TemporaryFolder("released")
        let arguments = ["-B", "\(ClientTests.folder)/server/released_data.py", BuiltExecutable.leibrix, folder.path]
        let result = try CommandResult.run(BuiltExecutable.python("venv-lake"), arguments, seconds: 600)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }
}
