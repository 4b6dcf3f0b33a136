internal import Base
internal import Leibrix
internal import Platform
internal import PostgresClient
internal import RefreshRules

enum RefreshCommand: Command {
    static let name = "refresh"
    static let summary = "Publish the new rows of datasets, all or none, and print a receipt."
    static let usage = "[URI] NAME[@SNAPSHOT]… [--full] [--force] [--json]"
    static let flags = [
        Arguments.Flag("full", "Read all of each source."),
        Arguments.Flag("force", "Accept a shrink beyond max_shrink. For administrators."),
        Arguments.Flag("json", "Print the receipt, or the error, as one JSON object."),
    ]
    static let more = """
        URI and PGPASSWORD are those of leibrix sql. NAME is a dataset as leibrix.datasets lists it. With @SNAPSHOT the
        refresh waits for that snapshot of its source, and publishes it. The exit code is 0 when all are published, 1
        when the refresh has failed or its outcome is unknown, and 2 for a mistake in the command line.
        """

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        var operands: ArraySlice<String> = arguments.operands[...]
        let address: String? = operands.first?.contains(":") == true ? operands.popFirst() : nil
        let uri: ConnectionURI = if let address { try ConnectionURI(parsing: address) } else { ConnectionURI() }
        guard !operands.isEmpty else {
            throw LeibrixError(.configuration, "no dataset is named", hint: "Write leibrix refresh orders customers.")
        }
        let targets: [RefreshRequest.Target] = operands.map { operand in
            guard let at = operand.lastIndex(of: "@") else { return .init(operand) }
            return .init(String(operand[..<at]), snapshot: String(operand[at...].dropFirst()))
        }
        let request = RefreshRequest(targets, isFull: arguments.has("full"), acceptsShrink: arguments.has("force"))
        do throws(ClientError) {
            let connection = try ShellConnection(uri, watching: Console.isTerminal(2))
            defer { connection.close() }
            let running: RunningStatement = connection.running
            Signals.handle([.interrupt]) { _ in if !running.cancel() { endProcess(130) } }
            for result in try connection.run(request.statement) {
                let receipts: JSON = ["datasets": .array(result.textRows.map(RefreshReceipt.json(ofTexts:)))]
                Console.write(
                    arguments.has("json") ? receipts.text() + "\n" : OutputFormat.table.text(result, expanded: false))
            }
            return 0
        } catch {
            if arguments.has("json") { Console.line(json(error).text()) }
            Console.write(ErrorText.text(error, statement: request.statement), to: 2)
            return 1
        }
    }

    private static func json(_ error: ClientError) -> JSON {
        guard case .server(let error) = error else { return ["error": .string("\(error)"), "sqlstate": "08006"] }
        return ["error": .string(error.message), "sqlstate": .string(error.sqlState), "hint": .optional(error.hint)]
    }
}
