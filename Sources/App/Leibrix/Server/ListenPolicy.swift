internal import Base
internal import Catalog
internal import TokenAuth

/// Who may be let in from where: nobody beyond loopback while a user has no password, nor in plain text unless told so.
enum ListenPolicy {
    static func check(_ configuration: Configuration, usersHavePasswords: Bool) throws(LeibrixError) {
        guard !configuration.postgres.isLoopback else { return }
        guard usersHavePasswords else {
            throw LeibrixError(
                .configuration, "listening on \(configuration.postgres) is refused: a user has no password",
                hint: "Start on 127.0.0.1, run ALTER USER admin PASSWORD '…', and start again.")
        }
        try checkEncryption(configuration.postgres, configuration)
    }

    /// Where tokens are accepted, only `admin`, who cannot use one, needs a password.
    static func canAuthenticate(_ users: some Collection<UserRecord>, _ configuration: Configuration) -> Bool {
        let hasTokens = configuration.integrations.tokens.issuer != nil
        let passwordless = users.filter { $0.password == nil && $0.mayLogIn }
        return !users.isEmpty && passwordless.allSatisfy { hasTokens && $0.name != UserRecord.adminName }
    }

    static func checkEncryption(_ address: ListenAddress, _ configuration: Configuration) throws(LeibrixError) {
        guard address.isLoopback || configuration.tlsCertificate != nil || configuration.allowPlaintext else {
            throw LeibrixError(
                .configuration, "listening on \(address) without TLS is refused",
                hint: "Give --tls-cert and --tls-key, or --tls-allow-plaintext if the network is yours.")
        }
    }
}
