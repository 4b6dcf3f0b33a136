package import Base

/// A session that another process serves, as this one knows it.
public struct RemoteSession: Sendable {
    public enum End: String, Sendable { case statement, session }

    public let key: CancelKey
    public let user: String
    public let tenant: String
    /// Ends what it runs, or all of it.
    public let end: @Sendable (End) -> Void

    public init(key: CancelKey, user: String, tenant: String, end: @escaping @Sendable (End) -> Void) {
        self.key = key
        self.user = user
        self.tenant = tenant
        self.end = end
    }
}

/// Cancels and terminates sessions at any worker of a cluster.
package protocol SessionSignals: Sendable {
    /// False if the caller's tenant has no such session. `authorize` throws unless the caller may end it. Blocks.
    func end(
        _ what: RemoteSession.End, of number: Int32,
        authorize: (_ user: String, _ subject: String?) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> Bool
}
