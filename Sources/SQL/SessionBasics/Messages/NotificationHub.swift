// LISTEN and NOTIFY: channels of one database, and who listens to them. What a transaction notifies of is delivered when it has
// committed, in the order of commits as listeners see it, to each session once a channel and payload.
//
// Each listener keeps what its client has not taken. A listener that takes nothing does not make others lose anything: when its list is full
// the next NOTIFY fails, before its transaction commits.
package import Base
internal import Platform
internal import Synchronization

/// One session's notifications on their way to its client.
package final class NotificationInbox: Sendable {

    package init() {}
    private struct State {
        var waiting: [Notification] = []
        var bytes = 0
        var wake: (@Sendable () -> Void)?
    }

    private let state = Lock(State())
    /// Looked at before each ReadyForQuery, so without the lock.
    private let count = Atomic<Int>(0)

    package var isEmpty: Bool { count.load(ordering: .relaxed) == 0 }
    var isFull: Bool { state.withLock { $0.bytes >= SessionLimits.notificationBytesMax } }

    func add(_ notifications: [Notification]) {
        let wake = state.withLock { state in
            state.waiting += notifications
            state.bytes += notifications.reduce(0) { $0 + $1.channel.utf8.count + $1.payload.utf8.count + 64 }
            count.store(state.waiting.count, ordering: .relaxed)
            return state.wake
        }
        wake?()
    }

    package func take() -> [Notification] {
        state.withLock { state in
            defer { (state.waiting, state.bytes) = ([], 0) }
            count.store(0, ordering: .relaxed)
            return state.waiting
        }
    }

    package func wakeUp() { state.withLock { $0.wake }?() }

    package func whenAdded(_ wake: @escaping @Sendable () -> Void) { state.withLock { $0.wake = wake } }
}

package final class NotificationHub: Sendable {

    package init() {}
    private let channels = Lock<[Bytewise: [Int32: NotificationInbox]]>([:])

    package func listen(_ channel: String, _ session: Int32, _ inbox: NotificationInbox) {
        channels.withLock { $0[Bytewise(wrappedValue: channel), default: [:]][session] = inbox }
    }

    /// nil is every channel.
    package func unlisten(_ channel: String?, _ session: Int32) {
        channels.withLock { channels in
            for name in channel.map({ [Bytewise(wrappedValue: $0)] }) ?? Array(channels.keys) {
                channels[name]?[session] = nil
                if channels[name]?.isEmpty == true { channels[name] = nil }
            }
        }
    }

    /// Throws when somebody who would hear of one has no room left.
    package func requireRoom(_ notifications: [Notification]) throws(LeibrixError) {
        let isFull = channels.withLock { channels in
            notifications.contains {
                channels[Bytewise(wrappedValue: $0.channel)]?.values.contains { $0.isFull } ?? false
            }
        }
        guard isFull else { return }
        throw LeibrixError(
            .limitExceeded, "too many notifications in the NOTIFY queue", detail: "A session listens and does not take its notifications.",
            hint: "Let it end its transaction and read, or UNLISTEN.")
    }

    package func deliver(_ notifications: [Notification]) {
        // Under the lock, so that all listeners hear of commits in one order.
        channels.withLock { channels in
            var heard: [Int32: (inbox: NotificationInbox, notifications: [Notification])] = [:]
            for notification in notifications {
                for (session, inbox) in channels[Bytewise(wrappedValue: notification.channel)] ?? [:] {
                    heard[session, default: (inbox, [])].notifications.append(notification)
                }
            }
            for (inbox, notifications) in heard.values { inbox.add(notifications) }
        }
    }
}
