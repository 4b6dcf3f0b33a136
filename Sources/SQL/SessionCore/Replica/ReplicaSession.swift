internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import Coordination

/// What makes a session one that answers for a client's session at another worker.
struct ReplicaSession: Sendable {
    private let coordinator: any ReplicaCoordinator
    private let anchor: String
    private let isInBlock: Bool
    /// For an HTTP request, whose user no gateway compares: the version of the users that it was opened with.
    private let usersVersion: UInt64?

    /// nil for an ordinary session. Removes its own settings from `opening`.
    init?(_ opening: inout SessionOpening, _ server: SQLServer, _ user: UserRecord) throws(LeibrixError) {
        let anchor = opening.settings.last { $0.name == ReplicaProtocol.anchorSetting }?.value
        guard let anchor, let coordinator = server.configuration.replicas else {
            guard server.configuration.isReplica, opening.door != "background" else { return nil }
            throw ReplicaRefusal.needsAnchor.error("the session has no anchor")
        }
        let version = server.principals.version
        guard server.principals.user(user.name) == user else { throw ReplicaRefusal.notCurrent.error("users changed") }
        // The other half is for sessions that have no other worker.
        let limit = server.principals.connectionsMax(of: user.tenant, in: server.configuration.connectionsMax)
        guard server.ownSessionCount * 2 < limit else { throw ReplicaRefusal.notCurrent.error("it is full") }
        (self.coordinator, self.anchor) = (coordinator, anchor)
        isInBlock = opening.settings.contains { $0.name == ReplicaProtocol.blockSetting }
        usersVersion = opening.door == "postgres" ? nil : version
        opening.settings.removeAll { [ReplicaProtocol.anchorSetting, ReplicaProtocol.blockSetting].contains($0.name) }
    }

    func prepare(_ statement: StatementText, _ types: [DataType?], in session: SQLSession) async throws(LeibrixError)
        -> PreparedStatement
    {
        let permit = try await coordinator.permit(from: anchor)
        let prepared: PreparedStatement
        do throws(LeibrixError) { prepared = try await session.prepareHere(statement, types) } catch {
            throw refusal(ofPlanning: error, permit)
        }
        _ = try await checkedPlan(prepared, permit, session)
        guard coordinator.version == permit.version else { throw Self.changed }
        return prepared
    }

    func run(_ statement: PreparedStatement, _ parameters: [Value], in session: SQLSession) async throws(LeibrixError)
        -> SQLExecution
    {
        let permit = try await coordinator.permit(from: anchor)
        let plan = try await checkedPlan(statement, permit, session)
        let execution: SQLExecution
        do throws(LeibrixError) { execution = try await session.run(plan, parameters) } catch {
            let isOfThisWorker = coordinator.version != permit.version || error.code == .notReady
            throw isOfThisWorker && !Self.isCancellation(error) ? Self.changed : error
        }
        // The query has its snapshot by now. It is the permitted one if nothing has changed since the permit.
        guard coordinator.version == permit.version else {
            await execution.close().finished()
            throw Self.changed
        }
        return execution
    }

    private func checkedPlan(_ statement: PreparedStatement, _ permit: ReadPermit, _ session: SQLSession)
        async throws(LeibrixError) -> StatementPlan
    {
        guard usersVersion ?? session.server.principals.version == session.server.principals.version else {
            throw Self.changed
        }
        let plan: StatementPlan
        do throws(LeibrixError) { plan = try await session.renewedPlan(statement) } catch {
            throw refusal(ofPlanning: error, permit)
        }
        try ReplicaGuard(context: session.context, permit: permit, isInBlock: isInBlock).check(plan)
        if case .named(let inner, _) = plan { _ = try await checkedPlan(inner, permit, session) }
        return plan
    }

    /// Only the anchor can tell a mistake from a name that the replica lacks.
    private func refusal(ofPlanning error: LeibrixError, _ permit: ReadPermit) -> LeibrixError {
        if Self.isCancellation(error) { return error }
        // A wrong constant says nothing about the next statement of this shape.
        let passes = coordinator.version != permit.version || error.sqlState.hasPrefix("22")
        return (passes ? ReplicaRefusal.notCurrent : .needsAnchor).error("it cannot be planned here")
    }

    private static func isCancellation(_ error: LeibrixError) -> Bool { error.sqlState == "57014" }

    private static let changed: LeibrixError = ReplicaRefusal.notCurrent.error("it changed during the statement")
}
