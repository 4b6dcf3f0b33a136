internal import Base
internal import Glibc
internal import Leibrix
internal import SQLSyntax

/// One of `leibrix`'s commands.
protocol Command: SendableMetatype {
    static var name: String { get }
    static var summary: String { get }
    /// What follows the name in the usage line.
    static var usage: String { get }
    static var flags: [Arguments.Flag] { get }
    /// What its first operand may be, where that is one of a few words.
    static var words: [String] { get }
    /// Whether the server's settings are flags of this command.
    static var takesSettings: Bool { get }
    /// Printed under the flags by --help.
    static var more: String { get }
    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32
}

extension Command {
    static var flags: [Arguments.Flag] { [] }
    static var words: [String] { [] }
    static var takesSettings: Bool { false }
    static var more: String { "" }
}

enum CommandLineTool {
    static let commands: [any Command.Type] = [
        UpCommand.self, CompareCommand.self, ExportCommand.self, PlanCommand.self, ApplyCommand.self,
        ServeCommand.self, DemoCommand.self, SQLCommand.self, StatusCommand.self, MasterCommand.self, WorkerCommand.self, GatewayCommand.self, ClusterCommand.self,
        BenchCommand.self, CheckConfigCommand.self, BackupCommand.self,
        VerifyCommand.self, RestoreCommand.self, GenerateCommand.self, VersionCommand.self,
        SetPasswordCommand.self, ResumeCommand.self, RefreshCommand.self,
    ]

    /// Commands that others of these start.
    static let hidden: [any Command.Type] = [TenantCommand.self, LoaderCommand.self]

    static func run(_ arguments: [String]) async -> Int32 {
        do throws(LeibrixError) {
            return try await dispatch(arguments)
        } catch {
            Console.error(error)
            return error.code == .configuration || error.code == .notSupported ? 2 : 1
        }
    }

    private static func dispatch(_ arguments: [String]) async throws(LeibrixError) -> Int32 {
        guard let name = arguments.first else {
            Console.write(overview, to: 2)
            return 2
        }
        if ["--help", "-h", "help"].contains(name) {
            Console.write(overview)
            return 0
        }
        if name == "--version" { return try VersionCommand.run(Arguments(parsing: [], flags: [], settings: false)) }
        guard let command = (commands + hidden).first(where: { $0.name == name }) else { throw unknown(name) }
        let parsed = try Arguments(parsing: Array(arguments.dropFirst()), flags: command.flags, settings: command.takesSettings)
        if parsed.wantsHelp {
            Console.write(
                HelpText.command(
                    command.usage.isEmpty ? name : "\(name) \(command.usage)", command.summary, flags: command.flags,
                    settings: command.takesSettings, more: command.more))
            return 0
        }
        return try await command.run(parsed)
    }

    private static func unknown(_ name: String) -> LeibrixError {
        return LeibrixError(
            .configuration, "there is no command \(name)",
            hint: suggestion(for: name, among: commands.map { $0.name }, what: "commands"))
    }

    private static var overview: String {
        """
        Leibrix: a lake's tables answer SQL in milliseconds, from one process.

        Usage: leibrix COMMAND [FLAGS]

        \(HelpText.table(commands.map { ($0.name, $0.summary) }))
        leibrix COMMAND --help tells more.

        """
    }
}
