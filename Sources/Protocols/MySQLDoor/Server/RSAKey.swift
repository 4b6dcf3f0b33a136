internal import Base
internal import CRSA
internal import Platform

/// The key with which clients encrypt their password where there is no TLS. Each start of the server makes a new one.
@safe
final class RSAKey: @unchecked Sendable {
    static let blockBytes = 256

    let publicPEM: [UInt8]
    private let handle: OpaquePointer
    private let pool = BlockingPool(name: "mysql-rsa", threads: 1)

    init() throws(LeibrixError) {
        guard let made = unsafe lbx_rsa_generate(UInt32(8 * Self.blockBytes)) else {
            throw LeibrixError(.internal, "cannot generate an RSA key")
        }
        unsafe handle = made
        var text = [UInt8](repeating: 0, count: 1_024)
        let count = unsafe lbx_rsa_public_pem(made, &text, 1_024)
        publicPEM = Array(text.prefix(count))
    }

    deinit { unsafe lbx_rsa_free(handle) }

    /// Empty for bytes that this key has not encrypted, which then fail like any wrong password.
    func decrypt(_ bytes: [UInt8]) async throws(LeibrixError) -> [UInt8] {
        try await pool.run { [self] in
            var plain = [UInt8](repeating: 0, count: Self.blockBytes)
            let count = unsafe lbx_rsa_decrypt_oaep(handle, bytes, bytes.count, &plain, Self.blockBytes)
            return Array(plain.prefix(count))
        }
    }
}
