package import Base
internal import HTTPDoor
internal import Platform
internal import Reactor
package import TokenAuth

extension HTTPOptions {
    /// For a listener that clients connect to.
    package init(_ configuration: Configuration, tokens: JWTVerifier?) throws(LeibrixError) {
        self.init()
        tls = try configuration.listenerTLS(applicationProtocols: ["http/1.1", "http/1.0"])
        requiresTLS = !configuration.http.isLoopback && !configuration.allowPlaintext
        self.tokens = tokens
        embedOrigins = configuration.integrations.embedOrigins
        pageTokens = try PageTokenVerifier(
            configuration.integrations.pageTokens, beside: configuration.integrations.tokens)
        // `console` lies beside `duckdb`, in a checkout's .deps as in an installation.
        let extensions = ExtensionFolder.expected(nil).split(separator: "/", omittingEmptySubsequences: false)
        consoleDirectory = extensions.count > 2 ? extensions.dropLast(2).joined(separator: "/") + "/console" : nil
    }

    /// For a server whose `admin` has no password, or a gateway that cannot know it yet.
    package func warnOfLogin() {
        guard embedsPages else { return }
        Log.warning(
            "http.login_required",
            .text("reason", "This server embeds pages, so HTTP and the console do not trust admin without a password."),
            .text("hint", Self.passwordHint))
    }
}
