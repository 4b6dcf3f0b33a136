/// A file of the manual, which `make site` builds into the console's folder.
struct ManualFile {
    static let root = "/manual/"
    static let index = root + "index.html"
    /// It shares the console's origin, so it runs no inline script either, and it can ask no other host for anything.
    static let securityPolicy = """
        default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; \
        form-action 'none'; frame-ancestors 'none'
        """
    private static let pathBytesMax = 256
    private static let contentTypes: [Substring: String] = [
        "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8", "css": "text/css; charset=utf-8",
        "json": "application/json", "svg": "image/svg+xml", "png": "image/png",
    ]

    /// Below the console's folder.
    let path: String
    let contentType: String

    /// nil unless the path has only plain names, none of which can lead out of the manual's folder.
    init?(requestPath: String) {
        path = requestPath == Self.root ? Self.index : requestPath
        guard path.hasPrefix(Self.root), path.utf8.count <= Self.pathBytesMax,
            path.dropFirst().split(separator: "/", omittingEmptySubsequences: false).allSatisfy(Self.isPlainName),
            let type = path.split(separator: ".").last.flatMap({ Self.contentTypes[$0] })
        else { return nil }
        contentType = type
    }

    var isPage: Bool { path.hasSuffix(".html") }

    private static func isPlainName(_ name: Substring) -> Bool {
        !name.isEmpty && name.first != "."
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }
}
