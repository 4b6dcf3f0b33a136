package import Base
package import Platform
internal import SQLSyntax

extension QueryLog {
    private static let verbsWithoutSecrets: Set<String> = [
        "select", "with", "values", "table", "from", "insert", "update", "delete", "merge", "declare", "execute",
    ]

    /// Keeps a statement that failed before it had a plan, and so never got a record of its own.
    package func noteRefusal(of sql: String, _ error: LeibrixError, _ session: SessionIdentity, _ clock: Clock) {
        guard let lexed = try? SQLText(sql) else { return }
        let verb: String = lexed.tokens.first { $0.kind == .word }.map(lexed.lowered) ?? ""
        // Secrets cannot be found in a definition that is not understood, and a syntax error may quote one.
        // A text that could not be split may have such a definition after its first statement.
        let isSingle: Bool = !lexed.tokens.dropLast(2).contains { $0.kind == .semicolon }
        let isShown: Bool = isSingle && Self.verbsWithoutSecrets.contains(verb)
        let text: String = ParsedQuery.shortened(isShown ? sql : verb.uppercased() + " …")
        let reason: String = (isShown ? error : LeibrixError(error.code, "the statement was refused")).description
        let micros: Int64 = clock.wallMicros()
        let record: QueryRecord = begin { id in
            QueryRecord(
                id: id, session: session.number, user: session.user, tenant: session.tenant, door: session.door,
                subject: session.subject, text: text, fingerprint: Fingerprint(lexed).hexadecimal, micros: micros,
                nanos: clock.monotonicNanos(), reader: session.reader)
        }
        let outcome: QueryRecord.Outcome = [.cancelled, .statementTimeout].contains(error.code) ? .cancelled : .failed
        record.update { ($0.outcome, $0.endedMicros, $0.error) = (outcome, micros, reason) }
        _ = end(record)
    }
}
