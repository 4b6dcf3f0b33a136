// Flight SQL and MySQL by real clients. Each script starts the server or the cluster that it needs.
import Testing

@Suite(.serialized) struct ProtocolTests {
    private static let deployments = ["serve", "tenant", "gateway"]

    private func expectPassing(_ script: String, _ environment: String, _ arguments: String...) throws {
        let command = ["-B", "\(ClientTests.folder)/\(script)", BuiltExecutable.leibrix] + arguments
        let result = try CommandResult.run(BuiltExecutable.python(environment), command)
        #expect(result.status == 0, "\(result.output)")
    }

    @Test(arguments: deployments) func flightSQL(_ kind: String) throws {
        try expectPassing("drivers/flight_sql.py", "venv-clients", kind)
    }

    @Test(arguments: deployments) func mysqlClients(_ kind: String) throws {
        try expectPassing("mysql/mysql_clients.py", "venv-mysql", kind)
    }

    @Test func queriesHaveMySQLsAnswers() throws { try expectPassing("mysql/bi_answers.py", "venv-mysql") }
}
