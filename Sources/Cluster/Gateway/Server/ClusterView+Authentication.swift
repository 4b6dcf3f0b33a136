internal import Catalog
internal import ClusterStore
internal import Doorway
internal import Platform
internal import Reactor

extension ClusterView {
    func user(_ name: String) -> UserRecord? { UserRecord.named(name, among: users, tenants: tenants) }

    /// As a single server does: loopback trusts the administrator until a password is set; everybody else proves one, and who cannot have one gets
    /// a challenge all the same.
    func authentication(of name: String, isLoopback: Bool) -> Authentication {
        let user = self.user(name).flatMap { $0.mayLogIn ? $0 : nil }
        if let password = user?.password {
            return .scramSHA256(ScramVerifier(iterations: password.iterations, salt: password.salt, storedKey: password.storedKey, serverKey: password.serverKey))
        }
        if user?.isBuiltInAdmin == true, isLoopback { return .trust }
        // The same salt for a name each time, as a real user would have, and keys that no password has.
        let salt = Digest.hmacSHA256(key: Array((secret ?? "").utf8), Array(name.utf8))
        return .scramSHA256(ScramVerifier(iterations: 4_096, salt: Array(salt[..<16]), storedKey: Random.bytes(32), serverKey: Random.bytes(32)))
    }
}
