/// A user, and what proves a password without holding it.
public struct UserRecord: Sendable, Hashable {
    /// Who loopback trusts until a password is set.
    public static let adminName = "admin"

    public var name: String
    public var tenant: String
    /// nil: no password was set.
    public var password: PasswordVerifier?
    /// May make and alter tenants, users, catalogs and datasets.
    public var isAdministrator: Bool
    /// CREATEDB
    public var mayCreateDatabases = false
    /// An application writes this login's statements, so they teach the server as an administrator's do.
    public var hasTrustedSQL: Bool = false
    /// GRANT SET ON PARAMETER request.jwt.claims
    public var maySetClaims = false
    /// What its sessions begin with, besides the server's defaults: ALTER ROLE … SET.
    public var settings: [String: String] = [:]
    /// Roles whose privileges it has, directly.
    public var memberOf: Set<String> = []
    /// A role that nobody logs in as holds privileges for its members.
    public var mayLogIn = true
    /// Tells it from earlier and later roles of its name. nil for `admin`, and for those of releases before 0.9.
    package var id: String?
    package var limits = RoleLimits()

    /// When it was created, which its id ends with.
    package var createdMicros: Int64? { id?.split(separator: "@").dropFirst().last.flatMap { Int64($0) } }

    public init(name: String, tenant: String, password: PasswordVerifier? = nil, isAdministrator: Bool = false) {
        self.name = name
        self.tenant = tenant
        self.password = password
        self.isAdministrator = isAdministrator
    }
}

/// RFC 5802's stored form of a password for SCRAM-SHA-256.
public struct PasswordVerifier: Sendable, Hashable {
    public var iterations: Int
    public var salt: [UInt8]
    public var storedKey: [UInt8]
    public var serverKey: [UInt8]
    public init(iterations: Int, salt: [UInt8], storedKey: [UInt8], serverKey: [UInt8]) {
        self.iterations = iterations
        self.salt = salt
        self.storedKey = storedKey
        self.serverKey = serverKey
    }
}
