internal import Base
internal import Catalog
internal import Connectors
internal import Platform

/// The server's own AWS keys, for a source or sink with `credential_chain = true`.
struct RoleCredentials {
    /// Keys come with some minutes left. A grant that was withdrawn ends their use after this long.
    private static let reuseNanos: UInt64 = 20_000_000_000

    private let fetch: @Sendable () throws(LeibrixError) -> [String: String]
    private let clock: Clock
    private var dueNanos: UInt64 = 0

    /// nil without the option.
    init?(_ options: inout OptionReader, _ context: ConnectorContext) throws(LeibrixError) {
        guard try options.boolean("credential_chain") == true else { return nil }
        guard let fetch = context.awsCredentials, !options.has("key"), !options.has("secret"),
            !options.has("session_token")
        else {
            throw LeibrixError(
                .streamConfiguration, "credential_chain = true takes no keys beside it, and is not for sharded streams",
                hint: "Give either credential_chain, or key and secret.")
        }
        (self.fetch, clock) = (fetch, context.clock)
    }

    /// nil while the last ones still serve.
    mutating func renewed() throws(LeibrixError) -> [String: String]? {
        let now = clock.monotonicNanos()
        guard now >= dueNanos else { return nil }
        let keys = try fetch()
        dueNanos = now + Self.reuseNanos
        return keys
    }
}
