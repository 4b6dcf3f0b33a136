// Quotas, tenants on workers, and failures, as a client sees them. Each script starts its own server or cluster.
import Testing

@Suite(.serialized) struct ClusterScriptTests {
    @Test(
        arguments: scriptCases([
            "tenant_quotas", "cluster_tenants", "cluster_failures", "cluster_databases", "cluster_replicas",
            "cluster_spread", "cluster_hangs", "cluster_manual",
        ]))
    func allChecksHold(script: String) throws {
        let folder = TemporaryFolder("cluster")
        let arguments = ["-B", "\(ClientTests.folder)/cluster/\(script).py", BuiltExecutable.leibrix, folder.path]
        let result = try CommandResult.run(BuiltExecutable.python("venv-lake"), arguments)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }
}
