internal import Base
internal import Comparison
internal import Glibc
internal import Leibrix
internal import Platform
internal import PostgresClient

enum CompareCommand: Command {
    static let name: String = "compare"
    static let summary: String = "Run your queries on PostgreSQL and on Leibrix, and compare their answers and times."
    static let usage: String = "FILE --against URI [--server URI] [--html FILE] [--json]"
    static let flags: [Arguments.Flag] = [
        .init("against", placeholder: "URI", "PostgreSQL, as postgresql://USER@HOST:PORT/DATABASE."),
        .init("server", placeholder: "URI", "Leibrix. [postgresql://admin@127.0.0.1:5433/leibrix]"),
        .init("html", placeholder: "FILE", "Also write a report with a chart, as one page."),
        .init("json", "Print JSON instead of a table."),
        .init("format", placeholder: "FORMAT", "sql, stderr, csvlog or jsonlog. [detected]"),
        .init("database", placeholder: "NAME", "Take the log's statements in this database. [that of --against]"),
        .init("samples", placeholder: "COUNT", "Queries to run of each shape, up to 1000. [3]"),
        .init("learn", placeholder: "COUNT", "Runs at Leibrix between the two that are timed, up to 1000. [5]"),
        .init("timeout", placeholder: "TIME", "The limit for each query, up to 24h. [30s]"),
    ]
    static let more: String = """
        FILE is a SQL file or PostgreSQL's log; '-' is standard input. Only queries run, each in a READ ONLY transaction
        that is rolled back. PGPASSWORD is the password where an address has none; without either a terminal is asked.
        The exit code is 1 after a difference or a refusal, and 2 if nothing could be compared.
        """

    static func run(_ arguments: Arguments) -> Int32 {
        do { return try compare(arguments) } catch {
            Console.error(error as? LeibrixError ?? LeibrixError(.io, "\(error)", hint: "See both servers' logs."))
            return 2
        }
    }

    private static func compare(_ arguments: Arguments) throws -> Int32 {
        guard arguments.operands.count == 1, let against = arguments.value("against") else {
            throw LeibrixError(
                .configuration, "compare takes one file, and --against",
                hint: "For example leibrix compare queries.sql --against postgresql://user@host/db")
        }
        func option<Value>(_ name: String, takes: String, _ parse: (String) -> Value?) throws -> Value? {
            guard let text = arguments.value(name) else { return nil }
            if let value = parse(text) { return value }
            throw LeibrixError(.configuration, "--\(name) does not take '\(text)'", hint: "It takes \(takes).")
        }
        func within(_ range: ClosedRange<Int>, _ number: Int?) -> Int? {
            number.flatMap { range.contains($0) ? $0 : nil }
        }
        let format: InputFormat? = try option("format", takes: "sql, stderr, csvlog or jsonlog", InputFormat.init)
        let samples: Int = try option("samples", takes: "1 to 1000") { within(1...1_000, Int($0)) } ?? 3
        let runs: Int = try option("learn", takes: "0 to 1000") { within(0...1_000, Int($0)) } ?? 5
        let timeoutMS: Int =
            try option("timeout", takes: "1ms to 24h") { within(1...86_400_000, Quantity.milliseconds($0)) } ?? 30_000
        var source = try ConnectionURI(parsing: against, defaults: .postgres)
        if source.database.isEmpty { source.database = source.user }
        let (path, bar): (String, ProgressBar) = (arguments.operands[0], ProgressBar())
        defer { bar.clear() }
        guard arguments.value("html").map(Files.absolute) != Files.absolute(path) else {
            throw LeibrixError(.configuration, "--html would overwrite the input", hint: "Name another file.")
        }
        let input: () throws -> [UInt8] = try reader(of: path, bar)
        let run = ComparisonRun(
            postgres: try server(source, isLeibrix: false, timeoutMS: timeoutMS),
            leibrix: try server(
                ConnectionURI(parsing: arguments.value("server") ?? ""), isLeibrix: true, timeoutMS: timeoutMS),
            learningRuns: runs)
        var workload = Workload(database: arguments.value("database") ?? source.database, samplesMax: samples)
        try workload.read(format: format, from: input)
        let report: Report = try run.run(workload, input: path == "-" ? "standard input" : path, progress: bar.show)
        bar.clear()
        Console.line(
            arguments.has("json") ? report.json : report.lines.map(TerminalText.escaped).joined(separator: "\n"))
        if let page = arguments.value("html") { try Files.replace(Files.absolute(page), with: Array(report.html.utf8)) }
        guard !report.isEmpty else {
            throw LeibrixError(
                .configuration, "the input has no query that could be compared",
                hint:
                    "A log needs log_min_duration_statement = 0 and English messages. See also --database and --format."
            )
        }
        return report.hasFailures ? 1 : 0
    }

    /// Reads in order and never seeks, so that a pipe will do.
    private static func reader(of path: String, _ bar: ProgressBar) throws -> () throws -> [UInt8] {
        let size: Int = Files.status(path)?.size ?? 0
        var done: Int = 0
        func next(_ descriptor: Int32) throws -> [UInt8] {
            bar.show("reading", done, size)
            var piece = [UInt8](repeating: 0, count: Console.pieceBytes)
            let count: Int = unsafe Glibc.read(descriptor, &piece, Console.pieceBytes)
            guard count >= 0 else { throw LeibrixError.io("read", path) }
            done += count
            return Array(piece[..<count])
        }
        if path == "-" { return { try next(STDIN_FILENO) } }
        let file: File = try File(path, .read)
        return { try next(file.descriptor) }
    }

    private static func server(_ address: ConnectionURI, isLeibrix: Bool, timeoutMS: Int) throws -> ReadOnlyServer {
        var uri: ConnectionURI = address
        let name: String = "\(uri.user)@\(uri.host):\(uri.port)/\(uri.database)"
        return try ReadOnlyServer(name: name, isLeibrix: isLeibrix, timeoutMS: timeoutMS) {
            do throws(ClientError) { return try ShellConnection.open(&uri, application: "leibrix compare") } catch {
                var failure: LeibrixError = uri.failure(error)
                failure.message = "\(isLeibrix ? "Leibrix" : "PostgreSQL"): \(failure.message)"
                if failure.code == .io {
                    failure.hint = "Check the address of \(isLeibrix ? "--server" : "--against")."
                }
                throw failure
            }
        }
    }
}

/// On standard error, if that is a terminal.
private final class ProgressBar {
    private static let width: Int = 30
    private let isShown: Bool = Console.isTerminal(2)
    private var last: String = ""

    /// `total` is 0 for a pipe, whose size is not known.
    func show(_ phase: String, _ done: Int, _ total: Int) {
        guard total > 0 else { return draw("\(phase): \(done >> 20) MiB") }
        let percent: Int = min(done, total) * 100 / total
        let filled: Int = percent * Self.width / 100
        draw(
            String(repeating: "█", count: filled) + String(repeating: "░", count: Self.width - filled)
                + " \(percent)% \(phase)")
    }

    func clear() { draw("") }

    private func draw(_ text: String) {
        if isShown, exchange(&last, with: text) != text { Console.write("\r\u{1B}[K" + text, to: 2) }
    }
}
