// The process's own AWS identity, as the AWS SDK's default chain finds it: environment, profile, web identity, container or
// instance role. It is found in a DuckDB instance of its own, which reads no table and runs no client's statement.
package import Base
internal import Columnar
internal import Confinement
internal import DuckDBKit
package import Platform
internal import ProcessLink

package final class AWSCredentialChain: Sendable {
    /// Temporary credentials are handed out with five minutes left at least.
    private static let reuseNanos: UInt64 = 60_000_000_000
    /// While lookups fail, the last credentials serve up to this age, and the lookup is repeated after `retryNanos`.
    private static let ageMaxNanos: UInt64 = 180_000_000_000
    private static let retryNanos: UInt64 = 5_000_000_000
    private static let options: [Substring: String] = [
        "key_id": "key", "secret": "secret", "session_token": "session_token", "region": "region",
    ]

    private struct State {
        var connection: Connection?
        /// By profile.
        var found: [String?: (settings: [String: String], atNanos: UInt64, untilNanos: UInt64)] = [:]
    }

    private let extensionDirectory: String
    private let clock: Clock
    /// Held during a lookup, so that threads do not all ask at once.
    private let state = Lock(State())

    package init(extensionDirectory: String, clock: Clock) {
        (self.extensionDirectory, self.clock) = (extensionDirectory, clock)
    }

    /// By the names of a catalog's options. `user` says in an error who wanted them. Blocks.
    package func credentials(profile: String? = nil, for user: String) throws(LeibrixError) -> [String: String] {
        try state.withLock { (state) throws(LeibrixError) in
            let now = clock.monotonicNanos()
            if let known = state.found[profile], now < known.untilNanos { return known.settings }
            let connection =
                if let known = state.connection { known } else {
                    try LakeContext.makeInstance(["httpfs", "aws"], in: extensionDirectory).connect()
                }
            state.connection = connection
            do throws(LeibrixError) {
                let settings = try Self.find(profile, for: user, connection)
                state.found[profile] = (settings, now, now + Self.reuseNanos)
                return settings
            } catch {
                guard let known = state.found[profile], now < known.atNanos + Self.ageMaxNanos else { throw error }
                state.found[profile]?.untilNanos = clock.monotonicNanos() + Self.retryNanos
                return known.settings
            }
        }
    }

    private static func find(_ profile: String?, for user: String, _ connection: Connection) throws(LeibrixError)
        -> [String: String]
    {
        do throws(LeibrixError) {
            // The chain asks the services that the operator has configured, which are not among a tenant's hosts.
            return try AddressGuard.unrestricted { () throws(LeibrixError) in
                try AWSProfiles(environment: ChildProcess.environment).credentials(of: profile) {
                    (parameters) throws(LeibrixError) in try lookUp(parameters, connection)
                }
            }
        } catch { throw missing(for: user, error.message) }
    }

    private static func lookUp(_ parameters: String, _ connection: Connection) throws(LeibrixError) -> [String: String]
    {
        try connection.execute("CREATE SECRET own (TYPE s3, PROVIDER credential_chain\(parameters))")
        let secret = try connection.rows("SELECT secret_string FROM duckdb_secrets(redact = false)").first?.first?.text
        try connection.execute("DROP SECRET own")
        var settings: [String: String] = [:]
        for pair in (secret ?? "").split(separator: ";").map({ $0.split(separator: "=", maxSplits: 1) }) {
            if pair.count == 2, let option = options[pair[0]] { settings[option] = String(pair[1]) }
        }
        // The extension leaves such keys out, and requests would go unsigned.
        guard settings["key"] != nil else {
            throw LeibrixError(.sourceUnavailable, "Those that were found have expired.")
        }
        return settings
    }

    private static func missing(for user: String, _ detail: String) -> LeibrixError {
        LeibrixError(
            .sourceUnavailable, "the server has no AWS credentials for \(user)", detail: detail,
            hint: "Give it a role, a profile or AWS_ACCESS_KEY_ID, or use keys.")
    }
}
