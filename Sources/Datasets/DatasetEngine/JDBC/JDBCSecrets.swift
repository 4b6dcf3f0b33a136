internal import Base
internal import Catalog

/// Takes a catalog's secrets out of what its driver says. Drivers quote the URL, or a piece of it, in their errors.
struct JDBCSecrets: Sendable {
    private static let secretWords = ["pass", "pwd", "secret", "token", "key", "credential"]
    private static let messageLengthMax = 2_000

    /// The longest first, so that no piece of one is left.
    private let secrets: [String]

    init(_ catalog: CatalogSpec) {
        let url = catalog["uri"] ?? ""
        let found = [url, catalog["password"] ?? ""] + Self.parameters(of: url) + Self.logins(of: url)
        secrets = Set(found + found.map(PercentEncoding.lenientlyDecoded)).filter { !$0.isEmpty }
            .sorted { $0.utf8.count > $1.utf8.count }
    }

    func removed(from message: String) -> String {
        let bytes = secrets.reduce(Array(message.utf8)) { $0.replacing(Array($1.utf8), with: Array("***".utf8)) }
        return String(String(decoding: bytes, as: UTF8.self).prefix(Self.messageLengthMax))
    }

    /// The values of `password=…`, `PWD={…;…}` and the like. Drivers differ in what ends a value, so each end counts.
    private static func parameters(of url: String) -> [String] {
        let scalars = url.unicodeScalars[...]
        return scalars.indices.filter { scalars[$0] == "=" }.flatMap { sign -> [String] in
            let name = scalars[..<sign].reversed().prefix { !";&?,:(=".unicodeScalars.contains($0) }
            let word = String(String.UnicodeScalarView(name.reversed())).lowercased()
            guard secretWords.contains(where: { word.contains($0) }) else { return [] }
            let value = scalars[sign...].dropFirst()
            if value.first == "{" { return [String(value.dropFirst().prefix { $0 != "}" })] }
            return ";&,)".unicodeScalars.map { end in String(value.prefix { $0 != end }) }
        }
    }

    /// The password of `//user:password@host`, or of Oracle's `thin:user/password@host`.
    private static func logins(of url: String) -> [String] {
        guard let at = url.unicodeScalars.lastIndex(of: "@") else { return [] }
        let head = url.unicodeScalars[..<at]
        let slashes = head.firstRange(of: "//".unicodeScalars)
        let login = slashes.map { head[$0.upperBound...] } ?? head
        guard let mark = login.firstIndex(of: slashes == nil ? "/" : ":") else { return [] }
        return [String(login[mark...].dropFirst())]
    }
}
