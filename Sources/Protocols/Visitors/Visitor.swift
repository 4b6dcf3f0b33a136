public import Catalog

/// The user of the tokens that `embed.*` accepts. Each tenant has one, which is stored nowhere and has no grants.
/// Its name has a control character, so no user or role can be created with it, and no login finds it.
public enum Visitor {
    private static let prefix = "visitor\t"

    public static func userName(in tenant: String) -> String { prefix + tenant }

    /// nil for any other user.
    public static func tenant(ofUser name: String) -> String? {
        guard name.utf8.starts(with: prefix.utf8) else { return nil }
        return String(decoding: name.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
    }

    /// nil for any other user.
    public static func user(_ name: String) -> UserRecord? {
        tenant(ofUser: name).map { UserRecord(name: name, tenant: $0) }
    }
}
