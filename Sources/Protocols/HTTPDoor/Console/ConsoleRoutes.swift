// What a browser asks for before it has logged in: the web console's files, the manual, and single sign-on.
internal import Base
internal import Platform
internal import Reactor
internal import TokenAuth

struct ConsoleRoutes: Sendable {
    /// A closed list, so that no request chooses a path on disk.
    private static let contentTypes = [
        "/": "text/html; charset=utf-8", "/console.js": "text/javascript; charset=utf-8",
        "/console.css": "text/css; charset=utf-8", "/icon.svg": "image/svg+xml",
        embedPath: "text/html; charset=utf-8",
    ]
    /// The only page that may be framed.
    private static let embedPath = "/embed"
    private static let embedOriginsPath = "/embed.json"
    /// Says whether the manual is there, for the console's links to it.
    private static let manualPath = "/manual.json"
    private static let securityPolicy = """
        default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
        base-uri 'none'; form-action 'none'
        """

    private let options: HTTPOptions
    private let pool = BlockingPool(name: "http-files", threads: 1)
    private let files: CompressedFiles

    init(_ options: HTTPOptions) {
        self.options = options
        files = CompressedFiles(pool: pool)
    }

    static func serves(_ path: String) -> Bool {
        path == HTTPPaths.signIn || path == embedOriginsPath || contentTypes[path] != nil || path == manualPath
            || ManualFile(requestPath: path) != nil
    }

    func answer(_ request: HTTPRequest, _ body: AnswerBody) async throws(LeibrixError) {
        if let contentType = Self.contentTypes[request.path] {
            let isPage = request.path == "/" || request.path == Self.embedPath
            let origins = request.path == Self.embedPath ? options.embedOrigins : []
            let ancestors = origins.isEmpty ? "'none'" : origins.joined(separator: " ")
            let policy = "\(Self.securityPolicy); frame-ancestors \(ancestors)"
            body.plain.append(bytes: try await read(isPage ? "/index.html" : request.path))
            body.contentType = contentType
            body.fields += [("Content-Security-Policy", policy), ("Referrer-Policy", "same-origin")]
            return try await body.finish(with: files)
        } else if let file = ManualFile(requestPath: request.path) {
            body.plain.append(bytes: try await read(file))
            body.contentType = file.contentType
            body.fields += [("Content-Security-Policy", ManualFile.securityPolicy), ("Referrer-Policy", "same-origin")]
            // Its pages are many and small, and so are not kept compressed.
            return try await body.finish(with: file.isPage ? nil : files)
        } else if request.path == Self.manualPath {
            let answer: JSON = ["present": .bool(try await exists(ManualFile.index))]
            body.plain.append(answer.text())
        } else if request.path == Self.embedOriginsPath {
            let answer: JSON = ["origins": .array(options.embedOrigins.map { .string($0) })]
            body.plain.append(answer.text())
        } else {
            body.plain.append(try await signIn(request).text())
        }
        try await body.finish()
    }

    private func exists(_ name: String) async throws(LeibrixError) -> Bool {
        try await pool.run { [directory = options.consoleDirectory] () throws(LeibrixError) in
            directory.map { Files.exists($0 + name) } ?? false
        }
    }

    private func read(_ file: ManualFile) async throws(LeibrixError) -> [UInt8] {
        guard try await exists(file.path) else {
            throw LeibrixError(
                .undefinedObject, "there is no \(file.path)",
                hint: "The manual begins at /manual/. In a checkout, `make site` builds it.")
        }
        return try await read(file.path)
    }

    private func read(_ name: String) async throws(LeibrixError) -> [UInt8] {
        try await pool.run { [directory = options.consoleDirectory] () throws(LeibrixError) in
            guard let directory, Files.exists(directory + name) else {
                throw LeibrixError(
                    .undefinedObject, "this process has no web console",
                    hint: "Servers and gateways have one. In a checkout, scripts/setup builds it.")
            }
            return try Files.read(directory + name)
        }
    }

    /// The code is redeemed here and not in the browser, so that the page talks to no other host and holds no secret.
    private func signIn(_ request: HTTPRequest) async throws(LeibrixError) -> JSON {
        let provider = options.tokens?.singleSignOn
        if request.method == "GET" {
            return [
                "tokens": .bool(options.tokens != nil), "provider": try await provider?.signInParameters() ?? JSON.null,
            ]
        }
        guard let provider else {
            throw LeibrixError(
                .undefinedObject, "single sign-on is not set up", hint: "Set jwt.issuer and jwt.client_id.")
        }
        let body = try JSONBody(request, members: ["code", "code_verifier", "redirect_uri"])
        let token = try await provider.redeem(
            code: try body.string("code"), verifier: try body.string("code_verifier"),
            redirectURI: try body.string("redirect_uri"))
        return ["token": .string(token)]
    }
}
