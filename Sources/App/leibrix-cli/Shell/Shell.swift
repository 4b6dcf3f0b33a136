// Statements and commands to results, whether typed, from a file or from -c.
internal import Base
internal import DuckDBKit
internal import Leibrix
internal import Platform
internal import PostgresClient

final class Shell {
    let connection: ShellConnection
    var format: OutputFormat
    var isTiming = false
    var isExpanded = false
    /// Whether the end of the session was asked for.
    private(set) var isOver = false
    private(set) var hasFailed = false
    /// Set after statements that made or dropped something.
    var catalogChanged: () -> Void = {}
    private var output: String?
    private var inputDepth = 0
    static let inputDepthMax = 16

    init(_ connection: ShellConnection, format: OutputFormat) {
        self.connection = connection
        self.format = format
    }

    /// Runs a text of statements and commands. Stops at the first failure when `stopping`. `rows` are those of COPY … FROM STDIN; without
    /// them they are the lines behind the statement.
    func run(text: String, stopping: Bool, rows: RowSource? = nil) {
        var buffer = StatementBuffer()
        let lines = ScriptLines(text)
        let rows = rows ?? .lines(lines)
        while let line = lines.next() {
            if buffer.isEmpty, line.trimmed.hasPrefix("\\") {
                command(line.trimmed, rows: rows)
            } else {
                for statement in buffer.add(line) where !(stopping && hasFailed) { execute(statement, rows: rows) }
            }
            if isOver || (stopping && hasFailed) { return }
        }
        for statement in buffer.takeRest() where !(stopping && hasFailed) { execute(statement, rows: rows) }
    }

    func execute(_ sql: String, rows: RowSource = .none) { execute(sql, copying: CopyStreams(next: rows.pieces())) }

    func execute(_ sql: String, copying: CopyStreams) {
        let start = Clock.system.monotonicNanos()
        do throws(ClientError) {
            let results = try connection.run(sql, copying: copying)
            let elapsed = Clock.system.monotonicNanos() - start
            notices(sql)
            for result in results { show(result) }
            if isTiming { Console.line("Time: \(Self.milliseconds(elapsed)) ms") }
        } catch {
            notices(sql)
            hasFailed = true
            Console.write(ErrorText.text(error, statement: sql), to: 2)
            if case .connection = error { reconnect() }
        }
    }

    private func show(_ result: StatementResult) {
        if !result.copied.isEmpty { emit(String(decoding: result.copied, as: UTF8.self)) }
        if !result.fields.isEmpty {
            emit(format.text(result, expanded: isExpanded))
        } else if !result.tag.isEmpty, format == .table {
            Console.line(result.tag)
        }
        if ["CREATE", "DROP", "ALTER"].contains(where: result.tag.hasPrefix) { catalogChanged() }
    }

    private func notices(_ sql: String) {
        for notice in connection.takeNotices() { Console.write(ErrorText.text(.server(notice), statement: sql), to: 2) }
    }

    private func reconnect() {
        do throws(ClientError) {
            try connection.reopen()
            Console.write("leibrix: connected again\n", to: 2)
        } catch {
            isOver = true
        }
    }

    private func emit(_ text: String) {
        guard let output else { return Console.write(text) }
        do throws(LeibrixError) {
            let file = try File(output, .write)
            let bytes = Array(text.utf8)
            try unsafe file.write(bytes.span.bytes, at: file.size())
        } catch {
            fail(error)
        }
    }

    func fail(_ error: LeibrixError) {
        hasFailed = true
        Console.error(error)
    }

    static func milliseconds(_ nanos: UInt64) -> String {
        let micros = nanos / 1_000
        return "\(micros / 1_000).\(padded(Int(micros % 1_000), 3))"
    }
}

extension Shell {
    func command(_ line: String, rows: RowSource = .none) {
        do throws(LeibrixError) {
            let command = try MetaCommand(parsing: line)
            if case .copy(let copy) = command { return try perform(copy, rows) }
            try perform(command)
        } catch {
            fail(error)
        }
    }

    private func perform(_ command: MetaCommand) throws(LeibrixError) {
        if let query = command.query { return try describe(command, query) }
        switch command {
        case .timing(let value):
            isTiming = try toggled(isTiming, value)
            Console.line("Timing is \(isTiming ? "on" : "off").")
        case .expanded(let value):
            isExpanded = try toggled(isExpanded, value)
            Console.line("Expanded display is \(isExpanded ? "on" : "off").")
        case .output(let path):
            output = path
            if let path { _ = try File(path, .create) }
        case .input(let path): try runFile(path, stopping: false)
        case .format(nil): Console.line(format.rawValue)
        case .format(let name?):
            guard let chosen = OutputFormat(rawValue: name) else {
                throw LeibrixError(
                    .invalidOption, "there is no format \(name)", hint: "Choose table, csv, spreadsheet or json.")
            }
            format = chosen
        case .connect(let words): try connect(words)
        case .password(let user): try changePassword(of: user ?? connection.uri.user)
        case .help: Console.write(MetaCommand.helpText)
        case .quit: isOver = true
        default: break
        }
    }

    private func describe(_ command: MetaCommand, _ query: String) throws(LeibrixError) {
        do throws(ClientError) {
            let results = try connection.run(query)
            guard case .describe(let name?) = command else {
                for result in results { emit(format.text(result, expanded: isExpanded)) }
                return
            }
            guard let columns = results.first, !columns.rows.isEmpty else { throw ClientError.unexpected("there is no relation \(name)") }
            if format == .table { emit("Relation \(name)\n") }
            emit(format.text(columns, expanded: isExpanded))
            // Keys, indexes and references are lines of their own, as far as there are any.
            for result in results.dropFirst() where format == .table && !result.rows.isEmpty {
                emit("\(result.fields[0].name):\n" + result.textRows.map { "    \($0[0] ?? "")\n" }.joined())
            }
        } catch {
            if case .unexpected(let message) = error { throw LeibrixError(.undefinedRelation, message, hint: "\\d lists relations.") }
            Console.write(ErrorText.text(error, statement: query), to: 2)
            throw LeibrixError(.internal, "the catalog could not be read")
        }
    }

    /// DATABASE USER HOST PORT, each `-` or left out to stay as it is, or an address.
    private func connect(_ words: [String]) throws(LeibrixError) {
        var uri = connection.uri
        if let address = words.first, address.contains("://") {
            uri = try ConnectionURI(parsing: address)
        } else {
            func given(_ place: Int) -> String? { words.count > place && words[place] != "-" ? words[place] : nil }
            if let database = given(0) { uri.database = database }
            if let user = given(1), user != uri.user { (uri.user, uri.password) = (user, Environment.variables["PGPASSWORD"]) }
            if let host = given(2) { uri.host = host }
            if let port = given(3) {
                guard let number = UInt16(port) else { throw LeibrixError(.invalidOption, "'\(port)' is no port") }
                uri.port = Int(number)
            }
        }
        do throws(ClientError) { try connection.connect(to: uri) } catch { throw uri.failure(error) }
        catalogChanged()
        Console.line("Connected to database \(uri.database) as user \(uri.user).")
    }

    private func changePassword(of user: String) throws(LeibrixError) {
        guard let new = PasswordPrompt.read(asking: "New password for user \(user): "), let again = PasswordPrompt.read(asking: "Once more: ") else {
            throw LeibrixError(.invalidOption, "a password is typed at a terminal", hint: "ALTER USER … PASSWORD '…' changes it from a script.")
        }
        guard new == again else { throw LeibrixError(.invalidOption, "the two differ", hint: "Nothing was changed.") }
        execute("ALTER USER \(sqlIdentifier(user)) PASSWORD \(sqlString(new))")
    }

    private func toggled(_ now: Bool, _ value: String?) throws(LeibrixError) -> Bool {
        switch value?.lowercased() {
        case nil: return !now
        case "on"?: return true
        case "off"?: return false
        default: throw LeibrixError(.invalidOption, "'\(value!)' is neither on nor off")
        }
    }

    func runFile(_ path: String, stopping: Bool) throws(LeibrixError) {
        guard inputDepth < Self.inputDepthMax else { throw LeibrixError(.limitExceeded, "files run each other \(Self.inputDepthMax) deep") }
        inputDepth += 1
        defer { inputDepth -= 1 }
        run(text: String(decoding: try Files.read(path), as: UTF8.self), stopping: stopping)
    }
}
