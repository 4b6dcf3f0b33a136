// What follows statements: the end of their transaction and of their portals, and what the client is to hear of.
internal import Base
internal import Doorway
internal import Reactor
internal import ValueFormats

extension PostgresConnection {
    /// Commits what the statements since the last Sync have written. The client is told when that fails, before it is told to go on.
    /// A simple query's last CommandComplete, still unsent at `tagOffset`, is then replaced by the error.
    func sync(failed: Bool, tagOffset: Int? = nil) -> Step<Void> {
        guard let session else { return .done }
        if session.transactionStatus == .idle, case .goesOn(let closing) = closePortals() {
            return .goesOn { [self] () async throws(LeibrixError) in
                await closing()
                try await sync(failed: failed, tagOffset: tagOffset).finished()
            }
        }
        guard case .goesOn(let ending) = session.endImplicitTransaction(failed: failed) else {
            absorbSettings()
            // DISCARD has closed its portals already.
            _ = forget(session.takeForgotten())
            ready()
            return .done
        }
        return .goesOn { [self] () async throws(LeibrixError) in
            do throws(LeibrixError) { try await ending() } catch {
                if let tagOffset { output.truncate(to: tagOffset) }
                output.report(error, .error)
            }
            await absorb()
            ready()
        }
    }

    /// Reports settings that changed, and forgets what DISCARD and DEALLOCATE named.
    func absorb() async {
        guard let session else { return }
        absorbSettings()
        if forget(session.takeForgotten()) { await closePortals().finished() }
    }

    private func absorbSettings() { report(session?.takeParameterStatus() ?? []) }

    func ready() {
        sendNotifications()
        reporter?.reportChanges(to: output)
        output.readyForQuery(session?.transactionStatus ?? .idle)
    }

    /// What NOTIFY has for the client, where it is not inside a transaction.
    func sendNotifications() {
        guard let session else { return }
        for notification in session.takeNotifications() { output.notificationResponse(notification) }
    }

    func closePortals(except kept: Portal? = nil) -> Closing {
        while let (name, portal) = portals.first(except: kept) {
            portals[name] = nil
            if !name.isEmpty { session?.note(portal: name, nil) }
            guard case .goesOn(let closing) = portal.close() else { continue }
            return .goesOn { [self] in
                await closing()
                await closePortals(except: kept).finished()
            }
        }
        return .done
    }

    /// Settings that changed.
    func report(_ settings: [(name: String, value: String)]) {
        for (name, value) in settings {
            context.apply(name, value)
            if name == "client_encoding", value != recoder?.encoding.name ?? "UTF8" {
                // What was written before is in the encoding that was.
                recoder?.recode(output)
                recoder = ClientEncoding(value).map { OutputRecoder($0) }
            }
            if !FormatContext.unannounced.contains(name) { output.parameterStatus(name, value) }
        }
    }

    /// Drops the statements that DISCARD and DEALLOCATE named. Whether all portals are to go, too.
    private func forget(_ forgotten: Forgotten) -> Bool {
        switch forgotten {
        case .nothing: return false
        case .statements(let names): for name in names { statements[name] = nil }
        case .allStatements: statements.removeAll()
        case .everything:
            statements.removeAll()
            return true
        }
        return false
    }
}
