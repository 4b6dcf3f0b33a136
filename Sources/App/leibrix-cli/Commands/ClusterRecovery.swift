// The words of `leibrix cluster` that may abandon data, and ask first.
internal import Base
internal import Catalog
internal import ClusterRestore
internal import Leibrix

struct ClusterRecovery {
    private let arguments: Arguments
    private let configuration: Configuration

    init(_ arguments: Arguments, _ configuration: Configuration) {
        (self.arguments, self.configuration) = (arguments, configuration)
    }

    func restore(_ source: String) throws(LeibrixError) {
        var request = RestoreRequest(source: source)
        (request.tenant, request.database) = (arguments.value("tenant"), arguments.value("database"))
        (request.isPartial, request.takesOver) = (arguments.has("partial"), arguments.has("take-over"))
        (request.savedFile, request.scratch) = (arguments.value("saved"), arguments.value("scratch") ?? request.scratch)
        if let text = arguments.value("to") {
            guard let micros = BackupText.micros(text) else {
                throw LeibrixError(
                    .configuration, "'\(text)' is no time", hint: "Write --to 2026-11-21T14:00:00Z (UTC).")
            }
            request.untilMicros = micros
        }
        let output = RestoreOutput(say: { Console.line($0) }, confirm: { confirm($0) })
        try RestoreRun(request, configuration, output).run()
    }

    /// Without a worker, the home is forgotten.
    func rehome(_ tenant: String, at worker: String?) throws(LeibrixError) {
        let database: String? = arguments.value("database")
        try ClusterControl(configuration).rehome(tenant, database: database, at: worker) {
            (owner, loss) throws(LeibrixError) in
            // An archive that is away must not prevent this.
            let archived: String? = try? ArchivedLoss.describe(database, of: owner, configuration)
            // Scripts that were written before it asked keep working. It deletes no copy.
            guard confirm(loss + [archived].compactMap(\.self), isAgreed: !Console.isTerminal(0)) else {
                throw RestoreRun.declined
            }
        }
        Console.line(worker.map { "The copy at \($0) is the home now." } ?? "The home begins again without tables.")
    }

    private func confirm(_ loss: [String], isAgreed: Bool = false) -> Bool {
        for line in loss { Console.line(line) }
        if isAgreed || arguments.has("yes") { return true }
        guard Console.isTerminal(0) else { return false }
        Console.write("Type yes to go on: ")
        return Console.readPiece() == Array("yes\n".utf8)
    }
}
