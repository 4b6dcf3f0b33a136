internal import Base
internal import Catalog
internal import SQLSyntax
internal import Platform

extension SQLSession {
    public func takeNotifications() -> [Notification] { inbox.isEmpty || transaction.isBlock ? [] : inbox.take() }

    public func whenNotified(_ wake: @escaping @Sendable () -> Void) { inbox.whenAdded(wake) }

    func perform(_ statement: NotificationStatement) throws(LeibrixError) -> SQLExecution {
        switch statement {
        case .listen(let channel):
            work.notifications.listening.append(.begin(channel.name))
            return SQLExecution(tag: .fixed("LISTEN"))
        case .unlisten(let channel):
            work.notifications.listening.append(.end(channel?.name))
            return SQLExecution(tag: .fixed("UNLISTEN"))
        case .notify(let channel, let payload):
            try notify(channel.name, payload)
            return SQLExecution(tag: .fixed("NOTIFY"))
        }
    }

    func notify(_ channel: String, _ payload: String) throws(LeibrixError) {
        try refuseInToolCall("NOTIFY")
        guard !channel.isEmpty, channel.utf8.count <= 63 else {
            throw LeibrixError(.invalidValue, channel.isEmpty ? "channel name cannot be empty" : "channel name too long", hint: "Use 1 to 63 bytes.", sqlState: "22023")
        }
        guard payload.utf8.count < 8_000 else {
            throw LeibrixError(.invalidValue, "payload string too long", hint: "Send a key, and let listeners read the row.", sqlState: "22023")
        }
        let notification = Notification(processID: cancelKey.processID, channel: channel, payload: payload)
        let isRepeated = work.notifications.sent.contains {
            $0.channel.hasSameBytes(as: channel) && $0.payload.hasSameBytes(as: payload)
        }
        guard !isRepeated else { return }
        guard work.notifications.sent.count < SessionLimits.notificationsMax else {
            throw LeibrixError(.limitExceeded, "a transaction notifies of more than \(SessionLimits.notificationsMax) things", hint: "Notify once, of all of them.")
        }
        work.notifications.sent.append(notification)
    }

    /// After the commit: everybody who listens hears of it, this session included.
    func announceNotifications() {
        guard !work.notifications.isEmpty else { return }
        let done = work.notifications
        work.notifications = PendingNotifications()
        for change in done.listening {
            switch change {
            case .begin(let channel):
                server.notifications.listen(channel, cancelKey.processID, inbox)
                listensTo.insert(Bytewise(wrappedValue: channel))
            case .end(let channel):
                server.notifications.unlisten(channel, cancelKey.processID)
                if let channel { listensTo.remove(Bytewise(wrappedValue: channel)) } else { listensTo = [] }
            }
        }
        if !done.sent.isEmpty { server.notifications.deliver(done.sent) }
    }

    // MARK: Ending others

    public var isTerminated: Bool { status.withLock { $0.isTerminated } }

    /// pg_terminate_backend: what runs is cancelled, and the client is told to go.
    package func terminate() {
        status.withLock { $0.isTerminated = true }
        cancelRunning()
        inbox.wakeUp()
    }

    /// People who share a user through tokens differ in their subjects.
    func requireMayEnd(_ other: String, subject: String? = nil) throws(LeibrixError) {
        guard !user.isAdministrator, other != user.name || subject != identity.subject else { return }
        throw LeibrixError(.permissionDenied, "permission denied to end what another user's session does", hint: "Ask an administrator.")
    }

    /// For DISCARD ALL and the session's end.
    func stopListening() {
        guard !listensTo.isEmpty else { return }
        server.notifications.unlisten(nil, cancelKey.processID)
        listensTo = []
    }
}
