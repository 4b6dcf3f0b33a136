internal import Base
internal import Leibrix
internal import PostgresClient
internal import Provisioning

enum ExportCommand: Command {
    static let name: String = "export"
    static let summary: String = "Writes a server's definitions to a folder, as SQL with a file for each object."
    static let usage: String = "FOLDER [URI]"
    static let flags: [Arguments.Flag] = [
        tenantFlag, Arguments.Flag("overwrite", "Replace the files that the folder has, and keep their variables."),
    ]
    static let more: String = connectionHelp

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let deployment: Deployment = try deployment(arguments)
        let (count, variables) = try deployment.hidingVariables { () throws(LeibrixError) in
            try deployment.export(overwrites: arguments.has("overwrite"))
        }
        Console.line("Exported \(count) files to \(arguments.operands[0]).")
        if !variables.isEmpty {
            Console.line("Set these secrets for plan and apply: \(variables.joined(separator: " "))")
        }
        return 0
    }
}

enum PlanCommand: Command {
    static let name: String = "plan"
    static let summary: String = "Shows what apply would change, and who would gain access."
    static let usage: String = "FOLDER [URI]"
    static let flags: [Arguments.Flag] = [
        tenantFlag, Arguments.Flag("prune", "Also drop what the files do not have."),
        Arguments.Flag(
            "ignore-schema", placeholder: "NAME", repeats: true,
            "Leave alone what the files do not have in this schema."),
    ]
    static let more: String =
        "The exit code is 0 if the server matches the files, 3 if it differs, and 1 or 2 after an error.\n"
        + connectionHelp

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let plans: [TenantPlan] = try show(try deployment(arguments), options(arguments)).map(\.plan)
        Console.line(PlanReport.summary(plans, isDone: false))
        return plans.contains(where: \.hasDrift) ? 3 : 0
    }

    static func options(_ arguments: Arguments) -> PlanOptions {
        var options = PlanOptions()
        (options.prunes, options.ignoredSchemas) = (arguments.has("prune"), values(of: "ignore-schema", arguments))
        return options
    }

    static func show(_ deployment: Deployment, _ options: PlanOptions) throws(LeibrixError) -> [Deployment.Planned] {
        let plans: [Deployment.Planned] = try deployment.hidingVariables { () throws(LeibrixError) in
            try deployment.plan(options)
        }
        for planned in plans { Console.write(PlanReport.text(planned.plan, planned.files)) }
        return plans
    }
}

enum ApplyCommand: Command {
    static let name: String = "apply"
    static let summary: String = "Changes a server until it matches a folder of definitions."
    static let usage: String = "FOLDER [URI]"
    static let flags: [Arguments.Flag] =
        PlanCommand.flags + [
            Arguments.Flag("discard-state", "Allow dropping or replacing tenants, sources, streams and sinks.")
        ]
    static let more: String = "After a failure or an interruption, run it again.\n" + connectionHelp

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let (deployment, options) = (try deployment(arguments), PlanCommand.options(arguments))
        let plans: [Deployment.Planned] = try PlanCommand.show(deployment, options)
        try deployment.hidingVariables { () throws(LeibrixError) in
            try deployment.apply(plans, options, discardsState: arguments.has("discard-state"))
        }
        Console.line(PlanReport.summary(plans.map(\.plan), isDone: true))
        return 0
    }
}

private let tenantFlag = Arguments.Flag("tenant", placeholder: "NAME", repeats: true, "Only this tenant.")
private let connectionHelp: String = """
    URI and PGPASSWORD are as for leibrix sql. The server's administrator reaches all tenants, and a tenant's their own.
    '${NAME}' in a file stands for the variable NAME of this environment.
    """

private func values(of flag: String, _ arguments: Arguments) -> Set<String> {
    Set(arguments.given.filter { $0.name == flag }.map(\.value))
}

private func deployment(_ arguments: Arguments) throws(LeibrixError) -> Deployment {
    guard (1...2).contains(arguments.operands.count) else {
        throw LeibrixError(.configuration, "name one folder, and at most one address", hint: "--help shows the usage.")
    }
    var login = arguments.operands.count == 2 ? try ConnectionURI(parsing: arguments.operands[1]) : ConnectionURI()
    guard login.database == ConnectionURI().database else {
        throw LeibrixError(
            .configuration, "a configuration covers a tenant's first database",
            hint: "Leave the database out of the address.")
    }
    let folder = ConfigurationFolder(arguments.operands[0])
    return try Deployment(folder, variables: Environment.variables, only: values(of: "tenant", arguments)) {
        (tenant) throws(LeibrixError) in
        var uri: ConnectionURI = login
        if let tenant { uri.user += "@" + tenant }
        let session = try ProvisioningSession(&uri)
        // A password that was typed serves the other tenants too.
        login.password = uri.password
        return session
    }
}

private final class ProvisioningSession: ServerSession {
    private let connection: PostgresConnection

    init(_ uri: inout ConnectionURI) throws(LeibrixError) {
        do throws(ClientError) { connection = try ShellConnection.open(&uri, application: "leibrix apply") } catch {
            throw uri.failure(error)
        }
    }

    func run(_ sql: String) throws(LeibrixError) -> [[String?]] {
        defer {
            for notice in connection.takeNotices() where notice.severity == "WARNING" {
                Console.write("leibrix: warning: \(notice.message)\n", to: 2)
            }
        }
        do throws(ClientError) { return try connection.query(sql).last?.textRows ?? [] } catch {
            guard let refusal = error.server else {
                throw LeibrixError(.io, "\(error)", hint: "Run the command again.")
            }
            let message: String = refusal.message + (refusal.detail.map { ": " + $0 } ?? "")
            throw LeibrixError(
                refusal.routine.map { ErrorCode(rawValue: $0) } ?? .internal, message, hint: refusal.hint)
        }
    }

    func close() { connection.close() }
}
