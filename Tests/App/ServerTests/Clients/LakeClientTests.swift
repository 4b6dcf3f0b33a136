// From a lake to a first query, as users get there. Each script starts servers of its own.
import Testing

@Suite struct LakeClientTests {
    @Test(
        arguments: scriptCases([
            "lake_formats", "text_files", "file_faults", "dataset_ddl", "quick_start", "clouds", "engines",
            "jdbc_source", "spreadsheets", "dataset_keys",
        ]))
    func script(name: String) throws {
        let folder = TemporaryFolder(name)
        let result = try CommandResult.run(
            BuiltExecutable.python("venv-lake"),
            ["\(ClientTests.folder)/sources/\(name).py", BuiltExecutable.leibrix, folder.path],
            environment: ["PYTHONDONTWRITEBYTECODE": "1"], seconds: 1_800)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }
}
