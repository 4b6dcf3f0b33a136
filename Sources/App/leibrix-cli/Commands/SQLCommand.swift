internal import Base
internal import Glibc
internal import Leibrix
internal import Platform
internal import PostgresClient

enum SQLCommand: Command {
    static let name = "sql"
    static let summary = "Shell: statements to a running server over the PostgreSQL protocol."
    static let usage = "[URI] [-c STATEMENTS | -f FILE]"
    static let flags = [
        Arguments.Flag("command", short: "c", placeholder: "STATEMENTS", repeats: true, "Run these and end; may be given more than once."),
        Arguments.Flag("file", short: "f", placeholder: "FILE", repeats: true, "Run a file and end; '-' is standard input."),
        Arguments.Flag("format", placeholder: "FORMAT", "table, csv, spreadsheet or json. [table]"),
        Arguments.Flag("timing", "Show how long each statement took."),
    ]
    static let more = """
        URI is postgresql://USER@HOST:PORT/DATABASE or HOST:PORT; postgresql://admin@127.0.0.1:5433/leibrix by default.
        ?sslmode=disable, prefer (the default), require or verify-full (with sslrootcert=FILE) says whether to encrypt.
        With -c and -f the first failure ends the run with exit code 1. PGPASSWORD is the password where the
        address has none; without either a terminal is asked. COPY … FROM STDIN takes its rows from standard input with -c, and from
        the lines behind it in a file. LEIBRIX_HISTORY names the history file.
        """

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        guard arguments.operands.count <= 1 else {
            throw LeibrixError(.configuration, "what is '\(arguments.operands[1])'?", hint: "There is one address; statements are given with -c.")
        }
        let uri = if let text = arguments.operands.first { try ConnectionURI(parsing: text) } else { ConnectionURI() }
        guard let format = OutputFormat(rawValue: arguments.value("format") ?? "table") else {
            throw LeibrixError(
                .configuration, "there is no format \(arguments.value("format") ?? "")",
                hint: "Choose table, csv, spreadsheet or json.")
        }
        let shell = Shell(try connect(uri), format: format)
        defer { shell.connection.close() }
        shell.isTiming = arguments.has("timing")
        let running = shell.connection.running
        Signals.handle([.interrupt]) { _ in if !running.cancel() { endProcess(130) } }
        let work = arguments.given.filter { $0.name == "command" || $0.name == "file" }
        if work.isEmpty, Console.isTerminal(0), Console.isTerminal(1) { return shell.interact() }
        for (kind, value) in work.isEmpty ? [("file", "-")] : work {
            if kind == "command" {
                shell.run(text: value, stopping: true, rows: .standardInput)
            } else if value == "-" {
                shell.run(text: Console.readInput(), stopping: true)
            } else {
                try shell.runFile(value, stopping: true)
            }
            if shell.hasFailed { return 1 }
        }
        return 0
    }

    static func connect(_ uri: ConnectionURI) throws(LeibrixError) -> ShellConnection {
        do throws(ClientError) {
            return try ShellConnection(uri, watching: Console.isTerminal(2))
        } catch {
            throw uri.failure(error)
        }
    }
}
