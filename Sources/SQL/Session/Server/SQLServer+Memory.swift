internal import Platform

extension SQLServer {
    private var statementsInEngine: [StatementControl] {
        registry.all.compactMap { session in session.status.withLock { $0.control } }.filter(\.isInEngine)
    }

    package var hasStatementInEngine: Bool { !statementsInEngine.isEmpty }

    /// Fails the statement with 53200 during which the engine's memory has grown the most.
    package func stopLargestStatement() {
        let sized = statementsInEngine.map { (control: $0, bytes: $0.currentMemoryBytes) }
        sized.max { $0.bytes < $1.bytes }?.control.stop(.outOfMemory)
    }
}
