internal import Columnar
internal import Doorway
internal import Reactor

/// Sends `SessionReport`s to a client that has asked for them.
struct SessionReporter {
    private let session: any ReportingSession
    private var sent: SessionReport?

    init?(_ session: (any DoorSession)?, _ opening: SessionOpening) {
        guard opening.settings.contains(where: { $0.name == SessionReport.name }),
            let reporting = session as? any ReportingSession
        else { return nil }
        self.session = reporting
    }

    func report(parsed statement: PreparedStatement?, to output: ByteBuffer) {
        guard let statement else { return }
        output.parameterStatus(SessionReport.effectsName, session.mayHaveEffects(statement) ? "on" : "off")
        let places: [Int] = statement.parameterTypes.indices.filter { statement.parameterTypes[$0] == .timestampNanos }
        guard !places.isEmpty else { return }
        output.parameterStatus(SessionReport.nanosecondsName, places.map(String.init).joined(separator: ","))
    }

    mutating func reportChanges(to output: ByteBuffer) {
        let report: SessionReport = session.report
        if let message = report.message(since: sent) { output.parameterStatus(SessionReport.name, message) }
        sent = report
    }
}
