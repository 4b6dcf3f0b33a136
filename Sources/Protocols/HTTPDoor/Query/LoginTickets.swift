// A ticket lets the console stay signed in across a reload without storing a password:
//
//   base64(user) . expiry in Unix seconds . base64(HMAC(secret + the user's stored key, the first two parts))
//
// Nothing is kept for it. It ends when it expires, when the password changes, and when this process ends, since the
// secret is only in memory.
internal import Base
internal import Doorway
internal import Platform
internal import Reactor

enum LoginTickets {
    static let lifetimeSeconds: Int64 = 12 * 3_600
    private static let secret = Random.bytes(32)

    static func issue(user: String, _ verifier: ScramVerifier, nowSeconds: Int64) -> String {
        signed(user: user, expiry: nowSeconds + lifetimeSeconds, verifier)
    }

    /// Whom a ticket names, before it is checked.
    static func user(of ticket: Substring) -> String? {
        Base64.decode(ticket.prefix { $0 != "." }).flatMap { String(validating: $0, as: UTF8.self) }
    }

    static func isValid(_ ticket: Substring, user: String, _ verifier: ScramVerifier, nowSeconds: Int64) -> Bool {
        let parts = ticket.split(separator: ".")
        guard parts.count == 3, let expiry = Int64(parts[1]), nowSeconds < expiry else { return false }
        return Digest.constantTimeEqual(Array(signed(user: user, expiry: expiry, verifier).utf8), Array(ticket.utf8))
    }

    private static func signed(user: String, expiry: Int64, _ verifier: ScramVerifier) -> String {
        let claims = "\(Base64.encode(Array(user.utf8))).\(expiry)"
        return claims + "." + Base64.encode(Digest.hmacSHA256(key: secret + verifier.storedKey, Array(claims.utf8)))
    }
}
