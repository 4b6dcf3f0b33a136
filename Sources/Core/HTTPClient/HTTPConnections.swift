internal import Base
internal import CCurl
internal import Platform

/// Connections that are kept between requests. A tenant's addresses are checked when a connection is opened, so only
/// callers with the same rights may share one of these.
package final class HTTPConnections: Sendable {
    private static let idleMax = 16

    private let idle = Lock<[CurlHandle]>([])

    package init() {}

    func take() -> CurlHandle? { idle.withLock { $0.popLast() } }

    func keep(_ handle: CurlHandle) { idle.withLock { if $0.count < Self.idleMax { $0.append(handle) } } }
}

/// Used by one thread at a time.
@safe
final class CurlHandle: @unchecked Sendable {
    private static let connectMS = 5_000
    private static let stallSeconds = 30
    private static let responseBytesMax = 512 << 20

    private let client: OpaquePointer

    init() throws(LeibrixError) {
        guard let made = unsafe lbx_curl_new() else { throw Self.failure("libcurl has no memory") }
        unsafe client = made
    }

    deinit { unsafe lbx_curl_free(client) }

    func perform(_ method: String, _ url: String, fields: [String], body: [UInt8], proxy: String?, roots: String?)
        throws(LeibrixError) -> HTTPService.Response
    {
        guard !(fields + [method, url]).contains(where: { $0.utf8.contains { $0 < 32 } }) else {
            throw Self.failure("a request's head has a control character")
        }
        unsafe lbx_curl_begin(client, method, url, proxy ?? "", roots ?? "", Self.connectMS, Self.stallSeconds)
        // A field without a value removes one that libcurl would add.
        let unwanted = ["Expect:", "Accept:", "Content-Type:"].filter { name in !fields.contains { $0.hasPrefix(name) }
        }
        for field in fields + unwanted {
            guard unsafe lbx_curl_add_field(client, field) else { throw Self.failure("libcurl has no memory") }
        }
        let status = unsafe lbx_curl_perform(client, body, body.count, Self.responseBytesMax)
        guard status != 0 else { throw Self.failure(unsafe String(cString: lbx_curl_error(client))) }
        var count = 0
        let start = unsafe lbx_curl_body(client, &count)
        let bytes = unsafe Array(UnsafeBufferPointer(start: start, count: count))
        let mayHaveRepeated = unsafe lbx_curl_may_have_repeated(client)
        return HTTPService.Response(
            status: status, body: bytes, location: field("Location"), mayHaveRepeated: mayHaveRepeated,
            entityTag: field("ETag"), retryAfterSeconds: field("Retry-After").flatMap { Int($0) },
            bucketRegion: field("x-amz-bucket-region"), contentLength: field("Content-Length").flatMap { Int64($0) },
            lastModified: field("Last-Modified"))
    }

    private func field(_ name: String) -> String? {
        guard let value = unsafe lbx_curl_field(client, name) else { return nil }
        return unsafe String(cString: value)
    }

    private static func failure(_ reason: String) -> LeibrixError {
        LeibrixError(.sourceUnavailable, reason, hint: "Check the address, and that the server runs.")
    }
}
