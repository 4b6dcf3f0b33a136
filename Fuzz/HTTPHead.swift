// fuzzes: Sources/Protocols/HTTPDoor/Parser/*.swift Sources/*/HTTPDoor/Limits/*.swift Sources/*/*/TraceContext.swift
// longest: 32768
// Any bytes as an HTTP client's: the requests and the failure are the same however the bytes are cut, and stay within
// the limits. Paths, fields and bodies also go through the parsers of percent-encoding and trace context.

private func parse(_ bytes: [UInt8], pieceBytes: Int) -> (requests: [HTTPRequest], failure: HTTPFailure?) {
    var parser = HTTPParser()
    var requests: [HTTPRequest] = []
    for start in stride(from: 0, to: bytes.count, by: pieceBytes) {
        let piece = Array(bytes[start...].prefix(pieceBytes))
        do { try parser.feed(piece.span) { requests.append($0) } } catch { return (requests, error) }
    }
    return (requests, nil)
}

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzHTTPHead(_ data: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    guard let data, count > 0 else { return 0 }
    let bytes = [UInt8](UnsafeBufferPointer(start: data, count: count))
    let whole = parse(bytes, pieceBytes: count)
    precondition(whole == parse(bytes, pieceBytes: 1 + Int(bytes[count - 1])))
    for request in whole.requests {
        precondition(request.target.utf8.count <= HTTPLimits.requestLineBytesMax)
        precondition(request.headers.count <= HTTPLimits.headersMax && request.body.count <= count)
        _ = (HTTPPaths.unescaped(request.path[...]), request.keepsAlive)
        for header in request.headers {
            // Fields are passed on to other processes: a line break would start another.
            precondition(!(header.name + header.value).utf8.contains { [0, 10, 13].contains($0) })
            guard let context = TraceContext(header.value.utf8) else { continue }
            precondition(TraceContext(context.traceparent.utf8) == context)
        }
    }
    if let (context, range) = TraceContext.inComment(of: bytes[...]) {
        precondition(TraceContext(bytes[range]) == context && range.count == context.traceparent.utf8.count)
    }
    return 0
}
