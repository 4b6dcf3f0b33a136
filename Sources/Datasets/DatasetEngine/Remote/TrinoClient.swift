// Trino's client protocol: a statement is posted, and each page of the answer names the next one. Only a page without a next one and without an error ends it.
internal import Base
internal import Catalog
internal import HTTPClient
internal import Platform
internal import Reactor

struct TrinoClient: Sendable {
    private static let connectMS = 10_000
    /// A coordinator answers each request within seconds, also while it has no rows.
    private static let silenceMS = 120_000
    private static let busyTriesMax = 50
    private static let lostTriesMax = 3
    /// All the waiting that Retry-After may ask for, for one request.
    private static let busyWaitMaxMS = 300_000

    let catalog: CatalogSpec

    /// All rows of a small answer, as texts.
    func rows(_ sql: String) throws(LeibrixError) -> [[String]] {
        var rows: [[String]] = []
        try run(sql) { data, _ in rows += data.map { ($0.array ?? []).map { $0.string ?? "" } } }
        return rows
    }

    /// `receive` gets each page that has rows, with its bytes. What it throws ends the query at the server.
    func run(_ sql: String, receive: ([JSON], [UInt8]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        var socket: HTTPSocket?
        var bytes = try ask("POST", "/v1/statement", sql, &socket)
        while true {
            guard let page = try? JSON.parse(utf8: bytes), page["id"] != nil, page["data"]?.members == nil else {
                throw SourceAdapters.unavailable(catalog, "what it sends is not Trino's protocol")
            }
            if let message = page["error"]?["message"]?.string ?? page["error"]?["errorName"]?.string { throw SourceAdapters.unavailable(catalog, message) }
            // The path alone: no other host is asked than the catalog's, which its tenant may reach.
            let next = page["nextUri"]?.string.map { "/" + ($0.split(separator: "/", maxSplits: 2).last ?? "") }
            do throws(LeibrixError) {
                if let data = page["data"]?.array { try receive(data, bytes) }
                guard let next else { return }
                bytes = try ask("GET", next, "", &socket)
            } catch {
                if let next { _ = try? ask("DELETE", next, "", &socket) }
                throw error
            }
        }
    }

    private var fields: [String] {
        let user = catalog["user"] ?? "leibrix"
        let login = catalog["token"].map { "Bearer \($0)" } ?? catalog["password"].map { "Basic " + Base64.encode(Array("\(user):\($0)".utf8)) }
        // A token names its user. Without the capability, times come rounded to milliseconds.
        return ["X-Trino-Source: leibrix", "X-Trino-Time-Zone: UTC", "X-Trino-Client-Capabilities: PARAMETRIC_DATETIME", "Content-Type: text/plain; charset=utf-8"]
            + [catalog["user"] == nil && catalog["token"] != nil ? nil : "X-Trino-User: \(user)", login.map { "Authorization: \($0)" }].compactMap { $0 }
    }

    private func ask(_ method: String, _ path: String, _ body: String, _ kept: inout HTTPSocket?) throws(LeibrixError) -> [UInt8] {
        let uri = catalog["uri"] ?? ""
        let isEncrypted = uri.hasPrefix("https")
        guard case .host(let host, let text) = Place(uri), let port = UInt16(text ?? (isEncrypted ? "443" : "80")) else {
            throw LeibrixError(.invalidOption, "option \"uri\" does not take '\(uri)'", hint: "It takes https://host:port.")
        }
        var answer: (status: Int, bytes: [UInt8]) = (0, [])
        var (lostTries, waitedMS, pauseMS) = (0, 0, 100)
        for _ in 0..<Self.busyTriesMax {
            let tls = isEncrypted && kept == nil ? try TLSClientContext(roots: nil) : nil
            do throws(HTTPFailure) {
                let socket = if let kept { kept } else { try HTTPSocket(host: host, port: Int(port), tls: tls, timeoutMS: Self.connectMS, readTimeoutMS: Self.silenceMS) }
                try socket.send(method, path, fields: fields, body: body)
                let head = try socket.head()
                answer = (head.status, try socket.body(head))
                kept = head.closes ? nil : socket
                pauseMS = head.retryAfterSeconds.map { min(max($0, 0), 3_600) * 1_000 } ?? 100
            } catch {
                // A page can be fetched again; a statement that is posted again would run twice.
                (kept, lostTries) = (nil, lostTries + 1)
                guard method == "GET", lostTries <= Self.lostTriesMax else {
                    throw SourceAdapters.unavailable(catalog, error.reason)
                }
                Pause.milliseconds(100 * lostTries)
                continue
            }
            if answer.status / 100 == 2 { return answer.bytes }
            waitedMS += pauseMS
            guard [429, 502, 503, 504].contains(answer.status), waitedMS <= Self.busyWaitMaxMS else { break }
            // The server may close an idle connection meanwhile.
            kept = nil
            Pause.milliseconds(pauseMS)
        }
        throw SourceAdapters.unavailable(catalog, "HTTP \(answer.status) \(String(decoding: answer.bytes.prefix(200), as: UTF8.self))")
    }
}
