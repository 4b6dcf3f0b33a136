internal import Base

/// The paths that are not answered at once from the process's state.
enum HTTPPaths {
    static let query = "/query"
    /// Followed by a source's name.
    static let sources = "/sources/"
    static let admin = "/api/v1/"
    static let signIn = "/auth/sso"
    static let mcp = "/mcp"
    static let ticket = "/auth/ticket"
    static let embeddedPage = admin + "embedded-page"

    /// nil where the percent-encoding is broken.
    static func unescaped(_ text: Substring) -> String? { PercentEncoding.decoded(text) }
}
