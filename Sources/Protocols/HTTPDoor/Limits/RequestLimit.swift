internal import Base
internal import Platform

/// Counts the running requests of a listener. They leave some connections free for probes, and one user's leave some
/// for other users.
final class RequestLimit: Sendable {
    private let running = Lock<(all: Int, byUser: [String: Int])>((0, [:]))

    /// Throws `tooManyConnections`; otherwise `end` must follow.
    func begin(_ user: String) throws(LeibrixError) {
        let isAdmitted = running.withLock { running in
            guard running.all < HTTPLimits.requestsMax, running.byUser[user, default: 0] < HTTPLimits.userRequestsMax
            else { return false }
            running.all += 1
            running.byUser[user, default: 0] += 1
            return true
        }
        guard isAdmitted else {
            throw LeibrixError(
                .tooManyConnections, "too many HTTP requests are running",
                detail: "The limits are \(HTTPLimits.userRequestsMax) for a user and \(HTTPLimits.requestsMax) in all.",
                hint: "Send the request again when others have ended.")
        }
    }

    func end(_ user: String) {
        running.withLock { running in
            running.all -= 1
            running.byUser[user] = running.byUser[user].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
    }
}
