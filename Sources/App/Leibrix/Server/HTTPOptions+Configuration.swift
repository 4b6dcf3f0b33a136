internal import Base
internal import HTTPDoor
internal import Reactor
internal import TokenAuth

extension HTTPOptions {
    /// For a listener that clients connect to.
    init(_ configuration: Configuration, tokens: JWTVerifier?) throws(LeibrixError) {
        self.init()
        tls = try configuration.listenerTLS(applicationProtocols: ["http/1.1", "http/1.0"])
        requiresTLS = !configuration.http.isLoopback && !configuration.allowPlaintext
        self.tokens = tokens
        embedOrigins = configuration.integrations.embedOrigins
        // `console` lies beside `duckdb`, in a checkout's .deps as in an installation.
        let extensions = ExtensionFolder.expected(nil).split(separator: "/", omittingEmptySubsequences: false)
        consoleDirectory = extensions.count > 2 ? extensions.dropLast(2).joined(separator: "/") + "/console" : nil
    }
}
