// The issuer's public keys. They are read again on a schedule, which retires old ones, and when a token fits none,
// which brings new ones at once. While the issuer is down the last keys stay in use.
internal import Base
internal import CJOSE
internal import Platform

final class KeyCache: Sendable {
    private static let keysMax = 64
    /// Forged tokens cause at most one read in this time.
    private static let retryMS = 5_000

    private struct State {
        var keys: [JSON]?
        var nextRetryNanos: UInt64 = 0
        var ticker: Ticker?
    }

    private let provider: IdentityProvider
    private let state = Lock(State())
    /// One thread, so that callers who miss together share one read.
    private let reader = BlockingPool(name: "jwks", threads: 1)
    private let checkers = BlockingPool(name: "jwt", threads: 2)

    init(_ provider: IdentityProvider, refreshMS: Int) {
        self.provider = provider
        let ticker = Ticker(name: "jwks-refresh", milliseconds: max(1_000, refreshMS)) { [weak self] in self?.reload() }
        state.withLock { $0.ticker = ticker }
        reader.start { self.reload() }
    }

    func checkSignature(_ text: String, _ token: UnverifiedToken) async throws(LeibrixError) {
        if try await checkers.run({ self.isSigned(text, token) }) { return }
        try await reader.run { [self] () throws(LeibrixError) in
            if !isSigned(text, token), Clock.system.monotonicNanos() >= state.withLock({ $0.nextRetryNanos }) {
                reload()
                state.withLock { $0.nextRetryNanos = Clock.system.monotonicNanos() + UInt64(Self.retryMS) * 1_000_000 }
            }
            guard state.withLock({ $0.keys != nil }) else {
                throw LeibrixError(
                    .notReady, "the identity provider's keys cannot be read",
                    hint: "The server's log has the reason (jwt.keys).")
            }
            guard isSigned(text, token) else { throw .invalidToken("its signature matches none of the issuer's keys") }
        }
    }

    private func isSigned(_ text: String, _ token: UnverifiedToken) -> Bool {
        state.withLock { $0.keys ?? [] }.filter { Self.fits($0, token) }.contains {
            unsafe lbx_jws_verify(text, $0.text())
        }
    }

    private static func fits(_ key: JSON, _ token: UnverifiedToken) -> Bool {
        let curve = ["ES256": "P-256", "ES384": "P-384", "ES512": "P-521"][token.algorithm]
        guard key["kty"]?.string == (curve == nil ? "RSA" : "EC"), key["crv"]?.string == curve else { return false }
        let expected = ["use": "sig", "alg": token.algorithm, "kid": token.keyID]
        return expected.allSatisfy { name, value in value == nil || (key[name]?.string ?? value) == value }
    }

    private func reload() {
        do throws(LeibrixError) {
            let keys = Array(try provider.readKeys().prefix(Self.keysMax))
            state.withLock { $0.keys = keys }
        } catch {
            Log.warning("jwt.keys", .text("issuer", provider.issuer), .text("error", error.message))
        }
    }
}
