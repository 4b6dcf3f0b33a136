package import Base
package import Catalog

/// Who may be let in from where: nobody beyond loopback while `admin` has no password, nor in plain text unless told so.
package enum ListenPolicy {
    package static func check(_ configuration: Configuration, usersHavePasswords: Bool) throws(LeibrixError) {
        guard !configuration.postgres.isLoopback else { return }
        guard usersHavePasswords else {
            throw LeibrixError(
                .configuration, "listening on \(configuration.postgres) is refused: user admin has no password",
                hint: "Run leibrix set-password, or start on 127.0.0.1 and run ALTER USER admin PASSWORD '…'.")
        }
        try checkEncryption(configuration.postgres, configuration)
    }

    /// Only `admin` is ever trusted without a password. Another user who has none cannot log in with one, and must not
    /// keep the server from starting.
    package static func adminHasPassword(among users: some Collection<UserRecord>) -> Bool {
        !users.isEmpty && !users.contains { $0.name == UserRecord.adminName && $0.password == nil && $0.mayLogIn }
    }

    package static func checkEncryption(_ address: ListenAddress, _ configuration: Configuration) throws(LeibrixError) {
        guard address.isLoopback || configuration.tlsCertificate != nil || configuration.allowPlaintext else {
            throw LeibrixError(
                .configuration, "listening on \(address) without TLS is refused",
                hint: "Give --tls-cert and --tls-key, or --tls-allow-plaintext if the network is yours.")
        }
    }
}
